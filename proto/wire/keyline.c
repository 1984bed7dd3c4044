/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/keyline.h"

#include <stdio.h>
#include <string.h>

#include "proto/util/assert.h"
#include "proto/util/lines.h"

#define WORD "correomesh1"
enum { FIELDS = 7, NEEDED = 5 };

/* Each reads one field into out, or says what is wrong. */
static const char *word_read(struct bytes field, struct keyline *out)
{
	static const char family[] = "correomesh";

	(void)out;
	if (field_is(field, WORD))
		return NULL;
	if (field.length >= strlen(family) && memcmp(field.data, family, strlen(family)) == 0)
		return "the line is of another version. Upgrade, or ask for a line of this version";
	return "it doesn't stand at the beginning. This is no key line, or its beginning is missing";
}

static const char *name_read(struct bytes field, struct keyline *out)
{
	snprintf(out->name, sizeof out->name, "%.*s", (int)field.length, (const char *)field.data);
	return member_name_fault((const char *)field.data, field.length);
}

static const char *key_read(struct bytes field, struct keyline *out)
{
	return key_parse((const char *)field.data, field.length, out->key) == RESULT_OK
	               ? NULL
	               : key_fault((const char *)field.data, field.length);
}

static const char *host_read(struct bytes field, struct address *out)
{
	if (address_parse((const char *)field.data, field.length, out) != RESULT_OK)
		return address_fault((const char *)field.data, field.length);
	if (!address_is_usable_host(out))
		return "it can't be the address of one host. Write the member's address in the VPN";
	return NULL;
}

static const char *address_read(struct bytes field, struct keyline *out)
{
	return host_read(field, &out->address);
}

static const char *port_read(struct bytes field, struct keyline *out)
{
	uint64_t port;

	if (!field_number(field, UINT16_MAX, &port) || port == 0)
		return "it isn't a port. Write a number from 1 to 65535, such as 10655";
	out->port = (uint16_t)port;
	return NULL;
}

static const char *tinc_address_read(struct bytes field, struct keyline *out)
{
	return field_is(field, "-") ? NULL : host_read(field, &out->tinc_address);
}

static const char *tinc_key_read(struct bytes field, struct keyline *out)
{
	static const char base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";

	if (field.length != TINC_KEY_LENGTH)
		return "it is cut. It has 360 characters when whole";
	memcpy(out->tinc_key, field.data, field.length);
	if (strspn(out->tinc_key, base64) != TINC_KEY_LENGTH)
		return "it has a character that isn't in such a key";
	return NULL;
}

static const struct {
	const char *name;
	const char *(*read)(struct bytes field, struct keyline *out);
} table[FIELDS] = {
        {WORD, word_read},
        {"NAME", name_read},
        {"KEY", key_read},
        {"ADDRESS", address_read},
        {"PORT", port_read},
        {"TINC_ADDRESS", tinc_address_read},
        {"TINC_KEY", tinc_key_read},
};

/* Puts together what a mail program has wrapped: line ends, ">" before lines, and keys in parts. Cut where it
 * is too long. */
static void mend(const char *text, char out[KEYLINE_BYTES_MAX])
{
	static const char between[] = " \t\r\n>";
	enum { KEY_FIELD = 3, TINC_FIELD = 7 };
	size_t used = 0, start = 0; /* of this field */
	unsigned field = 0;

	for (text += strspn(text, between); *text != '\0'; text += strspn(text, between)) {
		size_t length = strcspn(text, between);
		bool is_address = strcspn(text, ".:") < length;
		bool goes_on = (field == KEY_FIELD && used - start < KEY_TEXT_LENGTH && !is_address) ||
		               (field == TINC_FIELD && used - start < TINC_KEY_LENGTH);

		if (used + length + 2 > KEYLINE_BYTES_MAX)
			break;
		if (!goes_on && used > 0)
			out[used++] = ' ';
		if (!goes_on) {
			field++;
			start = used;
		}
		memcpy(out + used, text, length);
		used += length;
		text += length;
	}
	out[used] = '\0';
}

struct keyline_fault keyline_parse(const char *pasted, struct keyline *out)
{
	const char *whole = "key line", *what;
	char text[KEYLINE_BYTES_MAX];
	struct line line;

	*out = (struct keyline){.port = 0};
	mend(pasted, text);
	for (const char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ' || (unsigned char)*at > '~')
			return (struct keyline_fault){whole,
			        "it has a character that isn't printable ASCII. Copy it again as "
			        "plain text"};
	}
	line_split(text, text + strlen(text), &line);
	for (unsigned i = 0; i < (line.count == NEEDED ? NEEDED : FIELDS); i++) {
		what = i < line.count ? table[i].read(line.fields[i], out)
		                      : "it is missing. A key line is correomesh1 NAME KEY ADDRESS PORT";
		if (what != NULL)
			return (struct keyline_fault){table[i].name, what};
	}
	if (line.count > FIELDS)
		return (struct keyline_fault){whole,
		        "it has something after PORT. A key line is correomesh1 NAME KEY ADDRESS PORT"};
	return (struct keyline_fault){NULL, NULL};
}

void keyline_render(const struct keyline *line, char out[KEYLINE_BYTES_MAX])
{
	int length;

	INVARIANT(member_name_check(line->name, strnlen(line->name, sizeof line->name)) == RESULT_OK);
	length = snprintf(out, KEYLINE_BYTES_MAX, WORD " %s %s %s %u", line->name, key_text(line->key).text,
	        address_text(&line->address).text, line->port);
	if (line->tinc_key[0] != '\0')
		length += snprintf(out + length, KEYLINE_BYTES_MAX - (size_t)length, " %s %s",
		        line->tinc_address.length > 0 ? address_text(&line->tinc_address).text : "-",
		        line->tinc_key);
	INVARIANT(length > 0 && length < KEYLINE_BYTES_MAX);
}
