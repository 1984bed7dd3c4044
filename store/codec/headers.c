/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/headers.h"

#include <fnmatch.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include <sodium.h>
#include <uniconv.h>

#include "proto/util/alloc.h"
#include "proto/util/buffer.h"
#include "store/codec/unicode.h"

enum { FIELD_SIZE = 1024, CHARSET_SIZE = 41 };

/*
 * Finds the next header in `*rest` that begins with `name`, sets `value` to what follows, still folded, and
 * advances `*rest` past it. Returns false at the end of the header section.
 */
static bool next_field(struct bytes *rest, const char *name, struct bytes *value)
{
	if (rest->length == 0)
		return false;
	const char *at = (const char *)rest->data, *end = at + rest->length, *stop;

	while (end - at < (ptrdiff_t)strlen(name) || strncasecmp(at, name, strlen(name)) != 0) {
		const char *line_end = at < end ? memchr(at, '\n', (size_t)(end - at)) : NULL;

		if (line_end == NULL || line_end == at)
			return false;
		at = line_end + 1;
	}
	at += strlen(name);
	for (stop = at; stop < end; stop++) {
		if (*stop == '\n' && (stop + 1 == end || (stop[1] != ' ' && stop[1] != '\t')))
			break;
	}
	*value = bytes_of(at, (size_t)(stop - at));
	if (stop < end)
		stop++;
	*rest = bytes_of(stop, (size_t)(end - stop));
	return true;
}

