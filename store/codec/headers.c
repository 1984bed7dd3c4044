/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/headers.h"

#include <stddef.h>
#include <stdio.h>
#include <strings.h>
#include <time.h>

#include <sodium.h>
#include <unistr.h>

#include "proto/util/buffer.h"
#include "store/codec/unicode.h"

enum { FIELD_SIZE = 1024, CHARSET_SIZE = 41 };

/* Copies the unfolded value of the first header that begins with `name`, truncating it to fit. */
static void find_field(struct bytes start, const char *name, char out[FIELD_SIZE])
{
	const char *at = (const char *)start.data, *end = at + start.length;
	size_t length = 0;

	out[0] = '\0';
	while (end - at < (ptrdiff_t)strlen(name) || strncasecmp(at, name, strlen(name)) != 0) {
		const char *line_end = at < end ? memchr(at, '\n', (size_t)(end - at)) : NULL;

		if (line_end == NULL || line_end == at)
			return;
		at = line_end + 1;
	}
	for (at += strlen(name); at < end && length < FIELD_SIZE - 1; at++) {
		if (*at == '\n' && (at + 1 == end || (at[1] != ' ' && at[1] != '\t')))
			break;
		if (*at != '\n')
			out[length++] = (char)(*at == '\t' || *at == '\0' ? ' ' : *at);
	}
	out[length] = '\0';
}

/* Decodes the "Q" encoding. Returns the length, which never exceeds the input length. */
static size_t decode_q(const char *text, uint8_t *out)
{
	size_t length = 0;

	for (; *text != '\0'; text++, length++) {
		if (*text == '=' && text[1] != '\0' &&
		        sodium_hex2bin(&out[length], 1, text + 1, 2, NULL, NULL, NULL) == 0)
			text += 2;
		else
			out[length] = (uint8_t)(*text == '_' ? ' ' : *text);
	}
	return length;
}

static void append_as_utf8(struct buffer *out, const char *charset, struct bytes text)
{
	bool is_utf8 = strcasecmp(charset, "utf-8") == 0;
	bool is_latin1 = strcasecmp(charset, "iso-8859-1") == 0 || strcasecmp(charset, "windows-1252") == 0;

	for (size_t i = 0; i < text.length; i++) {
		uint8_t byte = text.data[i], encoded[2];

		if (byte < 0x80 || is_utf8)
			buffer_append(out, &byte, 1);
		else if (is_latin1)
			buffer_append(out, encoded, (size_t)u8_uctomb(encoded, byte, sizeof encoded));
		else
			buffer_append(out, "?", 1);
	}
}

/* If `text` begins with an encoded word, appends its content and returns its length. Otherwise returns 0. */
static size_t decode_word(const char *text, struct buffer *out)
{
	char charset[CHARSET_SIZE], encoding[2], encoded[FIELD_SIZE];
	uint8_t decoded[FIELD_SIZE];
	size_t length = 0;
	int used = 0;

	if (sscanf(text, "=?%40[^? ]?%1[BbQq]?%1023[^? ]?=%n", charset, encoding, encoded, &used) != 3 ||
	        used == 0)
		return 0;
	if (strcasecmp(encoding, "q") == 0)
		length = decode_q(encoded, decoded);
	else if (sodium_base642bin(decoded, sizeof decoded, encoded, strlen(encoded), "=", &length, NULL,
	                 sodium_base64_VARIANT_ORIGINAL_NO_PADDING) != 0)
		return 0;
	append_as_utf8(out, charset, bytes_of(decoded, length));
	return (size_t)used;
}

static void decode_field(const char *text, struct buffer *out)
{
	bool drops_blanks = true; /* at the start, and between encoded words */

	while (*text != '\0') {
		size_t blanks = drops_blanks ? strspn(text, " ") : 0;
		size_t used = decode_word(text + blanks, out);

		drops_blanks = used > 0;
		if (used > 0 || (blanks > 0 && out->length == 0))
			text += blanks + used;
		else
			buffer_append(out, text++, 1);
	}
}

static void copy_shown(struct bytes text, char *out, size_t size)
{
	size_t written = 0;

	while (text.length > 0) {
		struct bytes shown = unicode_shown(unicode_take(&text));

		if (written + shown.length >= size)
			break;
		memcpy(out + written, shown.data, shown.length);
		written += shown.length;
	}
	out[written] = '\0';
}

static void copy_decoded(const char *text, char *out, size_t size)
{
	struct buffer decoded = {.max = SIZE_MAX};

	decode_field(text, &decoded);
	copy_shown(buffer_bytes(&decoded), out, size);
	buffer_fini(&decoded);
}

void subject_extract(struct bytes start, char out[SUBJECT_SIZE])
{
	char field[FIELD_SIZE];

	find_field(start, "Subject:", field);
	copy_decoded(field, out, SUBJECT_SIZE);
}

/* Returns the first `wanted` outside quoted strings and comments (RFC 5322 3.2), or NULL. */
static char *find_unquoted(char *text, char wanted)
{
	bool is_quoted = false;
	unsigned depth = 0;

	for (; *text != '\0'; text++) {
		if (*text == '\\' && text[1] != '\0')
			text++;
		else if (*text == '"' && depth == 0)
			is_quoted = !is_quoted;
		else if (*text == '(' && !is_quoted)
			depth++;
		else if (*text == ')' && depth > 0)
			depth--;
		else if (*text == wanted && !is_quoted && depth == 0)
			return text;
	}
	return NULL;
}

/* Copies the first "<LEFT@RIGHT>" or bare LEFT@RIGHT in `field`, and leaves only the text before it there. */
static void take_address(char *field, char out[HEADER_ADDRESS_SIZE])
{
	char *start = find_unquoted(field, '<');

	out[0] = '\0';
	if (start != NULL) {
		copy_shown(bytes_of(start + 1, strcspn(start + 1, ">")), out, HEADER_ADDRESS_SIZE);
	} else {
		start = find_unquoted(field, '@');
		if (start == NULL)
			return;
		while (start > field && strchr(" :)", start[-1]) == NULL)
			start--;
		copy_shown(bytes_of(start, strcspn(start, " ,;(")), out, HEADER_ADDRESS_SIZE);
	}
	*start = '\0';
}

struct message_identity identity_extract(struct bytes start)
{
	struct message_identity identity = {.from = ""};
	char field[FIELD_SIZE];

	find_field(start, "Message-ID:", field);
	take_address(field, identity.message_id);
	find_field(start, "From:", field);
	take_address(field, identity.from);
	for (size_t length = strlen(field); length > 0 && strchr(" \"", field[length - 1]) != NULL; length--)
		field[length - 1] = '\0';
	copy_decoded(field + strspn(field, " \""), identity.from_name, sizeof identity.from_name);
	return identity;
}

int64_t received_time_extract(struct bytes start)
{
	char field[FIELD_SIZE];
	struct tm date = {.tm_sec = 0}, zone = {.tm_sec = 0};

	find_field(start, "Received:", field);
	const char *at = strrchr(field, ';');

	if (at != NULL)
		at = strptime(at, "; %a, %d %b %Y %H:%M:%S ", &date);
	if (at == NULL || (*at != '+' && *at != '-') || strptime(at + 1, "%H%M", &zone) == NULL)
		return 0;
	int64_t offset_s = (int64_t)zone.tm_hour * 3600 + (int64_t)zone.tm_min * 60;
	int64_t time_s = (int64_t)timegm(&date) + (*at == '+' ? -offset_s : offset_s);

	return time_s > 0 && time_s <= UINT32_MAX ? time_s : 0;
}
