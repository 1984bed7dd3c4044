/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/smtp/alert_message.h"

#include <sodium.h>

#include "proto/outbound/own_alerts.h"
#include "store/codec/unicode.h"

enum {
	SUBJECT_BYTES_MAX = 300,
	ENCODED_WORD_BYTES = 39, /* 52 in base64; with "Subject: " and delimiters, 73 of 76 columns */
	/* Body lines are split here, safely below the limit of 998 (RFC 5322 2.1.1). */
	LINE_BYTES_MAX = 990,
};

static bool is_control(uint8_t byte)
{
	return byte < ' ' || byte == 0x7f;
}

static bool is_plain(struct bytes text)
{
	for (size_t i = 0; i < text.length; i++) {
		if (is_control(text.data[i]) || text.data[i] > '~')
			return false;
	}
	return true;
}

/* Writes the subject verbatim or as RFC 2047 encoded-words, one per line. */
static void put_subject(struct buffer *w, struct bytes subject)
{
	subject.length = unicode_prefix_length(subject, SUBJECT_BYTES_MAX);
	buffer_append_texts(w, "Subject:");
	if (is_plain(subject)) {
		buffer_printf(w, " %.*s\r\n", (int)subject.length, (const char *)subject.data);
		return;
	}
	while (subject.length > 0) {
		char base64[sodium_base64_ENCODED_LEN(ENCODED_WORD_BYTES, sodium_base64_VARIANT_ORIGINAL)];
		size_t length = unicode_prefix_length(subject, ENCODED_WORD_BYTES);

		sodium_bin2base64(
		        base64, sizeof base64, subject.data, length, sodium_base64_VARIANT_ORIGINAL);
		buffer_printf(w, " =?utf-8?B?%s?=\r\n", base64);
		subject = bytes_of(subject.data + length, subject.length - length);
	}
}

void message_put_date(struct buffer *w, time_t date)
{
	char text[sizeof "Mon, 01 Jan 2000 00:00:00 +0000"] = "";
	struct tm utc;

	/* meshd stays in the C locale, so day and month names are in English (RFC 5322 3.3). */
	if (gmtime_r(&date, &utc) != NULL)
		strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S +0000", &utc);
	buffer_append_texts(w, "Date: ", text, "\r\n");
}

static void put_line(struct buffer *w, struct bytes line, bool allows_8bit)
{
	for (size_t i = 0; i < line.length; i++) {
		uint8_t byte = line.data[i];
		bool is_allowed = byte == '\t' || (!is_control(byte) && (allows_8bit || byte <= '~'));

		buffer_append(w, is_allowed ? (const char *)&byte : "?", 1);
	}
	buffer_append_texts(w, "\r\n");
}

static void put_body(struct buffer *w, struct bytes body, bool allows_8bit)
{
	while (body.length > 0) {
		const uint8_t *newline = memchr(body.data, '\n', body.length);
		struct bytes line =
		        bytes_of(body.data, newline != NULL ? (size_t)(newline - body.data) : body.length);
		size_t used;

		line.length = unicode_prefix_length(line, LINE_BYTES_MAX);
		put_line(w, line, allows_8bit);
		used = line.data + line.length == newline ? line.length + 1 : line.length;
		body = bytes_of(body.data + used, body.length - used);
	}
}

char *alert_message_format(const struct alert_message *alert, bool allows_8bit)
{
	struct buffer w = {.max = SIZE_MAX};

	message_put_date(&w, alert->date);
	if (alert->from != NULL)
		buffer_append_texts(&w, ALERT_FROM_PREFIX, alert->from, ">\r\n");
	else
		buffer_append_texts(&w, ALERT_FROM_PREFIX "meshd@", alert->host, ">\r\n");
	buffer_append_texts(&w, "To: ", alert->to, "\r\n");
	put_subject(&w, alert->subject);
	buffer_append_texts(&w, "Message-ID: <", alert->id, "@", alert->host, ">\r\n");
	buffer_append_texts(&w, "Auto-Submitted: auto-generated\r\n"); /* RFC 3834: no vacation replies */
	buffer_append_texts(&w, "MIME-Version: 1.0\r\n");
	buffer_append_texts(&w, "Content-Type: text/plain; charset=utf-8\r\n");
	buffer_append_texts(&w, "Content-Transfer-Encoding: ", allows_8bit ? "8bit" : "7bit", "\r\n\r\n");
	put_body(&w, alert->body, allows_8bit);
	return buffer_take_text(&w);
}