/* Copies the unfolded value of the first header that begins with `name`, truncating it to fit. */
static void find_field(struct bytes start, const char *name, char out[FIELD_SIZE])
{
	struct bytes value = {};
	size_t length = 0;

	next_field(&start, name, &value);
	for (size_t i = 0; i < value.length && length < FIELD_SIZE - 1; i++) {
		uint8_t byte = value.data[i];

		if (byte != '\n')
			out[length++] = (char)(byte == '\t' || byte == '\0' ? ' ' : byte);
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

/*
 * Returns iconv's name for a character set that mail uses, or else nullptr. Without this list, a sender could
 * make us load any of the C library's 250 converters.
 */
static const char *converter_for(const char *charset)
{
	static const struct {
		const char *pattern, *converter; /* by default, the converter has the same name */
	} known[] = {
	        /* Mail programs give these names to larger sets. */
	        {"iso-8859-1", "CP1252"},
	        {"iso-8859-8-i", "ISO-8859-8"},
	        {"gb*", "GB18030"},
	        {"ks_c_5601-1987", "CP949"},
	        {"shift?jis", "CP932"},

	        {"iso*8859-*", nullptr},
	        {"latin?", nullptr},
	        {"windows-*", nullptr},
	        {"cp125?", nullptr},
	        {"koi8-?", nullptr},
	        {"big5*", nullptr},
	        {"euc-??", nullptr},
	        {"iso-2022-jp", nullptr},
	        {"tis-620", nullptr},
	};

	for (size_t i = 0; i < ARRAY_COUNT(known); i++) {
		if (fnmatch(known[i].pattern, charset, FNM_CASEFOLD | FNM_PATHNAME) == 0)
			return known[i].converter != nullptr ? known[i].converter : charset;
	}
	return nullptr;
}

/* Text in an unknown character set is taken to be UTF-8, which preserves at least its ASCII. */
static void append_as_utf8(struct buffer *out, const char *charset, struct bytes text)
{
	const char *converter = converter_for(charset);
	uint8_t *converted = nullptr;
	size_t length = 0;

	if (converter != nullptr && text.length > 0)
		converted = u8_conv_from_encoding(converter, iconveh_question_mark, (const char *)text.data,
		        text.length, nullptr, nullptr, &length);
	if (converted != nullptr)
		text = bytes_of(converted, length);
	buffer_append(out, text.data, text.length);
	free(converted);
}

struct encoded_word {
	char charset[CHARSET_SIZE];
	uint8_t content[FIELD_SIZE];
	size_t length;
};

/* If `text` begins with an encoded word, decodes it and returns its length. Otherwise returns 0. */
static size_t decode_word(const char *text, struct encoded_word *out)
{
	char encoding[2], encoded[FIELD_SIZE];
	int used = 0;

	if (sscanf(text, "=?%40[^? ]?%1[BbQq]?%1023[^? ]?=%n", out->charset, encoding, encoded, &used) != 3 ||
	        used == 0)
		return 0;
	out->charset[strcspn(out->charset, "*")] = '\0'; /* drops the language (RFC 2231 5) */
	if (strcasecmp(encoding, "q") == 0)
		out->length = decode_q(encoded, out->content);
	else if (sodium_base642bin(out->content, sizeof out->content, encoded, strlen(encoded), "=",
	                 &out->length, NULL, sodium_base64_VARIANT_ORIGINAL_NO_PADDING) != 0)
		return 0;
	return (size_t)used;
}

/*
 * Appends the encoded words at the start of `text` that share a character set, and returns their length. They
 * are converted together, because some programs split a character between two words.
 */
static size_t decode_words(const char *text, struct buffer *out)
{
	struct encoded_word run, next;
	size_t end = decode_word(text, &run);

	while (end > 0) {
		size_t blanks = strspn(text + end, " "), used = decode_word(text + end + blanks, &next);

		if (used == 0 || strcasecmp(next.charset, run.charset) != 0 ||
		        next.length > sizeof run.content - run.length)
			break;
		memcpy(run.content + run.length, next.content, next.length);
		run.length += next.length;
		end += blanks + used;
	}
	if (end > 0)
		append_as_utf8(out, run.charset, bytes_of(run.content, run.length));
	return end;
}

static void decode_field(const char *text, struct buffer *out)
{
	bool drops_blanks = true; /* at the start, and between encoded words */

	while (*text != '\0') {
		size_t blanks = drops_blanks ? strspn(text, " ") : 0;
		size_t used = decode_words(text + blanks, out);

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

/*
 * Returns the first `wanted` outside quoted strings and comments (RFC 5322 3.2), or NULL. If one of those is
 * never closed, returns the last `wanted` anywhere.
 */
static char *find_unquoted(char *field, char wanted)
{
	bool is_quoted = false;
	unsigned depth = 0;

	for (char *text = field; *text != '\0'; text++) {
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
	return is_quoted || depth > 0 ? strrchr(field, wanted) : NULL;
}

/*
 * Copies the first "<LEFT@RIGHT>" or bare LEFT@RIGHT in `field`, and leaves only the text before it there.
 * Returns the text after it.
 */
static char *take_address(char *field, char out[HEADER_ADDRESS_SIZE])
{
	char *start = find_unquoted(field, '<'), *end;

	out[0] = '\0';
	if (start != NULL) {
		end = start + strcspn(start, ">");
		copy_shown(bytes_of(start + 1, (size_t)(end - start - 1)), out, HEADER_ADDRESS_SIZE);
	} else {
		start = find_unquoted(field, '@');
		if (start == NULL)
			return field + strlen(field);
		while (start > field && strchr(" :)", start[-1]) == NULL)
			start--;
		end = start + strcspn(start, " ,;(");
		copy_shown(bytes_of(start, (size_t)(end - start)), out, HEADER_ADDRESS_SIZE);
	}
	*start = '\0';
	return end;
}

/* Removes the quotes from a display name, and the backslash from each quoted pair (RFC 5322 3.2.1). */
static void unquote(char *name)
{
	char *out = name;

	for (const char *at = name; *at != '\0'; at++) {
		if (*at == '\\' && at[1] != '\0')
			*out++ = *++at;
		else if (*at != '"')
			*out++ = *at;
	}
	*out = '\0';
}

/* Returns `text` without its quoting and the blanks around it. */
static const char *trim_name(char *text)
{
	unquote(text);
	for (size_t length = strlen(text); length > 0 && text[length - 1] == ' '; length--)
		text[length - 1] = '\0';
	return text + strspn(text, " ");
}

/* Returns the content of the comment that directly follows an address, or "". */
static const char *take_comment(char *after_address)
{
	char *start = after_address + strspn(after_address, "> "), *end = strrchr(start, ')');

	if (*start != '(')
		return "";
	if (end != nullptr)
		*end = '\0';
	return trim_name(start + 1);
}

struct message_identity identity_extract(struct bytes start)
{
	struct message_identity identity = {.from = ""};
	char field[FIELD_SIZE], name[FIELD_SIZE];

	find_field(start, "Message-ID:", field);
	take_address(field, identity.message_id);
	if (identity.message_id[0] == '\0') /* it has neither brackets nor "@" */
		copy_shown(text_bytes(trim_name(field)), identity.message_id, sizeof identity.message_id);
	find_field(start, "From:", field);
	const char *comment = take_comment(take_address(field, identity.from)), *phrase = trim_name(field);

	snprintf(name, sizeof name, phrase[0] != '\0' && comment[0] != '\0' ? "%s (%s)" : "%s%s", phrase,
	        comment);
	copy_decoded(name, identity.from_name, sizeof identity.from_name);
	return identity;
}

/* Returns the "d=" tag of a DKIM-Signature in lower case, or "". Tags may contain white space (RFC 6376 3.2).
 */
static struct domain_name signing_domain(struct bytes tags)
{
	while (tags.length > 0) {
		const struct bytes tag = command_take_word(&tags, ';');
		char text[sizeof "d=" + DOMAIN_LENGTH_MAX + 1] =
		        ""; /* a spare byte reveals a name too long */
		size_t length = 0;

		for (size_t i = 0; i < tag.length && length < sizeof text - 1; i++) {
			if (tag.data[i] != ' ' && tag.data[i] != '\t' && tag.data[i] != '\n')
				text[length++] = (char)tag.data[i];
		}
		if (strncmp(text, "d=", strlen("d=")) == 0) {
			text[1] = '@';
			return mail_address_domain(text);
		}
	}
	return (struct domain_name){""};
}

struct message_origin origin_extract(struct bytes start)
{
	struct message_origin origin = {};
	char field[FIELD_SIZE], author[HEADER_ADDRESS_SIZE];
	struct bytes rest = start, value;

	find_field(start, "From:", field);
	take_address(field, author);
	origin.author = mail_address_domain(author);
	while (origin.signer_count < SIGNERS_MAX && next_field(&rest, "DKIM-Signature:", &value))
		origin.signers[origin.signer_count++] = signing_domain(value);
	origin.is_forwarded = next_field(&start, LOOP_HEADER_NAME, &value);
	return origin;
}

int64_t received_time_extract(struct bytes start)
{
	char field[FIELD_SIZE];
	struct tm date = {.tm_sec = 0}, zone = {.tm_sec = 0};
	struct bytes value;

	/* The client's HELO name and recipient come first and can be long, so read only the end. */
	if (!next_field(&start, "Received:", &value))
		return 0;
	size_t length = value.length < FIELD_SIZE ? value.length : FIELD_SIZE - 1;

	snprintf(field, sizeof field, "%.*s", (int)length, (const char *)value.data + value.length - length);
	const char *at = strrchr(field, ';');

	if (at != NULL)
		at = strptime(at, "; %a, %d %b %Y %H:%M:%S ", &date);
	if (at == NULL || (*at != '+' && *at != '-') || strptime(at + 1, "%H%M", &zone) == NULL)
		return 0;
	int64_t offset_s = (int64_t)zone.tm_hour * 3600 + (int64_t)zone.tm_min * 60;
	int64_t time_s = (int64_t)timegm(&date) + (*at == '+' ? -offset_s : offset_s);

	return time_s > 0 && time_s <= UINT32_MAX ? time_s : 0;
}
