/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/common/keyline.h"

#include <stdio.h>
#include <string.h>

#include <sodium.h>

#include "cli/common/i18n.h"
#include "proto/util/assert.h"
#include "proto/util/reason.h"
#include "store/codec/lines.h"
#include "store/config/config_parse.h"

#define MAGIC_FAMILY "correomesh"
#define MAGIC MAGIC_FAMILY "1"

enum position { AT_MAGIC, AT_NAME, AT_KEY, AT_ADDRESS, AT_PORT, AT_POOL, AT_HOSTS, AT_VPN_KEY, POSITIONS };

/* Each parse_*() function stores one field in `out`. It returns NULL on success, or an error message. */

static const char *parse_magic(struct bytes field, struct keyline *out)
{
	size_t family_length = strlen(MAGIC_FAMILY);

	(void)out;
	if (field_is(field, MAGIC))
		return NULL;
	if (field.length >= family_length && memcmp(field.data, MAGIC_FAMILY, family_length) == 0)
		return _("unsupported key line version. Upgrade, or ask for a line from this version");
	return _("prefix not found. This is not a key line, or its beginning is missing");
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

static const char *parse_address(struct bytes field, struct keyline *out)
{
	if (address_parse((const char *)field.data, field.length, &out->address) != RESULT_OK ||
	        !address_is_usable_host(&out->address))
		return _("expected a host's IP address, such as 10.66.0.21 or fd42::1");
	return NULL;
}

static const char *parse_port(struct bytes field, struct keyline *out)
{
	uint64_t port;

	if (!field_number(field, UINT16_MAX, &port) || port == 0)
		return _("expected a number from 1 to 65535");
	out->port = (uint16_t)port;
	return NULL;
}

static const char *parse_pool(struct bytes field, struct keyline *out)
{
	if (field_is(field, "-"))
		return NULL;
	enum domain_error error = domain_diagnose((const char *)field.data, field.length);

	if (error != DOMAIN_VALID)
		return domain_error_text(error);
	out->pool = domain_name_of(field);
	return NULL;
}

static const char *parse_hosts(struct bytes field, struct keyline *out)
{
	const uint8_t *comma = memchr(field.data, ',', field.length);
	size_t length = comma != NULL ? (size_t)(comma - field.data) : field.length;

	if (field_is(field, "auto"))
		return NULL;
	if (config_add_vpn_host(&out->hosts, bytes_of(field.data, length)) &&
	        (comma == NULL ||
	                config_add_vpn_host(&out->hosts, bytes_of(comma + 1, field.length - length - 1))))
		return NULL;
	return _("expected a public address or a host name");
}

static const char *parse_vpn_key(struct bytes field, struct keyline *out)
{
	struct vpn_key *key = &out->vpn_key;

	if (sodium_base642bin(key->bytes, sizeof key->bytes, (const char *)field.data, field.length, NULL,
	            &key->length, NULL, sodium_base64_VARIANT_ORIGINAL) != 0 ||
	        vpn_kind_of_key(key->length) == VPN_UNMANAGED)
		return _("expected base64 (360 characters for tinc, 44 for WireGuard)");
	return NULL;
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
        [AT_POOL] = {"POOL", parse_pool},
        [AT_HOSTS] = {"HOSTS", parse_hosts},
        [AT_VPN_KEY] = {"VPN_KEY", parse_vpn_key},
};

/*
 * Returns true if `token` continues a key that was split by line wrapping. `seen` is the part of field
 * `position` that has been read so far.
 */
static bool continues_key(unsigned position, struct bytes seen, const char *token, size_t token_length)
{
	bool is_address = strcspn(token, ".:") < token_length;

	if (position == AT_KEY)
		return seen.length < KEY_TEXT_LENGTH && !is_address;
	/* A WireGuard key ends with base64 padding ("="). A tinc key is unpadded but has a fixed length. */
	return position == AT_VPN_KEY && seen.length < sizeof(struct vpn_key_text) - 1 &&
	       seen.data[seen.length - 1] != '=';
}

/*
 * Undoes line wrapping and ">" quoting, and leaves single spaces between fields. Drops what does not fit.
 * `splits` has a bit for each line break outside a key, lowest first: 1 if the break is inside a field.
 */
static void unwrap(const char *text, unsigned splits, char out[KEYLINE_BYTES_MAX])
{
	static const char separators[] = " \t\r\n>";
	size_t used = 0, field_start = 0;
	unsigned position = AT_MAGIC;

	for (size_t gap; text[gap = strspn(text, separators)] != '\0';) {
		bool follows_break = strcspn(text, "\r\n") < gap;
		struct bytes seen = bytes_of(out + field_start, used - field_start);

		text += gap;
		size_t length = strcspn(text, separators);
		bool is_joined = used == 0 || continues_key(position, seen, text, length);

		if (used + length + sizeof " " > KEYLINE_BYTES_MAX)
			break;
		if (!is_joined && follows_break) {
			is_joined = splits & 1;
			splits >>= 1;
		}
		if (!is_joined) {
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

static struct keyline_error parse_with_splits(const char *pasted, unsigned splits, struct keyline *out)
{
	char text[KEYLINE_BYTES_MAX];
	struct line line;

	*out = (struct keyline){0};
	unwrap(pasted, splits, text);
	if (!is_printable_ascii(text))
		return (struct keyline_error){
		        _("key line"), _("not printable ASCII. Copy it again as plain text")};
	line_split(text, text + strlen(text), &line);
	unsigned expected = line.count == AT_HOSTS ? AT_HOSTS : POSITIONS;

	for (unsigned i = 0; i < expected; i++) {
		const char *what =
		        i < line.count ? fields[i].parse(line.fields[i], out) : _("this field is missing");

		if (what != NULL)
			return (struct keyline_error){fields[i].name, what};
	}
	if (line.count > POSITIONS)
		return (struct keyline_error){_("key line"), _("unexpected text after the last field")};
	return (struct keyline_error){NULL, NULL};
}

/* Mail clients wrap between fields, but terminals wrap anywhere, so try both readings of each line break. */
struct keyline_error keyline_parse(const char *pasted, struct keyline *out)
{
	enum { BREAKS_MAX = 6 }; /* outside the keys; enough for a terminal with 30 columns */

	for (unsigned splits = 0; splits < 1U << BREAKS_MAX; splits++) {
		if (parse_with_splits(pasted, splits, out).what == NULL)
			return (struct keyline_error){NULL, NULL};
	}
	return parse_with_splits(pasted, 0, out);
}

struct vpn_key_text vpn_key_text(const struct vpn_key *key)
{
	struct vpn_key_text out;

	sodium_bin2base64(out.text, sizeof out.text, key->bytes, key->length, sodium_base64_VARIANT_ORIGINAL);
	return out;
}

void keyline_render(const struct keyline *line, char out[KEYLINE_BYTES_MAX])
{
	const struct vpn_hosts *hosts = &line->hosts;
	const char *no_host = hosts->has_none ? "-" : "auto";

	INVARIANT(member_name_check(line->name, strnlen(line->name, sizeof line->name)) == RESULT_OK);
	int length = snprintf(out, KEYLINE_BYTES_MAX, MAGIC " %s %s %s %u %s", line->name,
	        key_text(line->key).text, address_text(&line->address).text, line->port,
	        line->pool.text[0] != '\0' ? line->pool.text : "-");

	if (line->vpn_key.length > 0)
		length += snprintf(out + length, KEYLINE_BYTES_MAX - (size_t)length, " %s%s%s %s",
		        hosts->count > 0 ? hosts->list[0].text : no_host, hosts->count > 1 ? "," : "",
		        hosts->list[1].text, vpn_key_text(&line->vpn_key).text);
	INVARIANT(length > 0 && length < KEYLINE_BYTES_MAX);
}
