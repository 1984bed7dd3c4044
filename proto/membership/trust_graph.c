/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/trust_graph.h"

#include <stdlib.h>

#include "proto/membership/documents.h"
#include "proto/membership/grace_period.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	/* Walk this often even if nothing changes, to notice the end of a grace period. */
	WALK_INTERVAL_MS = 3600 * 1000,
	/*
	 * A walk costs about 0.2 µs per key in the members' friend lists. Each key beyond FREE_LISTED_KEYS
	 * delays the next walk by 50 times that cost, so fake members cannot hog the CPU by changing their
	 * lists.
	 */
	FREE_LISTED_KEYS = 4096,
	LISTED_KEYS_PER_MS = 100,
};

/* A trust path that reaches `member` through its friend `introducer`. */
struct path {
	double share;
	struct member *member;
	const struct member *introducer;
};

/* One walk of the graph: Dijkstra's algorithm, with the greatest share in place of the shortest distance. */
struct walk {
	struct members *members;
	struct context *ctx;
	struct path *heap; /* binary heap, the best path first */
	unsigned heap_count;
};

static unsigned listed_count(const struct member *member)
{
	return (unsigned)(member->card.friends.length / KEY_SIZE);
}

static const uint8_t *listed_key(const struct member *member, unsigned index)
{
	return member->card.friends.data + (size_t)index * KEY_SIZE;
}

static bool is_reached(const struct member *member)
{
	return member->distance != DISTANCE_INFINITE;
}

static bool is_blocked(const struct walk *walk, const uint8_t key[KEY_SIZE])
{
	return settings_blocked(walk->ctx->settings, key) != NULL;
}

/* --- The heap of paths --- */

static bool is_better(const struct path *a, const struct path *b)
{
	if (a->share != b->share)
		return a->share > b->share;
	if (a->member != b->member)
		return by_key(a->member->key, b->member->key) < 0;
	return by_key(a->introducer->key, b->introducer->key) < 0;
}

static void heap_push(struct walk *walk, struct path path)
{
	unsigned index = walk->heap_count;

	array_add(&walk->heap, &walk->heap_count, sizeof path);
	while (index > 0 && is_better(&path, &walk->heap[(index - 1) / 2])) {
		walk->heap[index] = walk->heap[(index - 1) / 2];
		index = (index - 1) / 2;
	}
	walk->heap[index] = path;
}

static struct path heap_pop(struct walk *walk)
{
	struct path best = walk->heap[0];
	struct path last = walk->heap[--walk->heap_count];
	unsigned index = 0;

	for (unsigned child = 1; child < walk->heap_count; child = 2 * index + 1) {
		if (child + 1 < walk->heap_count && is_better(&walk->heap[child + 1], &walk->heap[child]))
			child++;
		if (!is_better(&walk->heap[child], &last))
			break;
		walk->heap[index] = walk->heap[child];
		index = child;
	}
	walk->heap[index] = last;
	return best;
}

/* --- The walk --- */

/* Splits the introducer's share between itself and any friends not yet reached by a better path. */
static void introduce_friends(struct walk *walk, struct member *introducer)
{
	struct member *friends[CARD_FRIENDS_MAX];
	unsigned count = 0;

	for (unsigned i = 0; i < listed_count(introducer); i++) {
		struct member *friend = members_find(walk->members, listed_key(introducer, i));

		if (friend != NULL && !is_reached(friend) && member_lists_friend(friend, introducer->key) &&
		        !is_blocked(walk, friend->key))
			friends[count++] = friend;
	}
	introducer->share /= count + 1;
	for (unsigned i = 0; i < count; i++)
		heap_push(walk, (struct path){introducer->share, friends[i], introducer});
}

static void set_path(struct member *member, unsigned distance, double share, const uint8_t sponsor[KEY_SIZE])
{
	member->distance = distance;
	member->share = share;
	memcpy(member->sponsor, sponsor, KEY_SIZE);
}

static void admit_friends(struct walk *walk)
{
	const struct settings *settings = walk->ctx->settings;
	struct members *members = walk->members;

	members->self->share = 1.0 / (settings->friend_count + 1);
	members_rank(members, members->self);
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const uint8_t *key = settings->friends[i].key;
		struct member *friend = members_get_or_add(members, key);

		if (is_blocked(walk, key) || is_reached(friend))
			continue;
		set_path(friend, 1, members->self->share, key);
		members_rank(members, friend);
	}
	for (unsigned i = 1; i < members->ranked_count; i++)
		introduce_friends(walk, members->ranked[i]);
}

/* Admits members from the heap, largest share first, pushing the paths to their friends. */
static void follow_paths(struct walk *walk)
{
	while (walk->heap_count > 0 && walk->members->ranked_count < MEMBERS_MAX) {
		struct path path = heap_pop(walk);

		if (is_reached(path.member))
			continue;
		set_path(path.member, path.introducer->distance + 1, path.share, path.introducer->sponsor);
		members_rank(walk->members, path.member);
		introduce_friends(walk, path.member);
	}
}

