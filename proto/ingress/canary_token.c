/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/canary_token.h"

#include <sodium.h>

#include "proto/util/alloc.h"

enum {
	TIME_OFFSET = 4,
	MAC_OFFSET = 8,
	MAC_SIZE = CANARY_TOKEN_SIZE - MAC_OFFSET,
};

static void compute_mac(uint8_t mac[MAC_SIZE], const uint8_t secret[CANARY_SECRET_SIZE],
        const uint8_t relay[KEY_SIZE], const uint8_t token[CANARY_TOKEN_SIZE])
{
	uint8_t input[MAC_OFFSET + KEY_SIZE], hash[crypto_generichash_BYTES];

	memcpy(input, token, MAC_OFFSET);
	memcpy(input + MAC_OFFSET, relay, KEY_SIZE);
	crypto_generichash(hash, sizeof hash, input, sizeof input, secret, CANARY_SECRET_SIZE);
	memcpy(mac, hash, MAC_SIZE);
}

void canary_token_make(uint8_t token[CANARY_TOKEN_SIZE], const uint8_t secret[CANARY_SECRET_SIZE],
        const uint8_t relay[KEY_SIZE], int64_t now_s, struct rng *rng)
{
	rng_bytes(rng, token, TIME_OFFSET);
	for (unsigned i = TIME_OFFSET; i < MAC_OFFSET; i++)
		token[i] = (uint8_t)((uint64_t)now_s >> 8 * (MAC_OFFSET - 1 - i));
	compute_mac(token + MAC_OFFSET, secret, relay, token);
}

/* Returns the absolute difference between a token's timestamp and `now_s`; the clock may have gone back. */
static uint32_t distance_s(const uint8_t token[CANARY_TOKEN_SIZE], int64_t now_s)
{
	uint32_t made_s = 0, age_s;

	for (unsigned i = TIME_OFFSET; i < MAC_OFFSET; i++)
		made_s = made_s << 8 | token[i];
	age_s = (uint32_t)now_s - made_s;
	return age_s <= INT32_MAX ? age_s : made_s - (uint32_t)now_s;
}

/* Returns the entry for `relay` (NULL: any relay) whose timestamp is farthest from `now_s`. */
static struct canary_arrival *find_farthest(
        const struct ingress_status *status, const uint8_t *relay, int64_t now_s)
{
	struct canary_arrival *farthest = NULL;

	for (unsigned i = 0; i < status->canary_count; i++) {
		struct canary_arrival *entry = &status->canaries[i];

		if (relay != NULL && memcmp(entry->relay, relay, KEY_SIZE) != 0)
			continue;
		if (farthest == NULL || distance_s(entry->token, now_s) > distance_s(farthest->token, now_s))
			farthest = entry;
	}
	return farthest;
}

bool canary_token_record(struct ingress_status *status, const uint8_t secret[CANARY_SECRET_SIZE],
        const struct canary_arrival *arrival, int64_t now_s)
{
	struct canary_arrival *entry = NULL;
	uint8_t mac[MAC_SIZE];
	unsigned same_relay_count = 0;

	compute_mac(mac, secret, arrival->relay, arrival->token);
	if (sodium_memcmp(mac, arrival->token + MAC_OFFSET, MAC_SIZE) != 0)
		return false;
	for (unsigned i = 0; i < status->canary_count; i++) {
		if (memcmp(status->canaries[i].token, arrival->token, CANARY_TOKEN_SIZE) == 0)
			return false;
		same_relay_count += memcmp(status->canaries[i].relay, arrival->relay, KEY_SIZE) == 0;
	}
	if (same_relay_count >= CANARY_ARRIVALS_PER_RELAY)
		entry = find_farthest(status, arrival->relay, now_s);
	else if (status->canary_count >= CANARY_ARRIVALS_MAX)
		entry = find_farthest(status, NULL, now_s);
	if (entry == NULL)
		entry = array_add(&status->canaries, &status->canary_count, sizeof *entry);
	*entry = *arrival;
	return true;
}
