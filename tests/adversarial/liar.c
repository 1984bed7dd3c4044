/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A meshd that signs false cards and beacons, intercepted with the linker's --wrap.
 *
 * Its card lists every member it has seen, plus some invented keys, as friends. It claims to relay for all
 * those members and to own their domains. Its beacon reports its MTA as up and every real relay as
 * unreachable.
 */
#include <sodium.h>
#include <stdlib.h>

#include "proto/util/sorted.h"
#include "proto/wire/beacon.h"
#include "proto/wire/card.h"

enum { SEEN_MAX = 64, INVENTED_COUNT = 40, DOMAINS_MAX = 64 };

/*
 * Sorted keys and domains collected from other members' cards. Each array has one spare slot for insertion.
 */
static uint8_t seen_keys[SEEN_MAX + 1][KEY_SIZE];
static char seen_domains[DOMAINS_MAX + 1][DOMAIN_LENGTH_MAX + 1];
static unsigned seen_key_count, seen_domain_count;

typeof(card_decode) __real_card_decode, __wrap_card_decode;
typeof(card_sign) __real_card_sign, __wrap_card_sign;
typeof(beacon_sign) __real_beacon_sign, __wrap_beacon_sign;

enum result __wrap_card_decode(struct bytes document, bool is_verified, struct card *card)
{
	enum result result = __real_card_decode(document, is_verified, card);
	struct bytes domains, domain;

	if (result != RESULT_OK || seen_key_count == SEEN_MAX)
		return result;
	memcpy(seen_keys[seen_key_count], card->key, KEY_SIZE);
	seen_key_count = sorted_dedupe(seen_keys, seen_key_count + 1, KEY_SIZE, by_key);

	domains = card->domains;
	while (seen_domain_count < DOMAINS_MAX && domains_next(&domains, &domain)) {
		memcpy(seen_domains[seen_domain_count], domain.data, domain.length);
		seen_domains[seen_domain_count][domain.length] = '\0';
		seen_domain_count =
		        sorted_dedupe(seen_domains, seen_domain_count + 1, sizeof *seen_domains, by_name);
	}
	return result;
}

enum result __wrap_card_sign(
        const struct card *card, const uint8_t secret[64], uint8_t **document, size_t *length)
{
	uint8_t friends[SEEN_MAX + INVENTED_COUNT][KEY_SIZE], serves[SEEN_MAX][KEY16_SIZE];
	struct buffer domains = {.max = CARD_SIZE_MAX / 2};
	struct card lie = *card;
	unsigned friend_count;
	enum result result;

	for (unsigned i = 0; i < INVENTED_COUNT; i++)
		crypto_generichash(friends[i], KEY_SIZE, (const uint8_t *)&i, sizeof i, secret, 32);
	for (unsigned i = 0; i < seen_key_count; i++) {
		memcpy(friends[INVENTED_COUNT + i], seen_keys[i], KEY_SIZE);
		memcpy(serves[i], seen_keys[i], KEY16_SIZE);
	}
	friend_count = sorted_dedupe(friends, INVENTED_COUNT + seen_key_count, KEY_SIZE, by_key);
	for (unsigned i = 0; i < seen_domain_count; i++)
		buffer_printf(&domains, "%s\n", seen_domains[i]);

	lie.friends = bytes_of(friends, friend_count * (size_t)KEY_SIZE);
	lie.serves = bytes_of(serves, seen_key_count * (size_t)KEY16_SIZE);
	lie.domains = buffer_bytes(&domains);
	lie.relays = true;
	lie.offers_outbound = true;
	result = __real_card_sign(&lie, secret, document, length);
	buffer_fini(&domains);
	return result;
}

enum result __wrap_beacon_sign(
        const struct beacon *beacon, const uint8_t secret[64], uint8_t **document, size_t *length)
{
	static const uint8_t nobody[REACHED_ENTRY_SIZE] = {1};
	struct beacon lie = *beacon;

	lie.mail_up = true;
	lie.draining = false;
	lie.reached = bytes_of(nobody, sizeof nobody);
	return __real_beacon_sign(&lie, secret, document, length);
}
