/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The format of alert mail.
 */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "agent/jobs/smtp/alert_message.h"

static const char *format(const char *subject, const char *body, bool allows_8bit)
{
	static char *text;
	const struct alert_message alert = {
	        .host = "mail.luz.test",
	        .to = "luz@elsewhere.test",
	        .id = "abc",
	        .date = 1800000000,
	        .subject = text_bytes(subject),
	        .body = text_bytes(body),
	};

	free(text);
	text = alert_message_format(&alert, allows_8bit);
	return text;
}

static const char *body_of(const char *message)
{
	return strstr(message, "\r\n\r\n") + 4;
}

static void has_the_required_header_fields(void **state)
{
	(void)state;
	assert_string_equal(format("MAIL WAITS", "one\n\ntwo", false),
	        "Date: Fri, 15 Jan 2027 08:00:00 +0000\r\n"
	        "From: meshd <meshd@mail.luz.test>\r\n"
	        "To: luz@elsewhere.test\r\n"
	        "Subject: MAIL WAITS\r\n"
	        "Message-ID: <abc@mail.luz.test>\r\n"
	        "Auto-Submitted: auto-generated\r\n"
	        "MIME-Version: 1.0\r\n"
	        "Content-Type: text/plain; charset=utf-8\r\n"
	        "Content-Transfer-Encoding: 7bit\r\n"
	        "\r\n"
	        "one\r\n\r\ntwo\r\n");
}

static void subject_cannot_inject_a_header(void **state)
{
	(void)state;
	assert_null(strstr(format("x\r\nBcc: thief@evil.test", "", true), "Bcc"));
}

static void encoded_word_does_not_split_a_character(void **state)
{
	/* 38 bytes, then a two-byte character. */
	const char *message = format("12345678901234567890123456789012345678ñ", "", true);

	(void)state;
	assert_non_null(strstr(message, "?=\r\n =?utf-8?B?w7E=?=\r\n"));
}

static void body_is_8bit_only_if_allowed(void **state)
{
	(void)state;
	assert_string_equal(body_of(format("x", "año\r\n", true)), "año?\r\n");
	assert_string_equal(body_of(format("x", "año\n", false)), "a??o\r\n");
}

static void splits_long_lines(void **state)
{
	char line[1501] = "";

	(void)state;
	memset(line, 'x', sizeof line - 1);
	assert_in_range(strcspn(body_of(format("x", line, true)), "\r"), 900, 998);
	assert_int_equal(strlen(body_of(format("x", line, true))), 1500 + 4);
}

UNIT_MAIN(T(has_the_required_header_fields), T(subject_cannot_inject_a_header),
        T(encoded_word_does_not_split_a_character), T(body_is_8bit_only_if_allowed), T(splits_long_lines))
