/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/subject.h"

#include <stddef.h>
#include <stdio.h>
#include <strings.h>

#include <sodium.h>
#include <unistr.h>

#include "proto/util/buffer.h"
#include "store/codec/unicode.h"

enum { FIELD_SIZE = 1024, CHARSET_SIZE = 41 };

/* Copies the unfolded value of the first Subject header, truncating it to fit. */
static void find_field(struct bytes start, char out[FIELD_SIZE])
{
	static const char name[] = "Subject:";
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

void subject_extract(struct bytes start, char out[SUBJECT_SIZE])
{
	char field[FIELD_SIZE];
	struct buffer decoded = {.max = SIZE_MAX};
	size_t written = 0;

	find_field(start, field);
	decode_field(field, &decoded);
	for (struct bytes rest = buffer_bytes(&decoded); rest.length > 0;) {
		struct bytes shown = unicode_shown(unicode_take(&rest));

		if (written + shown.length >= SUBJECT_SIZE)
			break;
		memcpy(out + written, shown.data, shown.length);
		written += shown.length;
	}
	out[written] = '\0';
	buffer_fini(&decoded);
}
