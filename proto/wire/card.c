/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/card.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/assert.h"
#include "proto/wire/signed_doc.h"

static const char card_kind[] = "correomesh card", beacon_kind[] = "correomesh beacon";

/* --- lists -----------------------------------------------------------------------------------------------
 */

static bool is_list(struct bytes list, size_t entry)
{
	bool good = list.length % entry == 0;

	for (size_t at = entry; good && at < list.length; at += entry)
		good = memcmp(list.data + at - entry, list.data + at, entry) < 0;
	return good;
}

bool sorted_set_contains(struct bytes list, size_t entry, const void *wanted, size_t size)
{
	size_t from = 0, to = list.length / entry;

	while (from < to) {
		size_t middle = (from + to) / 2;
		int order = memcmp(list.data + middle * entry, wanted, size);

		if (order == 0)
			return true;
		from = order < 0 ? middle + 1 : from;
		to = order < 0 ? to : middle;
	}
	return false;
}

bool domains_next(struct bytes *domains, struct bytes *name)
{
	const uint8_t *end = domains->length > 0 ? memchr(domains->data, '\n', domains->length) : NULL;

	if (end == NULL)
		return false;
	*name = bytes_of(domains->data, (size_t)(end - domains->data));
	*domains = bytes_of(end + 1, domains->length - name->length - 1);
	return true;
}

struct domain_name domain_name_of(struct bytes name)
{
	struct domain_name copy;

	INVARIANT(name.length <= DOMAIN_LENGTH_MAX);
	memset(&copy, 0, sizeof copy);
	memcpy(copy.text, name.data, name.length);
	return copy;
}

bool domains_next_name(struct bytes *domains, struct domain_name *name)
{
	struct bytes view;

	if (!domains_next(domains, &view))
		return false;
	*name = domain_name_of(view);
	return true;
}

/* Each is a domain's name, in order, with a line end behind it. */
static bool is_domains(struct bytes domains)
{
	struct bytes name, last = bytes_of(NULL, 0);

	while (domains_next(&domains, &name)) {
		if (domain_check((const char *)name.data, name.length) != RESULT_OK ||
		        (last.data != NULL && bytes_compare(last, name) >= 0))
			return false;
		last = name;
	}
	return domains.length == 0;
}

bool domains_contain(struct bytes domains, const char *name)
{
	const char *at = (const char *)domains.data;
	size_t from = 0, to = domains.length;
	struct bytes wanted = text_bytes(name);

	/* Always a whole number of lines. */
	while (from < to) {
		size_t begin = (from + to) / 2, end;
		int order;

		while (begin > from && at[begin - 1] != '\n')
			begin--;
		end = (size_t)((const char *)memchr(at + begin, '\n', to - begin) - at);
		order = bytes_compare(bytes_of(at + begin, end - begin), wanted);
		if (order == 0)
			return true;
		from = order < 0 ? end + 1 : from;
		to = order < 0 ? to : begin;
	}
	return false;
}

/* --- documents -------------------------------------------------------------------------------------------
 */

#define C(form, member, most) VALUE(form, struct card, member, most)
static const struct value card_values[] = {
        C(FIELD_FIXED, key, KEY_SIZE),
        C(FIELD_UINT, seq, INT64_MAX),
        C(FIELD_STRING, name, 0),
        C(FIELD_ADDRESS, vpn.address, 0),
        C(FIELD_UINT, vpn.port, UINT16_MAX),
        C(FIELD_OPTIONAL_ADDRESS, public4, 0),
        C(FIELD_OPTIONAL_ADDRESS, public6, 0),
        C(FIELD_FLAG, relays, 0),
        C(FIELD_FLAG, offers_outbound, 0),
        C(FIELD_STRING, banner, 0),
        C(FIELD_BIN, friends, CARD_FRIENDS_MAX *KEY_SIZE),
        C(FIELD_BIN, selected, CARD_SELECTED_MAX *KEY16_SIZE),
        C(FIELD_BIN, serves, CARD_SERVES_MAX *KEY16_SIZE),
        C(FIELD_STR, domains, CARD_SIZE_MAX),
        C(FIELD_UINT, home.port, UINT16_MAX),
        ARRAY_FIELD(struct card, home.pins, home.pin_count, PINS_MAX, &schema_bytes),
        C(FIELD_BIN, tinc_key, TINC_KEY_SIZE),
};

static bool is_place(const struct address *address, unsigned length)
{
	return address->length == 0 || (address->length == length && address_is_usable_host(address));
}

