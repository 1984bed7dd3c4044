/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/relay_selection.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"

#define SAMPLE_PERIOD_MS (INT64_C(7) * 24 * 3600 * 1000)
#define ABSENCE_MAX_MS (INT64_C(2) * 24 * 3600 * 1000)

struct eligible_relay {
	uint8_t rank[HASH_SIZE]; /* pseudo-random, changes weekly; the lowest ranks are selected */
	const struct member *member;
};

static int compare_ranks(const void *a, const void *b)
{
	const struct eligible_relay *left = a;
	const struct eligible_relay *right = b;

	return memcmp(left->rank, right->rank, HASH_SIZE);
}

static int compare_key16s(const void *a, const void *b)
{
	return memcmp(a, b, KEY16_SIZE);
}

bool relay_is_offered(const struct context *ctx, const struct member *member)
{
	return member_is_mutual(member, ctx->key) && member->card.relays &&
	       member->public[FAMILY_IPV4].length != 0;
}

static bool is_eligible(const struct context *ctx, const struct member *member)
{
	const struct friend *friend = settings_friend(ctx->settings, member->key);
	/* Absence is counted from our own start at the earliest. */
	int64_t absent_ms = ctx->now.mono_ms - max_ms(member->heard_ms, ctx->started_ms);

	return friend != NULL && friend->is_allowed && relay_is_offered(ctx, member) &&
	       absent_ms <= ABSENCE_MAX_MS;
}

static void compute_rank(const struct context *ctx, const struct member *member, uint8_t rank[HASH_SIZE])
{
	/*
	 * Our key shifts the start of the week, so that members do not all change relays at the same moment.
	 */
	int64_t shift_ms = ctx->key[0] * (SAMPLE_PERIOD_MS / 256);
	uint8_t week = (uint8_t)((ctx->now.wall_ms + shift_ms) / SAMPLE_PERIOD_MS);
	crypto_generichash_state state;

	crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
	crypto_generichash_update(&state, ctx->secret, crypto_sign_SEEDBYTES);
	crypto_generichash_update(&state, &week, sizeof week);
	crypto_generichash_update(&state, member->key, KEY_SIZE);
	crypto_generichash_final(&state, rank, HASH_SIZE);
}

unsigned relays_select(const struct members *members, const struct context *ctx, bool include_self,
        uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE])
{
	struct eligible_relay *eligible = allocate(members->count, sizeof *eligible);
	unsigned eligible_count = 0;
	unsigned count = 0;

	for (unsigned i = 0; i < members->count; i++) {
		if (!is_eligible(ctx, members->list[i]))
			continue;
		eligible[eligible_count].member = members->list[i];
		compute_rank(ctx, members->list[i], eligible[eligible_count].rank);
		eligible_count++;
	}
	qsort(eligible, eligible_count, sizeof *eligible, compare_ranks);

	if (include_self)
		memcpy(selected[count++], ctx->key, KEY16_SIZE);
	for (unsigned i = 0; i < eligible_count && count < CARD_SELECTED_MAX; i++)
		memcpy(selected[count++], eligible[i].member->key, KEY16_SIZE);
	free(eligible);
	qsort(selected, count, KEY16_SIZE, compare_key16s);
	return count;
}
