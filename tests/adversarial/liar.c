/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A friend who lies: meshd itself, linked so that what it signs passes here first. It says that everybody is
 * its friend, that it relays for all, that all domains are its own, and that it has met nobody; it invents
 * members, and calls itself a publisher.
 */
#include <sodium.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"
#include "proto/wire/card.h"

enum { SEEN_MAX = 64, INVENTED = 40 };

static uint8_t friends[SEEN_MAX + INVENTED][KEY_SIZE], serves[SEEN_MAX][KEY16_SIZE];
static unsigned seen_count;
static struct domain_name {
	char text[DOMAIN_LENGTH_MAX + 1];
} * domains;
static unsigned domain_count;

enum result __real_card_decode(struct bytes document, bool checked, struct card *out);
enum result __wrap_card_decode(struct bytes document, bool checked, struct card *out);
enum result __real_card_sign(
        const struct card *card, const uint8_t secret[64], uint8_t **document, size_t *length);
enum result __wrap_card_sign(
        const struct card *card, const uint8_t secret[64], uint8_t **document, size_t *length);
enum result __real_beacon_sign(
        const struct beacon *beacon, const uint8_t secret[64], uint8_t **document, size_t *length);
enum result __wrap_beacon_sign(
        const struct beacon *beacon, const uint8_t secret[64], uint8_t **document, size_t *length);

static int by_key16(const void *a, const void *b)
{
	return memcmp(a, b, KEY16_SIZE);
}

/* All whom he hears of, and their domains. */
enum result __wrap_card_decode(struct bytes document, bool checked, struct card *out)
{
	enum result result = __real_card_decode(document, checked, out);
	struct bytes left = out->domains, name;
	bool is_new = result == RESULT_OK && seen_count < SEEN_MAX;

	for (unsigned i = 0; i < seen_count && is_new; i++)
		is_new = memcmp(serves[i], out->key, KEY16_SIZE) != 0;
	if (is_new) {
		memcpy(serves[seen_count], out->key, KEY16_SIZE);
		memcpy(friends[INVENTED + seen_count++], out->key, KEY_SIZE);
		qsort(serves, seen_count, KEY16_SIZE, by_key16);
	}
	while (result == RESULT_OK && domains_next(&left, &name)) {
		struct domain_name *domain = array_add(&domains, &domain_count, sizeof *domain);

		memcpy(domain->text, name.data, name.length);
		domain_count = sorted_dedupe(domains, domain_count, sizeof *domain, by_name);
	}
	return result;
}

enum result __wrap_card_sign(
        const struct card *card, const uint8_t secret[64], uint8_t **document, size_t *length)
{
	struct card lie = *card;
	struct writer names = {.max = CARD_SIZE_MAX / 2};
	uint8_t list[SEEN_MAX + INVENTED][KEY_SIZE];
	unsigned count = INVENTED + seen_count;
	enum result result;

	for (unsigned i = 0; i < INVENTED; i++)
		crypto_generichash(friends[i], KEY_SIZE, (const uint8_t *)&i, sizeof i, secret, 32);
	memcpy(list, friends, sizeof list);
	count = sorted_dedupe(list, count, KEY_SIZE, by_key);
	for (unsigned i = 0; i < domain_count; i++)
		writer_format(&names, "%s\n", domains[i].text);
	lie.friends = bytes_of(list, count * KEY_SIZE);
	lie.serves = bytes_of(serves, seen_count * KEY16_SIZE);
	lie.domains = writer_bytes(&names);
	lie.relays = lie.offers_outbound = true;
	result = __real_card_sign(&lie, secret, document, length);
	writer_fini(&names);
	return result;
}

enum result __wrap_beacon_sign(
        const struct beacon *beacon, const uint8_t secret[64], uint8_t **document, size_t *length)
{
	static const uint8_t nobody[ATTESTATION_SIZE] = {1};
	struct beacon lie = *beacon;

	lie.mail_up = true;
	lie.draining = false;
	lie.unreachable = bytes_of(NULL, 0);
	lie.attested = bytes_of(nobody, sizeof nobody);
	return __real_beacon_sign(&lie, secret, document, length);
}
