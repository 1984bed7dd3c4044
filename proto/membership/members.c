/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/members.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

static int compare_to_key(const void *entry, const void *key)
{
	const struct member *member = *(struct member *const *)entry;

	return by_key(member->key, key);
}

static int compare_to_key16(const void *entry, const void *key16)
{
	const struct member *member = *(struct member *const *)entry;

	return compare_key_bytes(member->key, key16, KEY16_SIZE);
}

static inline unsigned lower_bound(const struct members *members, const uint8_t *key, order_fn compare)
{
	return sorted_lower_bound(members->list, members->count, sizeof(struct member *), key, compare);
}

static void member_destroy(struct member *member)
{
	free(member->card_raw.data);
	free(member->card_limit.deferred.data);
	free(member->beacon_raw.data);
	free(member->beacon_limit.deferred.data);
	free(member);
}

void members_init(struct members *members, const uint8_t key[KEY_SIZE])
{
	members->self = members_get_or_add(members, key);
	members->self->distance = 0;
	members->self->is_member = true;
	members->self->share = 1;
}

void members_fini(struct members *members)
{
	for (unsigned i = 0; i < members->count; i++)
		member_destroy(members->list[i]);
	free(members->list);
	free(members->ranked);
	*members = (struct members){.count = 0};
}

struct member *members_find(const struct members *members, const uint8_t key[KEY_SIZE])
{
	unsigned index = lower_bound(members, key, compare_to_key);

	if (index == members->count || compare_to_key(&members->list[index], key) != 0)
		return NULL;
	return members->list[index];
}

struct member *members_find16(const struct members *members, const uint8_t key[KEY16_SIZE])
{
	/*
	 * Skip entries without a card. Any member can list a made-up key with this prefix as a friend, but
	 * only the holder of the secret key can sign a card.
	 */
	for (unsigned i = lower_bound(members, key, compare_to_key16); i < members->count; i++) {
		if (compare_to_key16(&members->list[i], key) != 0)
			break;
		if (member_has_card(members->list[i]))
			return members->list[i];
	}
	return NULL;
}

void members_invalidate(struct members *members)
{
	members->walk_ms = 0;
	members->derived_counter = 0;
}

struct member *members_get_or_add(struct members *members, const uint8_t key[KEY_SIZE])
{
	struct member *member = members_find(members, key);
	struct member **slot;

	if (member != NULL)
		return member;
	member = allocate(1, sizeof *member);
	memcpy(member->key, key, KEY_SIZE);
	member->distance = DISTANCE_INFINITE;
	slot = sorted_insert(&members->list, &members->count, sizeof(struct member *), key, compare_to_key);
	*slot = member;
	return member;
}

void members_rank(struct members *members, struct member *member)
{
	struct member **slot = array_add(&members->ranked, &members->ranked_count, sizeof(struct member *));

	*slot = member;
	member->is_member = true;
}

void members_prune(struct members *members, struct context *ctx)
{
	unsigned count = 0;

	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];

		if (member->is_member || member->distance != DISTANCE_INFINITE) {
			members->list[count++] = member;
			continue;
		}
		if (member_has_card(member))
			member_persist_card(ctx, member, bytes_of(NULL, 0));
		members->card_bytes -= member->card_raw.length;
		member_destroy(member);
	}
	members->count = count;
}

void member_persist_card(struct context *ctx, const struct member *member, struct bytes card)
{
	char name[sizeof "card " + KEY_TEXT_LENGTH];

	snprintf(name, sizeof name, "card %s", key_text(member->key).text);
	context_persist(ctx, name, card);
}

bool member_is_alive(const struct member *member, int64_t now_ms)
{
	/*
	 * Test the beacon separately: soon after a boot, a fresh beacon can have a negative monotonic signing
	 * time, which leaves last_seen_ms at 0.
	 */
	if (member_has_beacon(member) && now_ms < member->beacon_ms + ALIVE_MS)
		return true;
	return member->last_seen_ms != 0 && now_ms < member->last_seen_ms + ALIVE_MS;
}
