/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The member table: one entry for each key that we know of, with its latest card and beacon (SPEC 7).
 *
 * This file owns the entries and the queries on them. trust_graph.c decides which entries
 * exist and which of them are members; documents.c fills in cards and beacons.
 *
 * Not every entry is a member. A candidate is a key that a member lists as a friend, and whose own card has
 * not confirmed that yet. A blocked key keeps its entry too. A member is either admitted, or in its
 * grace period (grace_period.h).
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/context.h"
#include "proto/util/token_bucket.h"
#include "proto/wire/beacon.h"

enum {
	/* Limit for all friends' domains combined, divided equally among them (SPEC 7.2). */
	DOMAINS_MAX = 65536,
	DISTANCE_INFINITE = 65535, /* not connected to us in the trust graph */
	ALIVE_MS = 5 * 60 * 1000,  /* a member counts as alive this long after it was last seen (SPEC 7.4) */
};

enum family { FAMILY_IPV4, FAMILY_IPV6, FAMILIES };

/* A signed document in wire format. */
struct raw_document {
	uint8_t *data; /* owned; NULL if there is no document */
	size_t length;
	struct version version;
	int64_t received_ms; /* when this version first arrived (monotonic) */
};

/* The rate limiter for one kind of document of one member; see rate_limit.h. */
struct document_limit {
	struct token_bucket bucket;
	/* Cost multiplier last applied, derived from the member's share; 0 before the first document. */
	int64_t cost_factor;
	struct raw_document deferred; /* newest document held back by the rate limit */
	int64_t deferred_signed_ms;   /* signing time of a deferred beacon (monotonic) */
};

struct member {
	uint8_t key[KEY_SIZE];

	/* Set by trust_graph.c */
	bool is_member;            /* admitted, or in its grace period */
	bool was_admitted;         /* it was admitted before the latest graph walk */
	unsigned distance;         /* hops along its best path: 0 for ourselves, 1 for a friend */
	uint8_t sponsor[KEY_SIZE]; /* our friend at the start of that path; a friend is its own sponsor */
	double share;              /* fraction of our resources, in (0, 1]; shares sum to at most 1 */
	struct address public[FAMILIES]; /* addresses from its card; empty unless public */
	/* Precomputed beacon.reached entry for each public address (SPEC 11.3). */
	uint8_t reached_entries[FAMILIES][REACHED_ENTRY_SIZE];

	/* Set by grace_period.c, on publishers only */
	bool in_grace_period; /* no longer admitted, but its name stays in the zone (SPEC 7.5) */
	int64_t admitted_s;   /* Unix time of first admission; 0 if not in the zone */
	int64_t lost_s;       /* Unix time when the grace period began, or 0 */
	struct address reached_at[FAMILIES]; /* where we last reached its relay; empty if never */

	/* Set by friend_removal.c */
	bool is_friendship_over; /* not a mutual friend, even if its card still lists us */
	bool has_left;           /* the member ended the friendship */
	bool is_unlisted;        /* omitted from our card despite being in the `friends` file */

	/* Set by documents.c */
	struct raw_document card_raw;
	struct card card;      /* a view of card_raw, with `domains` truncated to the quota */
	struct bytes domains;  /* the card's full domain list */
	uint64_t card_counter; /* value of members.card_counter when this card was installed */
	struct document_limit card_limit;
	struct raw_document beacon_raw;
	struct beacon beacon; /* a view of beacon_raw */
	int64_t beacon_ms;    /* monotonic signing time, from the reported age; may be negative */
	struct document_limit beacon_limit;
	int64_t last_seen_ms; /* when its latest beacon or message was seen (monotonic), or 0 */
};

struct members {
	struct member **list; /* all entries, sorted by key */
	unsigned count;
	/* Members in order: this node, admitted members by descending share, then those in a grace period. */
	struct member **ranked;
	unsigned ranked_count;
	struct member *self;
	uint64_t generation;      /* incremented when a card or the set of members changes */
	uint64_t card_counter;    /* number of cards installed since startup */
	size_t card_bytes;        /* size of all installed cards */
	bool is_stale;            /* a card was installed since `generation` was last incremented */
	bool may_have_deferred;   /* if false, no entry has a deferred document */
	uint64_t derived_counter; /* quotas and public addresses are computed up to this card_counter */
	/* The earliest time at which a changed card may trigger a graph walk (monotonic). */
	int64_t walk_allowed_ms;
	int64_t walk_ms; /* when the next graph walk is due (monotonic) */
};

