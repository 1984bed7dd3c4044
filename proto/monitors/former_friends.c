/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/former_friends.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

struct record {
	uint8_t key[KEY_SIZE];
};

static const struct field record_fields[] = {FIELD(FIELD_COPY, struct record, key, 0)};
static const struct schema record_schema = {SCHEMA(struct record, record_fields)};

void former_friends_fini(struct former_friends *former)
{
	free(former->keys);
	*former = (struct former_friends){.count = 0};
}

void former_friends_restore(struct former_friends *former, struct bytes value)
{
	struct record record;

	if (persist_decode(value, &record_schema, &record))
		sorted_get_or_insert(&former->keys, &former->count, KEY_SIZE, record.key);
}

bool former_friends_has(const struct former_friends *former, const uint8_t key[KEY_SIZE])
{
	return sorted_find(former->keys, former->count, KEY_SIZE, key, by_key) != NULL;
}

/*
 * Records friends that are in our card but no longer in the settings. The card is persisted, so this also
 * catches removals made while meshd was stopped.
 */
static void add_removed(struct former_friends *former, struct context *ctx, struct bytes friends_in_card)
{
	for (size_t offset = 0; offset < friends_in_card.length; offset += KEY_SIZE) {
		struct record record;

		memcpy(record.key, friends_in_card.data + offset, KEY_SIZE);
		if (settings_friend(ctx->settings, record.key) != NULL)
			continue;
		sorted_get_or_insert(&former->keys, &former->count, KEY_SIZE, record.key);
		persist_put(
		        ctx, PERSIST_FORMER_FRIEND, bytes_of(record.key, KEY_SIZE), &record_schema, &record);
	}
}

void former_friends_run(struct former_friends *former, struct context *ctx, const struct members *members)
{
	unsigned remaining = 0;

	if (former->settings_generation != ctx->settings_generation)
		add_removed(former, ctx, members->self->card.friends);
	former->settings_generation = ctx->settings_generation;

	for (unsigned i = 0; i < former->count; i++) {
		const uint8_t *key = former->keys[i];
		const struct member *member = members_find(members, key);
		bool has_removed_us =
		        member != NULL && member_has_card(member) && !member_lists_friend(member, ctx->key);

		if (has_removed_us || settings_friend(ctx->settings, key) != NULL)
			persist_delete(ctx, PERSIST_FORMER_FRIEND, bytes_of(key, KEY_SIZE));
		else
			memmove(former->keys[remaining++], key, KEY_SIZE);
	}
	former->count = remaining;
}