/* Keeps the entries of blocked keys: the operator may still release the mail that is queued for them. */
static void keep_blocked(struct walk *walk)
{
	const struct settings *settings = walk->ctx->settings;
	struct members *members = walk->members;

	for (unsigned i = 0; i < settings->blocked_count; i++) {
		struct member *blocked = members_find(members, settings->blocked[i].key);

		if (blocked != NULL && !member_is_self(blocked))
			set_path(blocked, 1, members->self->share, settings->blocked[i].key);
	}
}

/* Returns the share of `member`, divided equally among itself and the keys that it lists as friends. */
static double share_per_listed_key(const struct member *member)
{
	return member->share / (listed_count(member) + 1);
}

static int compare_listers(const void *a, const void *b)
{
	const struct member *left = *(struct member *const *)a;
	const struct member *right = *(struct member *const *)b;

	if (share_per_listed_key(left) != share_per_listed_key(right))
		return share_per_listed_key(left) > share_per_listed_key(right) ? -1 : 1;
	return by_key(left->key, right->key);
}

/* Adds entries for non-members that appear in friend lists, so that we fetch their cards. */
static void add_candidates(struct walk *walk)
{
	struct members *members = walk->members;
	struct member **listers = array_copy(members->ranked, members->ranked_count, sizeof(struct member *));
	unsigned count = 0;

	qsort(listers, members->ranked_count, sizeof(struct member *), compare_listers);
	for (unsigned i = 0; i < members->ranked_count; i++) {
		const struct member *lister = listers[i];

		if (member_is_self(lister) || lister->in_grace_period)
			continue;
		for (unsigned k = 0; k < listed_count(lister) && count < CANDIDATES_MAX; k++) {
			struct member *candidate;

			if (is_blocked(walk, listed_key(lister, k)))
				continue;
			candidate = members_get_or_add(members, listed_key(lister, k));
			if (is_reached(candidate) || candidate->in_grace_period)
				continue;
			set_path(candidate, lister->distance + 1, share_per_listed_key(lister),
			        lister->sponsor);
			count++;
		}
	}
	free(listers);
}

/* Marks all entries but ours as not reached. */
static void reset_entries(struct members *members)
{
	free(members->ranked);
	members->ranked = NULL;
	members->ranked_count = 0;
	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];

		if (member == members->self)
			continue;
		member->was_admitted = member_is_admitted(member);
		member->distance = DISTANCE_INFINITE;
		member->is_member = false;
		member->in_grace_period = false;
	}
}

/* Starts or stops gossip for each member whose admission changed and logs the change if `is_logged`. */
static void apply_admission_changes(struct walk *walk, bool is_logged)
{
	struct members *members = walk->members;
	const char *cause = walk->heap_count > 0 ? "table-full" : "not-connected";

	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];
		struct event event = {.code = EVENT_MEMBER_ADDED, .member = member->key};

		if (member_is_self(member) || member->was_admitted == member_is_admitted(member))
			continue;
		documents_on_admission_changed(members, member);
		if (member->was_admitted) {
			event.code = EVENT_MEMBER_REMOVED;
			event.cause = is_blocked(walk, member->key) ? "blocked" : cause;
		}
		if (is_logged)
			context_event(walk->ctx, &event);
	}
}

static int64_t pause_after_walk_ms(const struct members *members)
{
	int64_t listed = 0;

	for (unsigned i = 0; i < members->ranked_count; i++)
		listed += listed_count(members->ranked[i]);
	return max_ms(listed - FREE_LISTED_KEYS, 0) / LISTED_KEYS_PER_MS;
}

static void walk_graph(struct members *members, struct context *ctx)
{
	struct walk walk = {.members = members, .ctx = ctx};
	bool is_first_walk = members->ranked_count == 0;

	members->walk_ms = ctx->now.mono_ms + WALK_INTERVAL_MS;
	reset_entries(members);
	admit_friends(&walk);
	follow_paths(&walk);
	keep_blocked(&walk);
	grace_period_apply(members, ctx);
	add_candidates(&walk);
	apply_admission_changes(&walk, !is_first_walk);
	members_prune(members, ctx);
	members->walk_allowed_ms = ctx->now.mono_ms + pause_after_walk_ms(members);
	free(walk.heap);
}

/* --- Fields derived from cards and settings --- */

/* Truncates `member->card.domains` to the per-member quota (SPEC 7.2). */
static void apply_domain_quota(struct member *member, const struct settings *settings)
{
	unsigned quota = DOMAINS_MAX / (settings->friend_count + 1);
	struct bytes rest = member->domains;
	struct bytes domain;

	/* Fast path: the shortest entry, "a.b\n", has 4 bytes. */
	if (member_is_self(member) || member->domains.length <= (size_t)quota * 4)
		rest.length = 0;
	while (quota > 0 && domains_next(&rest, &domain))
		quota--;
	member->card.domains.length = member->domains.length - rest.length;
}