static enum result check_card(const void *record)
{
	const struct card *card = record;
	bool good =
	        member_name_check(card->name, strlen(card->name)) == RESULT_OK &&
	        address_is_usable_host(&card->vpn.address) && card->vpn.port > 0 &&
	        is_place(&card->public4, ADDRESS_V4_BYTES) && is_place(&card->public6, ADDRESS_V6_BYTES) &&
	        (card->banner[0] == '\0' || domain_check(card->banner, strlen(card->banner)) == RESULT_OK) &&
	        is_list(card->friends, KEY_SIZE) && is_list(card->selected, KEY16_SIZE) &&
	        is_list(card->serves, KEY16_SIZE) && is_domains(card->domains) &&
	        (card->tinc_key.length == 0 || card->tinc_key.length == TINC_KEY_SIZE);

	return good ? RESULT_OK : RESULT_MALFORMED;
}

const struct record card_schema = {RECORD(struct card, card_values), .is_map = true, .check = check_card};

#define B(form, member, most) VALUE(form, struct beacon, member, most)
static const struct value beacon_values[] = {
        B(FIELD_FIXED, key, KEY_SIZE),
        B(FIELD_UINT, seq, INT64_MAX),
        B(FIELD_FLAG, mail_up, 0),
        B(FIELD_FLAG, draining, 0),
        B(FIELD_BIN, unreachable, CARD_SERVES_MAX *KEY16_SIZE),
        B(FIELD_BIN, attested, BEACON_BYTES_MAX),
};

static enum result check_beacon(const void *record)
{
	const struct beacon *beacon = record;

	return is_list(beacon->unreachable, KEY16_SIZE) && is_list(beacon->attested, ATTESTATION_SIZE)
	               ? RESULT_OK
	               : RESULT_MALFORMED;
}

const struct record beacon_schema = {
        RECORD(struct beacon, beacon_values), .is_map = true, .check = check_beacon};

enum result card_decode(struct bytes document, bool checked, struct card *out)
{
	*out = (struct card){.seq = 0};
	return document.length > CARD_SIZE_MAX
	               ? RESULT_TOO_LARGE
	               : signed_doc_decode(card_kind, &card_schema, document, checked, out);
}

enum result card_sign(const struct card *card, const uint8_t secret[64], uint8_t **document, size_t *length)
{
	return signed_doc_sign(card_kind, &card_schema, card, CARD_SIZE_MAX, secret, document, length);
}

enum result beacon_decode(struct bytes document, bool checked, struct beacon *out)
{
	*out = (struct beacon){.seq = 0};
	return document.length > BEACON_BYTES_MAX
	               ? RESULT_TOO_LARGE
	               : signed_doc_decode(beacon_kind, &beacon_schema, document, checked, out);
}

enum result beacon_sign(
        const struct beacon *beacon, const uint8_t secret[64], uint8_t **document, size_t *length)
{
	return signed_doc_sign(
	        beacon_kind, &beacon_schema, beacon, BEACON_BYTES_MAX, secret, document, length);
}

bool beacon_differs(const struct beacon *last, const struct beacon *now)
{
	return last->key == NULL || last->mail_up != now->mail_up || last->draining != now->draining ||
	       !bytes_equal(last->unreachable, now->unreachable) ||
	       !bytes_equal(last->attested, now->attested);
}

void attestation_entry(
        const uint8_t key[KEY16_SIZE], const struct address *address, uint8_t out[ATTESTATION_SIZE])
{
	uint8_t hash[HASH_SIZE];

	document_hash(bytes_of(address->bytes, address->length), hash);
	memcpy(out, key, KEY16_SIZE);
	memcpy(out + KEY16_SIZE, hash, ATTESTATION_SIZE - KEY16_SIZE);
}

/* --- homes as text ---------------------------------------------------------------------------------------
 */

bool home_has_pin(const struct home *home, const uint8_t pin[PIN_SIZE])
{
	for (unsigned i = 0; i < home->pin_count; i++) {
		if (memcmp(home->pins[i], pin, PIN_SIZE) == 0)
			return true;
	}
	return false;
}

bool pin_parse(struct bytes hex, uint8_t key[PIN_SIZE])
{
	return hex.length == 2 * PIN_SIZE &&
	       sodium_hex2bin(key, PIN_SIZE, (const char *)hex.data, hex.length, NULL, NULL, NULL) == 0;
}

bool next_hop_parse(const struct line *line, unsigned field, struct next_hop *next_hop)
{
	struct home *home = &next_hop->home;
	struct bytes keys, part;
	uint64_t port;

	*next_hop = (struct next_hop){.home.port = 0};
	if (line->count < field + 2 || !field_number(line->fields[field + 1], UINT16_MAX, &port))
		return false;
	if (port > 0 && address_parse((const char *)line->fields[field].data, line->fields[field].length,
	                        &next_hop->address) != RESULT_OK)
		return false;
	home->port = (uint16_t)port;
	keys = line->count > field + 2 ? line->fields[field + 2] : bytes_of(NULL, 0);
	while (home->pin_count < PINS_MAX && field_part(&keys, &part) &&
	        pin_parse(part, home->pins[home->pin_count]))
		home->pin_count++;
	return true;
}
