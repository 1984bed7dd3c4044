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

	if (left->member->distance != right->member->distance)
		return left->member->distance < right->member->distance ? -1 : 1;
	return memcmp(left->lot, right->lot, HASH_SIZE);
}

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, KEY16_SIZE);
}

static bool offers(const struct context *ctx, const struct member *member)
{
	/* Nobody is absent before this node has looked for two days. */
	bool is_absent = ctx->now.mono_ms - max_ms(member->heard_ms, ctx->started_ms) > ABSENT_MS;

	return member->is_member && member->distance <= 2 && member->distance > 0 &&
	       member->card.key != NULL && member->card.relays && !is_absent && member->public[0].length != 0;
}

/* A week begins for each node at another time. */
static void draw(const struct context *ctx, const struct member *member, struct offer *offer)
{
	crypto_generichash_state state;
	uint8_t week = (uint8_t)((ctx->now.wall_ms + ctx->key[0] * (WEEK_MS / 256)) / WEEK_MS);

	offer->member = member;
	crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
	crypto_generichash_update(&state, ctx->secret, 32);
	crypto_generichash_update(&state, &week, sizeof week);
	crypto_generichash_update(&state, member->key, KEY_SIZE);
	crypto_generichash_final(&state, offer->lot, HASH_SIZE);
}

/* Of those whom one friend has brought only as many as the others have brought by now. */
static unsigned brought_by(const struct offer *const *taken, unsigned count, const uint8_t sponsor[KEY_SIZE])
{
	unsigned subtree_size = 0;

	for (unsigned i = 0; i < count; i++)
		subtree_size += taken[i]->member->distance > 1 &&
		                memcmp(taken[i]->member->sponsor, sponsor, KEY_SIZE) == 0;
	return subtree_size;
}

unsigned relays_select(const struct members *members, const struct context *ctx, bool has_own,
        uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE])
{
	struct offer *offered = allocate(members->count + 1, sizeof *offered);
	const struct offer *taken[CARD_SELECTED_MAX];
	unsigned offer_count = 0, count = 0, room = CARD_SELECTED_MAX - has_own;

	for (unsigned i = 0; i < members->count; i++) {
		if (offers(ctx, members->list[i]))
			draw(ctx, members->list[i], &offered[offer_count++]);
	}
	qsort(offered, offer_count, sizeof *offered, compare);
	for (unsigned turn = 0; turn < ENOUGH; turn++) {
		for (unsigned i = 0; i < offer_count && count < room; i++) {
			const struct member *member = offered[i].member;

			if (offered[i].is_taken ||
			        (member->distance == 1
			                        ? turn > 0
			                        : count + has_own >= ENOUGH ||
			                                  brought_by(taken, count, member->sponsor) != turn))
				continue;
			offered[i].is_taken = true;
			taken[count++] = &offered[i];
		}
	}
	for (unsigned i = 0; i < count; i++)
		memcpy(selected[i], taken[i]->member->key, KEY16_SIZE);
	free(offered);
	if (has_own)
		memcpy(selected[count++], ctx->key, KEY16_SIZE);
	qsort(selected, count, KEY16_SIZE, compare_keys);
	return count;
}