static void set_public_addresses(struct member *member, const struct settings *settings)
{
	const struct address *claimed[FAMILIES] = {&member->card.public4, &member->card.public6};

	for (unsigned family = 0; family < FAMILIES; family++) {
		struct address address = {.length = 0};

		if (settings_is_public(settings, claimed[family]))
			address = *claimed[family];
		if (address_compare(&address, &member->public[family]) == 0)
			continue;
		member->public[family] = address;
		reached_entry(member->key, &address, member->reached_entries[family]);
	}
}

void trust_graph_run(struct members *members, struct context *ctx)
{
	if (trust_graph_deadline(members) > ctx->now.mono_ms)
		return;
	if (members->walk_ms <= ctx->now.mono_ms)
		walk_graph(members, ctx);
	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i]->card_counter <= members->derived_counter)
			continue;
		apply_domain_quota(members->list[i], ctx->settings);
		set_public_addresses(members->list[i], ctx->settings);
	}
	members->derived_counter = members->card_counter;
	members->is_stale = false;
	members->generation++;
}

int64_t trust_graph_deadline(const struct members *members)
{
	return members->is_stale ? 0 : members->walk_ms;
}

/* --- Queries --- */

/* A breadth-first search from our friends. The arrays are indexed like `queue`. */
struct search {
	const struct member **queue;
	const struct member **first_hop; /* the friend through which each member was reached */
	unsigned count;
	uint8_t (*visited)[KEY_SIZE]; /* sorted */
	unsigned visited_count;
};

static void visit(struct search *search, const struct member *member, const struct member *first_hop)
{
	unsigned before = search->visited_count;

	sorted_get_or_insert(&search->visited, &search->visited_count, KEY_SIZE, member->key);
	if (search->visited_count == before)
		return;
	search->queue[search->count] = member;
	search->first_hop[search->count++] = first_hop;
}

static bool is_listed(struct bytes keys, const struct member *member)
{
	return sorted_set_contains(keys, KEY_SIZE, member->key, KEY_SIZE);
}

/*
 * Returns the first hop of a shortest path to any of `targets`, or NULL. Paths may not pass through `avoided`
 * (which may be NULL). If `avoided` is the only target, a path may end there, but only via another member.
 */
static const struct member *find_first_hop(
        const struct members *members, struct bytes targets, const struct member *avoided)
{
	struct search search = {.queue = allocate(members->count, sizeof(struct member *)),
	        .first_hop = allocate(members->count, sizeof(struct member *))};
	bool may_end_at_avoided =
	        avoided != NULL && targets.length == KEY_SIZE && is_listed(targets, avoided);
	const struct member *first_hop = NULL;

	for (unsigned i = 0; i < members->ranked_count; i++) {
		const struct member *friend = members->ranked[i];

		if (member_is_mutual(friend, members->self->key) && friend != avoided)
			visit(&search, friend, friend);
	}
	for (unsigned i = 0; i < search.count && first_hop == NULL; i++) {
		const struct member *member = search.queue[i];

		if (is_listed(targets, member))
			first_hop = search.first_hop[i];
		for (unsigned k = 0; k < listed_count(member); k++) {
			const struct member *next = members_find(members, listed_key(member, k));

			if (next == NULL || !member_is_admitted(next) || member_is_self(next) ||
			        !member_lists_friend(next, member->key))
				continue;
			if (next != avoided || may_end_at_avoided)
				visit(&search, next, search.first_hop[i]);
		}
	}
	free(search.queue);
	free(search.first_hop);
	free(search.visited);
	return first_hop;
}

bool trust_graph_has_path(const struct members *members, struct bytes publishers)
{
	struct buffer signers = {.max = SIZE_MAX};
	bool has_path;

	if (publishers.length > 0)
		return find_first_hop(members, publishers, NULL) != NULL;
	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i]->card.dnskey.length > 0)
			buffer_append(&signers, members->list[i]->key, KEY_SIZE);
	}
	has_path = find_first_hop(members, buffer_bytes(&signers), NULL) != NULL;
	buffer_fini(&signers);
	return has_path;
}

const struct member *trust_graph_only_link(const struct members *members, struct bytes publishers)
{
	const struct member *friend;

	if (publishers.length == 0 || is_listed(publishers, members->self))
		return NULL;
	/*
	 * A friend that is the only link lies on every path, and a shortest path contains only one friend,
	 * its first hop, so we only need to test that friend.
	 */
	friend = find_first_hop(members, publishers, NULL);
	if (friend == NULL || find_first_hop(members, publishers, friend) != NULL)
		return NULL;
	return friend;
}

unsigned trust_graph_friend_requests(
        const struct members *members, const struct member **requests, unsigned max)
{
	unsigned count = 0;

	for (unsigned i = 0; i < members->ranked_count && count < max; i++) {
		const struct member *member = members->ranked[i];

		if (member->distance > 1 && member_is_admitted(member) &&
		        member_lists_friend(member, members->self->key))
			requests[count++] = member;
	}
	return count;
}
