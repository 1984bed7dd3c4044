/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/codec/fields.h"

#include <sodium.h>

#include "store/lines.h"

static bool is_blank(uint8_t byte)
{
	return byte == ' ' || byte == '\t' || byte == '\r';
}

static void advance(struct bytes *text, size_t length)
{
	text->data += length;
	text->length -= length;
}

static void skip_blanks(struct bytes *text)
{
	while (text->length > 0 && is_blank(text->data[0]))
		advance(text, 1);
}

/*
 * Removes everything up to and including the first `separator` from `text`, which is not empty. Returns the
 * part before the separator, or all of `text` if it has none.
 */
static struct bytes split(struct bytes *text, char separator)
{
	const uint8_t *found = memchr(text->data, separator, text->length);
	struct bytes head = bytes_of(text->data, found != NULL ? (size_t)(found - text->data) : text->length);

	advance(text, found != NULL ? head.length + 1 : head.length);
	return head;
}

bool fields_next_line(struct bytes *text, struct fields *fields)
{
	while (text->length > 0) {
		struct bytes line = split(text, '\n'), rest = line;

		skip_blanks(&rest);
		if (rest.length > 0) {
			*fields = (struct fields){.line = line, .rest = rest};
			return true;
		}
	}
	return false;
}

bool fields_remain(const struct fields *fields)
{
	return fields->rest.length > 0;
}

bool fields_end(const struct fields *fields)
{
	return !fields->failed && !fields_remain(fields);
}

struct bytes fields_take(struct fields *fields)
{
	struct bytes field = bytes_of(fields->rest.data, 0);

	while (field.length < fields->rest.length && !is_blank(field.data[field.length]))
		field.length++;
	advance(&fields->rest, field.length);
	skip_blanks(&fields->rest);
	fields->failed |= field.length == 0;
	return field;
}

bool fields_accept(struct fields *fields, const char *word)
{
	struct fields after = *fields;

	if (!bytes_equal(fields_take(&after), text_bytes(word)))
		return false;
	*fields = after;
	return true;
}

unsigned fields_keyword(struct fields *fields, const char *const *keywords, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		if (keywords[i] != NULL && fields_accept(fields, keywords[i]))
			return i;
	}
	fields->failed = true;
	return 0;
}

uint64_t fields_number(struct fields *fields, uint64_t max)
{
	uint64_t number = 0;

	fields->failed |= !field_number(fields_take(fields), max, &number);
	return number;
}

void fields_string(struct fields *fields, char *out, size_t size)
{
	struct bytes field = fields_take(fields);

	out[0] = '\0';
	fields->failed |= field.length >= size;
	for (size_t i = 0; i < field.length; i++)
		fields->failed |= field.data[i] <= ' ' || field.data[i] > '~';
	if (fields->failed)
		return;
	memcpy(out, field.data, field.length);
	out[field.length] = '\0';
}

void fields_domain(struct fields *fields, char out[DOMAIN_LENGTH_MAX + 1])
{
	fields_string(fields, out, DOMAIN_LENGTH_MAX + 1);
	fields->failed |= domain_check(out, strlen(out)) != RESULT_OK;
}

void fields_address(struct fields *fields, struct address *out)
{
	struct bytes field = fields_take(fields);

	fields->failed |= address_parse((const char *)field.data, field.length, out) != RESULT_OK;
}

void fields_key(struct fields *fields, uint8_t out[KEY_SIZE])
{
	struct bytes field = fields_take(fields);

	fields->failed |= key_parse((const char *)field.data, field.length, out) != RESULT_OK;
}

size_t fields_hex(struct fields *fields, uint8_t *out, size_t min, size_t max)
{
	struct bytes hex = fields_take(fields);
	size_t length = 0;

	if (hex.length == 0 ||
	        sodium_hex2bin(out, max, (const char *)hex.data, hex.length, NULL, &length, NULL) != 0 ||
	        length < min)
		fields->failed = true;
	return length;
}

unsigned fields_pins(struct fields *fields, uint8_t (*out)[PIN_SIZE], unsigned max)
{
	struct bytes list = fields_take(fields);
	unsigned count = 0;

	while (list.length > 0 && count < max)
		fields->failed |= !field_hex(split(&list, ','), out[count++], PIN_SIZE);
	fields->failed |= list.length > 0;
	return count;
}

void fields_reason(struct fields *fields, char out[REASON_SIZE])
{
	sanitize_text(fields->rest, out);
	advance(&fields->rest, fields->rest.length);
}