/* Sets up a zeroed table with one entry, for our own `key`. */
void members_init(struct members *members, const uint8_t key[KEY_SIZE]);

/* Frees all entries and zeroes the table. */
void members_fini(struct members *members);

/* Returns the entry for `key`, member or not, or NULL. It is valid until the next trust_graph_run(). */
struct member *members_find(const struct members *members, const uint8_t key[KEY_SIZE]);

/* Returns the entry with this KEY16 that has a signed card, or NULL (SPEC 10.3). */
struct member *members_find16(const struct members *members, const uint8_t key[KEY16_SIZE]);

/* Makes the next trust_graph_run() walk the graph. Call it when the settings have changed. */
void members_invalidate(struct members *members);

/* Returns the entry for `key`, creating it as a non-member with DISTANCE_INFINITE if needed. */
struct member *members_get_or_add(struct members *members, const uint8_t key[KEY_SIZE]);

/* Sets `is_member` and appends the entry to `ranked`. */
void members_rank(struct members *members, struct member *member);

/* Removes the non-members that have DISTANCE_INFINITE, and deletes their persisted cards. */
void members_prune(struct members *members, struct context *ctx);

/* Persists the member's card. An empty `card` deletes the record. */
void member_persist_card(struct context *ctx, const struct member *member, struct bytes card);

/* Returns a view of the document's bytes, valid until the document is replaced. */
static inline struct bytes raw_document_bytes(const struct raw_document *document)
{
	return bytes_of(document->data, document->length);
}

/* Returns true if `member` is this node. */
static inline bool member_is_self(const struct member *member)
{
	return member->distance == 0;
}

/* Returns true if `member` is admitted (SPEC 7.1, 7.2). Only admitted members' documents are forwarded. */
static inline bool member_is_admitted(const struct member *member)
{
	return member->is_member && !member->in_grace_period;
}

/* Returns true if the member's card is installed. */
static inline bool member_has_card(const struct member *member)
{
	return member->card.key != NULL;
}

/* Returns true if the member has a beacon installed, however old. */
static inline bool member_has_beacon(const struct member *member)
{
	return member->beacon.key != NULL;
}

/* Returns true if `member` is in our `friends` file and not blocked. It may have no card yet. */
static inline bool member_is_friend(const struct member *member)
{
	return member->is_member && member->distance == 1;
}

/* Returns true if the member's card lists `key` as a friend. */
static inline bool member_lists_friend(const struct member *member, const uint8_t key[KEY_SIZE])
{
	return sorted_set_contains(member->card.friends, KEY_SIZE, key, KEY_SIZE);
}

/* Returns true if `member` is our friend, and as far as we know we are its friend too. */
static inline bool member_is_mutual(const struct member *member, const uint8_t own_key[KEY_SIZE])
{
	return member_is_friend(member) && member_lists_friend(member, own_key) &&
	       !member->is_friendship_over;
}

/* Returns true if the cards of `a` and `b` list each other as friends (SPEC 7.1). */
static inline bool members_are_friends(const struct member *a, const struct member *b)
{
	return member_lists_friend(a, b->key) && member_lists_friend(b, a->key);
}

/* Returns true if the member's card selects `relay` to carry its mail (SPEC 9.8). */
static inline bool member_selects(const struct member *member, const struct member *relay)
{
	return sorted_set_contains(member->card.selected, KEY16_SIZE, relay->key, KEY16_SIZE);
}

/* Returns true if `member`, which may be NULL, is a friend that our card selects as a relay. */
static inline bool member_is_our_relay(const struct members *members, const struct member *member)
{
	return member != NULL && member_is_friend(member) && member_selects(members->self, member);
}

/* Returns true if the member's card excludes `relay` from DNS (SPEC 11.6). */
static inline bool member_excludes_relay(const struct member *member, const struct member *relay)
{
	return sorted_set_contains(member->card.left_out, KEY16_SIZE, relay->key, KEY16_SIZE);
}

/* Returns true if the relay's card states that it accepts mail for `member` (SPEC 8.1). */
static inline bool member_serves(const struct member *relay, const struct member *member)
{
	return relay->card.relays &&
	       sorted_set_contains(relay->card.serves, KEY16_SIZE, member->key, KEY16_SIZE);
}

/* Returns true if `member` signed a beacon or sent us a message within ALIVE_MS. */
bool member_is_alive(const struct member *member, int64_t now_ms);
