/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/liveness.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

struct bytes liveness_heard(const struct liveness *liveness)
{
	return bytes_of(liveness->heard, liveness->heard_count * (size_t)HEARD_SIZE);
}

static bool set_has(struct bytes heard, const uint8_t key[KEY_SIZE])
{
	return sorted_set_contains(heard, HEARD_SIZE, key, HEARD_SIZE);
}

/*
 * Rebuilds the list of friends that we hear, and returns true if it has changed. The list comes out sorted,
 * because the dialer has one target for each friend, sorted by key.
 */
static bool list_heard(struct liveness *liveness, const struct context *ctx, const struct peers *peers)
{
	struct liveness listed = {.members_generation = liveness->members_generation,
	        .peers_generation = peers->generation,
	        .listed_ms = ctx->now.mono_ms};
	bool has_changed;

	for (unsigned i = 0; i < peers->dialer.count && listed.heard_count < CARD_FRIENDS_MAX; i++) {
		const struct dial_target *friend = &peers->dialer.targets[i];

		if (friend->heard_until_ms <= ctx->now.mono_ms ||
		        set_has(liveness_heard(&listed), friend->key))
			continue;
		memcpy(listed.heard[listed.heard_count++], friend->key, HEARD_SIZE);
	}
	has_changed = !bytes_equal(liveness_heard(&listed), liveness_heard(liveness));
	*liveness = listed;
	return has_changed;
}

/* A breadth-first search from ourselves. */
struct search {
	struct member **found; /* the queue; entries from index `done` on are not expanded yet */
	unsigned count, done;
};

static void mark_connected(struct search *search, struct member *member)
{
	if (member == NULL || !member->is_cut_off)
		return;
	member->is_cut_off = false;
	search->found[search->count++] = member;
}

/*
 * Marks as connected the friends that the beacon of `member` lists as heard. If we have no beacon of `member`
 * yet, marks all its friends.
 */
static void follow_friends(struct search *search, const struct members *members, const struct member *member)
{
	struct bytes friends = member->card.friends;

	for (size_t offset = 0; offset < friends.length; offset += KEY_SIZE) {
		const uint8_t *key = friends.data + offset;

		if (!member_has_beacon(member) || set_has(member->beacon.heard, key))
			mark_connected(search, members_find(members, key));
	}
}

static void find_cut_off(const struct liveness *liveness, struct members *members)
{
	struct search search = {.found = allocate(members->count, sizeof(struct member *))};

	for (unsigned i = 0; i < members->count; i++)
		members->list[i]->is_cut_off = members->list[i] != members->self;
	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];

		if (member_is_friend(member) && set_has(liveness_heard(liveness), member->key))
			mark_connected(&search, member);
	}
	while (search.done < search.count)
		follow_friends(&search, members, search.found[search.done++]);
	free(search.found);

	/*
	 * Members in their grace period are never cut off: the chain to them leads through a blocked key,
	 * whose beacons we drop (SPEC 7.3).
	 */
	for (unsigned i = 0; i < members->count; i++)
		members->list[i]->is_cut_off &= !members->list[i]->in_grace_period;
}

bool liveness_run(struct liveness *liveness, const struct context *ctx, const struct peers *peers,
        struct members *members)
{
	uint64_t generation = members->generation + members->heard_generation;

	if (generation == liveness->members_generation && peers->generation == liveness->peers_generation &&
	        ctx->now.mono_ms < liveness_deadline(liveness, peers))
		return false;
	if (!list_heard(liveness, ctx, peers) && generation == liveness->members_generation)
		return false;
	liveness->members_generation = generation;
	find_cut_off(liveness, members);
	return true;
}

int64_t liveness_deadline(const struct liveness *liveness, const struct peers *peers)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < peers->dialer.count; i++) {
		if (peers->dialer.targets[i].heard_until_ms > liveness->listed_ms)
			deadline_ms = min_ms(deadline_ms, peers->dialer.targets[i].heard_until_ms);
	}
	return deadline_ms;
}
