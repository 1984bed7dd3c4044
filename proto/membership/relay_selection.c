/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/relay_selection.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/wire/schema.h"

#define SAMPLE_PERIOD_MS (INT64_C(7) * 24 * 3600 * 1000)
#define DOWNTIME_UNIT_MS (INT64_C(3600) * 1000)

enum { DOWNTIME_MAX_H = 48 };

struct stored_downtime {
	uint8_t key[KEY_SIZE];
	unsigned hours;
};

static const struct field downtime_fields[] = {
        FIELD(FIELD_COPY, struct stored_downtime, key, 0),
        FIELD(FIELD_UINT, struct stored_downtime, hours, DOWNTIME_MAX_H),
};
static const struct schema downtime_schema = {SCHEMA(struct stored_downtime, downtime_fields)};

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

static bool is_allowed_offer(const struct context *ctx, const struct member *member)
{
	const struct friend *friend = settings_friend(ctx->settings, member->key);

	return friend != NULL && friend->is_allowed && relay_is_offered(ctx, member);
}

/* Returns how many full hours `member` has been silent while meshd was running, up to DOWNTIME_MAX_H. */
static unsigned downtime_h(const struct context *ctx, const struct member *member)
{
	int64_t since_ms = member->last_seen_ms > ctx->started_ms
	                           ? member->last_seen_ms
	                           : ctx->started_ms - member->earlier_downtime_ms;

	return (unsigned)min_ms((ctx->now.mono_ms - since_ms) / DOWNTIME_UNIT_MS, DOWNTIME_MAX_H);
}

bool relay_is_long_offline(const struct context *ctx, const struct member *member)
{
	return downtime_h(ctx, member) == DOWNTIME_MAX_H && is_allowed_offer(ctx, member);
}

unsigned relays_count_long_offline(const struct members *members, const struct context *ctx)
{
	unsigned count = 0;

	for (unsigned i = 0; i < ctx->settings->friend_count; i++) {
		const struct member *friend = members_find(members, ctx->settings->friends[i].key);

		count += friend != NULL && relay_is_long_offline(ctx, friend);
	}
	return count;
}

void relays_persist_downtimes(struct members *members, struct context *ctx)
{
	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];
		struct stored_downtime stored = {
		        .hours = relay_is_offered(ctx, member) ? downtime_h(ctx, member) : 0};
		struct buffer record = {.max = SIZE_MAX};

		if (stored.hours == member->stored_downtime_h)
			continue;
		member->stored_downtime_h = stored.hours;
		memcpy(stored.key, member->key, KEY_SIZE);
		if (stored.hours != 0)
			schema_write(&record, &downtime_schema, &stored);
		member_persist_downtime(ctx, member, buffer_bytes(&record));
		buffer_fini(&record);
	}
}

void relays_restore_downtime(struct members *members, struct bytes record)
{
	struct stored_downtime stored = {.hours = 0};
	struct member *member;
	struct reader reader;

	reader_init(&reader, record);
	if (!schema_read(&reader, &downtime_schema, &stored) || reader_end(&reader) != RESULT_OK)
		return;
	member = members_get_or_add(members, stored.key);
	member->stored_downtime_h = stored.hours;
	member->earlier_downtime_ms = stored.hours * DOWNTIME_UNIT_MS;
}

static bool is_eligible(const struct context *ctx, const struct member *member)
{
	return is_allowed_offer(ctx, member) && !relay_is_long_offline(ctx, member);
}

static void compute_rank(const struct context *ctx, const struct member *member, uint8_t rank[HASH_SIZE])
{
	/* Offset the week by our key, so that members do not all change relays at the same moment. */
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
