/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/keyline.h"

#include <stdio.h>
#include <string.h>

#include "cli/i18n.h"
#include "proto/util/assert.h"
#include "store/config_error.h"
#include "store/lines.h"

#define MAGIC_FAMILY "correomesh"
#define MAGIC MAGIC_FAMILY "1"

enum position { AT_MAGIC, AT_NAME, AT_KEY, AT_ADDRESS, AT_PORT, AT_TINC_ADDRESS, AT_TINC_KEY, POSITIONS };

/* Each parse_ function stores one field in `out` and returns NULL, or returns what is wrong with it. */

static const char *parse_magic(struct bytes field, struct keyline *out)
{
	size_t family_length = strlen(MAGIC_FAMILY);

	(void)out;
	if (field_is(field, MAGIC))
		return NULL;
	if (field.length >= family_length && memcmp(field.data, MAGIC_FAMILY, family_length) == 0)
		return _("the line is from another version. Upgrade, or ask for a line from this version");
	return _("the line does not begin with it. This is not a key line, or its beginning is missing");
}

static const char *parse_name(struct bytes field, struct keyline *out)
{
	enum member_name_error error = member_name_diagnose((const char *)field.data, field.length);

	if (error != MEMBER_NAME_VALID)
		return member_name_error_text(error);
	memcpy(out->name, field.data, field.length);
	return NULL;
}

static const char *parse_key(struct bytes field, struct keyline *out)
{
	if (key_parse((const char *)field.data, field.length, out->key) == RESULT_OK)
		return NULL;
	return key_error_text(key_diagnose((const char *)field.data, field.length));
}

static const char *parse_host_address(struct bytes field, struct address *out)
{
	if (address_parse((const char *)field.data, field.length, out) != RESULT_OK ||
	        !address_is_usable_host(out))
		return _("it is not the IP address of a host, such as 10.66.0.21 or fd42::1");
	return NULL;
}

static const char *parse_address(struct bytes field, struct keyline *out)
{
	return parse_host_address(field, &out->address);
}

static const char *parse_port(struct bytes field, struct keyline *out)
{
	uint64_t port;

	if (!field_number(field, UINT16_MAX, &port) || port == 0)
		return _("it is not a number from 1 to 65535");
	out->port = (uint16_t)port;
	return NULL;
}

static const char *parse_tinc_address(struct bytes field, struct keyline *out)
{
	return field_is(field, "-") ? NULL : parse_host_address(field, &out->tinc_address);
}

static const char *parse_tinc_key(struct bytes field, struct keyline *out)
{
	static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";

	if (field.length != TINC_KEY_LENGTH)
		return _("it must have 360 characters");
	memcpy(out->tinc_key, field.data, field.length);
	return strspn(out->tinc_key, base64) == TINC_KEY_LENGTH ? NULL : _("it is not base64");
}

static const struct {
	const char *name;
	const char *(*parse)(struct bytes field, struct keyline *out);
} fields[POSITIONS] = {
        [AT_MAGIC] = {MAGIC, parse_magic},
        [AT_NAME] = {"NAME", parse_name},
        [AT_KEY] = {"KEY", parse_key},
        [AT_ADDRESS] = {"ADDRESS", parse_address},
        [AT_PORT] = {"PORT", parse_port},
        [AT_TINC_ADDRESS] = {"TINC_ADDRESS", parse_tinc_address},
        [AT_TINC_KEY] = {"TINC_KEY", parse_tinc_key},
};

/* Returns true if `token` is the next part of a key of which only `length` characters have been seen. */
static bool continues_key(unsigned position, size_t length, const char *token, size_t token_length)
{
	bool is_address = strcspn(token, ".:") < token_length;

	if (position == AT_KEY)
		return length < KEY_TEXT_LENGTH && !is_address;
	return position == AT_TINC_KEY && length < TINC_KEY_LENGTH;
}

/* Undoes line wrapping and ">" quoting, and leaves single spaces between fields. Drops what does not fit. */
static void unwrap(const char *text, char out[KEYLINE_BYTES_MAX])
{
	static const char separators[] = " \t\r\n>";
	size_t used = 0, field_start = 0;
	unsigned position = AT_MAGIC;

	for (text += strspn(text, separators); *text != '\0'; text += strspn(text, separators)) {
		size_t length = strcspn(text, separators);

		if (used + length + sizeof " " > KEYLINE_BYTES_MAX)
			break;
		if (used > 0 && !continues_key(position, used - field_start, text, length)) {
			out[used++] = ' ';
			field_start = used;
			position++;
		}
		memcpy(out + used, text, length);
		used += length;
		text += length;
	}
	out[used] = '\0';
}

static bool is_printable_ascii(const char *text)
{
	while (*text >= ' ' && *text <= '~')
		text++;
	return *text == '\0';
}

struct keyline_fault keyline_parse(const char *pasted, struct keyline *out)
{
	char text[KEYLINE_BYTES_MAX];
	struct line line;

	*out = (struct keyline){0};
	unwrap(pasted, text);
	if (!is_printable_ascii(text))
		return (struct keyline_fault){
		        _("key line"), _("it is not printable ASCII. Copy it again as plain text")};
	line_split(text, text + strlen(text), &line);
	unsigned expected = line.count == AT_TINC_ADDRESS ? AT_TINC_ADDRESS : POSITIONS;

	for (unsigned i = 0; i < expected; i++) {
		const char *what = i < line.count ? fields[i].parse(line.fields[i], out) : _("it is missing");

		if (what != NULL)
			return (struct keyline_fault){fields[i].name, what};
	}
	if (line.count > POSITIONS)
		return (struct keyline_fault){_("key line"), _("there is more text after its last field")};
	return (struct keyline_fault){NULL, NULL};
}

void keyline_render(const struct keyline *line, char out[KEYLINE_BYTES_MAX])
{
	INVARIANT(member_name_check(line->name, strnlen(line->name, sizeof line->name)) == RESULT_OK);
	int length = snprintf(out, KEYLINE_BYTES_MAX, MAGIC " %s %s %s %u", line->name,
	        key_text(line->key).text, address_text(&line->address).text, line->port);

	if (line->tinc_key[0] != '\0') {
		struct address_text tinc_address = {"-"};

		if (line->tinc_address.length > 0)
			tinc_address = address_text(&line->tinc_address);
		length += snprintf(out + length, KEYLINE_BYTES_MAX - (size_t)length, " %s %s",
		        tinc_address.text, line->tinc_key);
	}
	INVARIANT(length > 0 && length < KEYLINE_BYTES_MAX);
}
