/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/envelope.h"

enum { FIRST_NON_ASCII = 0x80, DELETE = 0x7f };

static bool is_alphanumeric(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

/* Checks that `text` is not empty, and has only letters, digits, `marks` and, if allowed, non-ASCII bytes. */
static bool consists_of(struct bytes text, const char *marks, bool allows_utf8)
{
	for (size_t i = 0; i < text.length; i++) {
		uint8_t c = text.data[i];
		bool is_mark = c != '\0' && strchr(marks, c) != NULL;

		if (!is_alphanumeric(c) && !is_mark && !(allows_utf8 && c >= FIRST_NON_ASCII))
			return false;
	}
	return text.length > 0;
}

/* Returns the index of the ">" that ends the path, or 0. One inside a quoted string doesn't count. */
static size_t find_path_end(struct bytes text)
{
	bool is_quoted = false, is_escaped = false;

	for (size_t i = 1; i < text.length; i++) {
		uint8_t c = text.data[i];

		if (is_escaped)
			is_escaped = false;
		else if (c == '\\')
			is_escaped = true;
		else if (c == '"')
			is_quoted = !is_quoted;
		else if (c == '>' && !is_quoted)
			return i;
	}
	return 0;
}

/*
 * Copies an address. Each control character becomes a backslash, which no safe address has. An address that
 * is too long loses its start, marked in the same way, so that its domain stays.
 */
static void copy_mailbox(struct bytes text, char mailbox[MAILBOX_SIZE])
{
	size_t cut = text.length < MAILBOX_SIZE ? 0 : text.length - (MAILBOX_SIZE - 1);

	for (size_t i = cut; i < text.length; i++) {
		uint8_t c = text.data[i];
		bool is_lost = c < ' ' || c == DELETE || (cut > 0 && i == cut);

		mailbox[i - cut] = (char)(is_lost ? '\\' : c);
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

bool envelope_set_domain(struct envelope *envelope)
{
	struct domain_name domain = mail_address_domain(envelope->recipient);
	size_t length = strlen(domain.text);

	if (domain_check(domain.text, length) != RESULT_OK)
		return false;
	memcpy(envelope->recipient + strlen(envelope->recipient) - length, domain.text, length);
	memcpy(envelope->domain, domain.text, length + 1);
	return true;
}

/*
 * Returns true if `local` is a dot-atom or a quoted string (RFC 5321 4.1.2) without "%", "!", "@" or a
 * backslash.
 */
static bool is_plain_local_part(struct bytes local, bool allows_utf8)
{
	if (local.length > 2 && local.data[0] == '"' && local.data[local.length - 1] == '"')
		return consists_of(
		        bytes_of(local.data + 1, local.length - 2), " .,;:()#$&'*+-/=?^_`{|}~", allows_utf8);
	return consists_of(local, ".#$&'*+-/=?^_`{|}~", allows_utf8);
}

bool recipient_is_safe(const struct envelope *envelope)
{
	const char *recipient = envelope->recipient;
	struct bytes local = bytes_of(recipient, strlen(recipient) - strlen(envelope->domain) - 1);

	/* A delivery program could take these beginnings for an option, a command or a file. */
	return is_plain_local_part(local, envelope->is_utf8) &&
	       strchr("-|/", recipient[recipient[0] == '"']) == NULL &&
	       memchr(local.data, ':', local.length) == NULL; /* NODE::USER routes at sendmail */
}

bool sender_is_safe(const struct envelope *envelope)
{
	const char *sender = envelope->sender, *at = strrchr(sender, '@');
	struct bytes local = at != NULL ? bytes_of(sender, (size_t)(at - sender)) : text_bytes(sender);

	if (sender[0] == '\0')
		return true;
	if (at != NULL && !consists_of(text_bytes(at + 1), "._-[]:", envelope->is_utf8))
		return false;
	return is_plain_local_part(local, envelope->is_utf8) ||
	       consists_of(local, ".!#$%&'*+-/=?^_`{|}~", envelope->is_utf8);
}

bool mailbox_needs_utf8(const char *mailbox)
{
	for (; *mailbox != '\0'; mailbox++) {
		if ((uint8_t)*mailbox >= FIRST_NON_ASCII)
			return true;
	}
	return false;
}

bool helo_is_safe(struct bytes name)
{
	return name.length < HELO_SIZE && consists_of(name, "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~", false);
}
