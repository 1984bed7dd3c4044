/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/subject.h"

#include <stddef.h>
#include <stdio.h>
#include <strings.h>

#include <sodium.h>

#include "proto/util/buffer.h"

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
		uint8_t byte = text.data[i];

		if (byte < 0x80 || is_utf8)
			buffer_append(out, &byte, 1);
		else if (is_latin1)
			buffer_append(out,
			        (uint8_t[]){(uint8_t)(0xc0 | byte >> 6), (uint8_t)(0x80 | (byte & 0x3f))}, 2);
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

/* Returns the length of the UTF-8 character that begins `text`, if it is valid and visible; else 0. */
static size_t visible_length(struct bytes text)
{
	static const uint32_t least[] = {
	        [2] = 0xa0, [3] = 0x800, [4] = 0x10000}; /* excludes C1 controls and overlong forms */
	uint8_t first = text.data[0];
	size_t length = 2U + (first >= 0xe0) + (first >= 0xf0);
	uint32_t code = first & (0x7fU >> length);

	if (first < 0xc0 || first > 0xf4)
		return first >= ' ' && first <= '~';
	for (size_t i = 1; i < length; i++) {
		if (i >= text.length || (text.data[i] & 0xc0) != 0x80)
			return 0;
		code = code << 6 | (text.data[i] & 0x3fU);
	}
	if (code < least[length] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
		return 0;
	/* Reject line separators and bidirectional controls. */
	if (code == 0x61c || (code >= 0x200b && code <= 0x200f) || (code >= 0x2028 && code <= 0x202e) ||
	        (code >= 0x2060 && code <= 0x206f))
		return 0;
	return length;
}

void subject_extract(struct bytes start, char out[SUBJECT_SIZE])
{
	char field[FIELD_SIZE];
	struct buffer decoded = {.max = SIZE_MAX};
	size_t written = 0;

	find_field(start, field);
	decode_field(field, &decoded);
	for (size_t at = 0; at < decoded.length;) {
		size_t visible = visible_length(bytes_of(decoded.data + at, decoded.length - at));
		struct bytes shown = visible > 0 ? bytes_of(decoded.data + at, visible) : text_bytes("?");

		if (written + shown.length >= SUBJECT_SIZE)
			break;
		memcpy(out + written, shown.data, shown.length);
		written += shown.length;
		at += shown.length;
	}
	out[written] = '\0';
	buffer_fini(&decoded);
}
