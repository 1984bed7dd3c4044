/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/relay_selection.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"

#define WEEK_MS INT64_C(604800000)
enum { ENOUGH = 3, ABSENT_MS = 2 * 86400000 };

struct offer {
	const struct member *member;
	bool is_taken;
	uint8_t lot[HASH_SIZE];
};

static int compare(const void *a, const void *b)
{
	const struct offer *left = a, *right = b;

	if (left->member->steps != right->member->steps)
		return left->member->steps < right->member->steps ? -1 : 1;
	return memcmp(left->lot, right->lot, HASH_SIZE);
}

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, KEY16_SIZE);
}

static bool offers(const struct node *node, const struct member *member)
{
	/* Nobody is absent before this node has looked for two days. */
	bool is_absent = node->now.mono_ms - later(member->heard_ms, node->started_ms) > ABSENT_MS;

	return member->counts && member->steps <= 2 && member->steps > 0 && member->card.key != NULL &&
	       member->card.relays && !is_absent && member->public[0].length != 0;
}

/* A week begins for each node at another time. */
static void draw(const struct node *node, const struct member *member, struct offer *offer)
{
	crypto_generichash_state state;
	uint8_t week = (uint8_t)((node->now.wall_ms + node->key[0] * (WEEK_MS / 256)) / WEEK_MS);

	offer->member = member;
	crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
	crypto_generichash_update(&state, node->secret, 32);
	crypto_generichash_update(&state, &week, sizeof week);
	crypto_generichash_update(&state, member->key, KEY_SIZE);
	crypto_generichash_final(&state, offer->lot, HASH_SIZE);
}

/* Of those whom one friend has brought only as many as the others have brought by now. */
static unsigned brought_by(const struct offer *const *taken, unsigned count, const uint8_t by[KEY_SIZE])
{
	unsigned brought = 0;

	for (unsigned i = 0; i < count; i++)
		brought += taken[i]->member->steps > 1 && memcmp(taken[i]->member->by, by, KEY_SIZE) == 0;
	return brought;
}

unsigned relays_choose(const struct members *members, const struct node *node, bool has_own,
        uint8_t chosen[CARD_CHOSEN_MAX][KEY16_SIZE])
{
	struct offer *offered = allocate(members->count + 1, sizeof *offered);
	const struct offer *taken[CARD_CHOSEN_MAX];
	unsigned offer_count = 0, count = 0, room = CARD_CHOSEN_MAX - has_own;

	for (unsigned i = 0; i < members->count; i++) {
		if (offers(node, members->list[i]))
			draw(node, members->list[i], &offered[offer_count++]);
	}
	qsort(offered, offer_count, sizeof *offered, compare);
	for (unsigned turn = 0; turn < ENOUGH; turn++) {
		for (unsigned i = 0; i < offer_count && count < room; i++) {
			const struct member *member = offered[i].member;

			if (offered[i].is_taken || (member->steps == 1 ? turn > 0
			                       : count + has_own >= ENOUGH || brought_by(taken, count, member->by) != turn))
				continue;
			offered[i].is_taken = true;
			taken[count++] = &offered[i];
		}
	}
	for (unsigned i = 0; i < count; i++)
		memcpy(chosen[i], taken[i]->member->key, KEY16_SIZE);
	free(offered);
	if (has_own)
		memcpy(chosen[count++], node->key, KEY16_SIZE);
	qsort(chosen, count, KEY16_SIZE, compare_keys);
	return count;
}
