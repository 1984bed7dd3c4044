/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/grace_period.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"
#include "proto/wire/schema.h"

struct stored_tenure {
	uint8_t key[KEY_SIZE];
	uint64_t admitted_s, lost_s;
	struct address reached4, reached6;
};

static const struct field tenure_fields[] = {
        FIELD(FIELD_COPY, struct stored_tenure, key, 0),
        FIELD(FIELD_UINT, struct stored_tenure, admitted_s, INT64_MAX),
        FIELD(FIELD_UINT, struct stored_tenure, lost_s, INT64_MAX),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct stored_tenure, reached4, 0, .is_appended = true),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct stored_tenure, reached6, 0, .is_appended = true),
};
static const struct schema tenure_schema = {SCHEMA(struct stored_tenure, tenure_fields)};

void grace_period_restore(struct members *members, struct bytes value)
{
	struct stored_tenure stored = {.lost_s = 0};
	struct member *member;
	struct reader reader;

	reader_init(&reader, value);
	if (!schema_read(&reader, &tenure_schema, &stored) || reader_end(&reader) != RESULT_OK)
		return;
	member = members_get_or_add(members, stored.key);
	member->admitted_s = (int64_t)stored.admitted_s;
	member->lost_s = (int64_t)stored.lost_s;
	member->reached_at[FAMILY_IPV4] = stored.reached4;
	member->reached_at[FAMILY_IPV6] = stored.reached6;
}

static void persist_tenure(struct context *ctx, const struct member *member)
{
	struct stored_tenure stored = {.admitted_s = (uint64_t)member->admitted_s,
	        .lost_s = (uint64_t)member->lost_s,
	        .reached4 = member->reached_at[FAMILY_IPV4],
	        .reached6 = member->reached_at[FAMILY_IPV6]};
	char name[sizeof PERSIST_TENURE + KEY_TEXT_LENGTH];
	struct buffer value = {.max = SIZE_MAX};

	memcpy(stored.key, member->key, KEY_SIZE);
	if (member->admitted_s != 0)
		schema_write(&value, &tenure_schema, &stored);
	snprintf(name, sizeof name, PERSIST_TENURE "%s", key_text(member->key).text);
	context_persist(ctx, name, buffer_bytes(&value));
	buffer_fini(&value);
}

/* Sets and persists when `member` gained and lost admission. Zeroes delete the record. */
static void set_tenure(struct context *ctx, struct member *member, int64_t admitted_s, int64_t lost_s)
{
	if (member->admitted_s == admitted_s && member->lost_s == lost_s)
		return;
	member->admitted_s = admitted_s;
	member->lost_s = lost_s;
	persist_tenure(ctx, member);
}

void grace_period_note_reached(
        struct context *ctx, struct member *member, enum family family, const struct address *address)
{
	if (address_compare(&member->reached_at[family], address) == 0)
		return;
	member->reached_at[family] = *address;
	if (member->admitted_s != 0)
		persist_tenure(ctx, member);
}

struct address grace_period_probed_address(const struct member *member, enum family family)
{
	if (member->in_grace_period &&
	        address_compare(&member->reached_at[family], &member->public[family]) != 0)
		return (struct address){.length = 0};
	return member->public[family];
}

static void update_tenure(struct context *ctx, struct member *member)
{
	int64_t now_s = max_ms(ctx->now.wall_ms / 1000, 1);
	/* Clamp timestamps that are in the future because the clock was set back. */
	int64_t lost_s = member->lost_s != 0 ? min_ms(member->lost_s, now_s) : now_s;
	bool may_have_name = ctx->settings->publish && member_has_card(member) && !member_is_self(member) &&
	                     settings_blocked(ctx->settings, member->key) == NULL;

	if (may_have_name && member->is_member)
		set_tenure(ctx, member, member->admitted_s != 0 ? member->admitted_s : now_s, 0);
	else if (may_have_name && member->admitted_s != 0 && now_s - lost_s < GRACE_PERIOD_S)
		set_tenure(ctx, member, member->admitted_s, lost_s);
	else
		set_tenure(ctx, member, 0, 0);
}

/* Sorts members by how long they were admitted, longest first. */
static int compare_tenures(const void *a, const void *b)
{
	const struct member *left = *(struct member *const *)a;
	const struct member *right = *(struct member *const *)b;
	int64_t left_s = left->lost_s - left->admitted_s, right_s = right->lost_s - right->admitted_s;

	if (left_s != right_s)
		return left_s > right_s ? -1 : 1;
	return by_key(left->key, right->key);
}

void grace_period_apply(struct members *members, struct context *ctx)
{
	struct member **lost = allocate(members->count, sizeof(struct member *));
	unsigned count = 0;

	for (unsigned i = 0; i < members->count; i++) {
		update_tenure(ctx, members->list[i]);
		if (members->list[i]->lost_s != 0)
			lost[count++] = members->list[i];
	}
	qsort(lost, count, sizeof(struct member *), compare_tenures);
	while (count > GRACE_MEMBERS_MAX)
		set_tenure(ctx, lost[--count], 0, 0);
	for (unsigned i = 0; i < count; i++) {
		lost[i]->in_grace_period = true;
		lost[i]->share = members->self->share / count; /* together they get a share equal to ours */
		members_rank(members, lost[i]);
	}
	free(lost);
}
