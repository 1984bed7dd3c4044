/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/envelope.h"

#include <stdio.h>

enum {
	FIRST_NON_ASCII = 0x80,
	PLACEHOLDER = 0x7f, /* DEL: marks where path_parse() removed something */
};

static bool is_alphanumeric(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/*
 * Returns true if `text` is non-empty and has only alphanumerics, `punctuation` and, optionally, non-ASCII.
 */
static bool consists_of(struct bytes text, const char *punctuation, bool allows_utf8)
{
	for (size_t i = 0; i < text.length; i++) {
		uint8_t c = text.data[i];
		bool is_punctuation = c != '\0' && strchr(punctuation, c) != NULL;

		if (!is_alphanumeric(c) && !is_punctuation && !(allows_utf8 && c >= FIRST_NON_ASCII))
			return false;
	}
	return text.length > 0;
}

/*
 * Returns the index of the ">" that ends the path, or 0. Ignores brackets in quoted strings. Brackets may
 * nest, as in <Shop <a@shop.example>>, which Postfix accepts.
 */
static size_t find_path_end(struct bytes text)
{
	bool is_quoted = false, is_escaped = false;
	size_t depth = 1, end = 0;

	for (size_t i = 1; i < text.length && depth > 0; i++) {
		uint8_t c = text.data[i];

		if (is_escaped) {
			is_escaped = false;
		} else if (c == '\\') {
			is_escaped = true;
		} else if (c == '"') {
			is_quoted = !is_quoted;
		} else if (c == '<' && !is_quoted) {
			depth++;
		} else if (c == '>' && !is_quoted) {
			depth--;
			end = i;
		}
	}
	return end;
}

/*
 * Copies an address, replacing tabs with spaces and other control characters with PLACEHOLDER. An overlong
 * address is truncated at the front, to preserve its domain, and starts with PLACEHOLDER.
 */
static void copy_mailbox(struct bytes text, char mailbox[MAILBOX_SIZE])
{
	size_t cut = text.length < MAILBOX_SIZE ? 0 : text.length - (MAILBOX_SIZE - 1);

	for (size_t i = cut; i < text.length; i++) {
		uint8_t c = text.data[i] == '\t' ? ' ' : text.data[i];
		bool is_replaced = c < ' ' || (cut > 0 && i == cut);

		mailbox[i - cut] = (char)(is_replaced ? PLACEHOLDER : c);
	}
	mailbox[text.length - cut] = '\0';
}

bool path_parse(struct bytes *text, char mailbox[MAILBOX_SIZE])
{
	size_t start = 1, end = text->length > 0 && text->data[0] == '<' ? find_path_end(*text) : 0;
	const uint8_t *colon;

	if (end == 0)
		return false;
	colon = text->data[start] == '@' ? memchr(text->data, ':', end) : NULL;
	if (colon != NULL)
		start = (size_t)(colon - text->data) + 1;
	copy_mailbox(bytes_of(text->data + start, end - start), mailbox);
	*text = bytes_of(text->data + end + 1, text->length - end - 1);
	return true;
}

bool mailbox_round_trips(const char *mailbox)
{
	char path[MAILBOX_SIZE + 2], read_back[MAILBOX_SIZE];
	struct bytes text;

	snprintf(path, sizeof path, "<%s>", mailbox);
	text = text_bytes(path);
	return path_parse(&text, read_back) && strcmp(read_back, mailbox) == 0;
}

static struct bytes trim_spaces(struct bytes text)
{
	while (text.length > 0 && text.data[0] == ' ')
		text = bytes_of(text.data + 1, text.length - 1);
	while (text.length > 0 && text.data[text.length - 1] == ' ')
		text.length--;
	return text;
}

static bool ends_with(struct bytes text, char last)
{
	return text.length > 0 && text.data[text.length - 1] == (uint8_t)last;
}

void recipient_trim(char recipient[MAILBOX_SIZE])
{
	struct bytes text = trim_spaces(text_bytes(recipient));
	const char *bracket = strrchr(recipient, '<');

	if (bracket != NULL && ends_with(text, '>')) {
		text = trim_spaces(text_bytes(bracket + 1));
		text = trim_spaces(bytes_of(text.data, text.length - 1));
	}
	if (ends_with(text, '.'))
		text.length--;
	memmove(recipient, text.data, text.length);
	recipient[text.length] = '\0';
}

bool envelope_set_domain(struct envelope *envelope)
{
	struct domain_name domain;
	size_t length;

	recipient_trim(envelope->recipient);
	domain = mail_address_domain(envelope->recipient);
	length = strlen(domain.text);
	if (domain_check(domain.text, length) != RESULT_OK)
		return false;
	memcpy(envelope->recipient + strlen(envelope->recipient) - length, domain.text, length);
	memcpy(envelope->domain, domain.text, length + 1);
	return true;
}

/*
 * Returns true if `local` is a dot-atom or quoted string (RFC 5321 4.1.2) without "%", "!", "@", ":" or a
 * backslash. The server decides whether to allow non-ASCII characters.
 */
static bool is_plain_local_part(struct bytes local)
{
	if (local.length > 2 && local.data[0] == '"' && ends_with(local, '"'))
		return consists_of(
		        bytes_of(local.data + 1, local.length - 2), " .,;()#$&'*+-/=?^_`{|}~", true);
	return consists_of(local, ".#$&'*+-/=?^_`{|}~", true);
}

static bool is_truncated(const char *mailbox)
{
	return mailbox[0] == PLACEHOLDER && strlen(mailbox) == MAILBOX_SIZE - 1;
}

enum address_risk recipient_risk(const struct envelope *envelope)
{
	/* Sendmail routes NODE::USER, and an unclosed comment hides the domain from Postfix. */
	static const char routing[] = {'%', '!', '@', ':', '(', PLACEHOLDER, '\0'};
	const char *recipient = envelope->recipient;
	struct bytes local = bytes_of(recipient, strlen(recipient) - strlen(envelope->domain) - 1);

	/* A delivery agent could interpret these prefixes as an option, a command or a file. */
	if (strchr("-|/", recipient[recipient[0] == '"']) != NULL)
		return ADDRESS_HARMFUL;
	if (is_plain_local_part(local))
		return ADDRESS_SAFE;
	return !is_truncated(recipient) && strcspn(recipient, routing) < local.length ? ADDRESS_HARMFUL
	                                                                              : ADDRESS_UNSUPPORTED;
}

enum address_risk mailbox_risk(const char *mailbox)
{
	if (is_truncated(mailbox))
		return ADDRESS_UNSUPPORTED;
	if (strchr(mailbox, PLACEHOLDER) != NULL)
		return ADDRESS_HARMFUL;
	return mailbox_round_trips(mailbox) ? ADDRESS_SAFE : ADDRESS_UNSUPPORTED;
}

enum address_risk sender_risk(const struct envelope *envelope)
{
	return mailbox_risk(envelope->sender);
}

uint64_t envelope_parse_size(struct bytes digits)
{
	uint64_t size = 0;

	for (size_t i = 0; i < digits.length; i++) {
		if (digits.data[i] < '0' || digits.data[i] > '9' || size > UINT32_MAX)
			return 0;
		size = size * 10 + (uint64_t)(digits.data[i] - '0');
	}
	return size;
}

bool helo_is_safe(struct bytes name)
{
	return name.length < HELO_SIZE && consists_of(name, "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~", false);
}
