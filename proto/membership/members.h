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
	/* Domains of all friends together; each friend gets an equal part (SPEC 7.2). */
	DOMAINS_MAX = 65536,
	DISTANCE_INFINITE = 65535, /* no path of friendships leads to the entry */
	ALIVE_MS = 5 * 60 * 1000,  /* a member that was heard is alive for this long (SPEC 7.4) */
};

#define PERSIST_RELAY_ABSENCE "relay-absence "

enum family { FAMILY_IPV4, FAMILY_IPV6, FAMILIES };

/* A document as it was signed. */
struct raw_document {
	uint8_t *data; /* owned; NULL: none */
	size_t length;
	struct version version;
	int64_t received_ms; /* monotonic: when this version first arrived */
};

/* The rate limiter for one kind of document of one member; see rate_limit.h. */
struct document_limit {
	struct token_bucket bucket;
	/* Multiplier of the latest charge, from the member's share; 0: none yet. */
	int64_t cost_factor;
	struct raw_document deferred; /* the newest document that arrived too early */
	int64_t deferred_signed_ms;   /* monotonic: when it was signed, if it is a beacon */
};

struct member {
	uint8_t key[KEY_SIZE];

	/* Set by trust_graph.c */
	bool is_member;            /* admitted, or in its grace period */
	bool was_admitted;         /* before the latest walk */
	unsigned distance;         /* hops along its best path: 0 for ourselves, 1 for a friend */
	uint8_t sponsor[KEY_SIZE]; /* our friend at the start of that path; a friend is its own sponsor */
	double share;              /* its part of our resources, in (0, 1]; all shares sum to 1 at most */
	struct address public[FAMILIES]; /* from its card, if public; length 0: none */
	/* For each address, the entry of beacon.reached that says "reached there" (SPEC 11.3). */
	uint8_t reached_entries[FAMILIES][REACHED_ENTRY_SIZE];

	/* Set by grace_period.c, at publishers only */
	bool in_grace_period; /* no longer admitted, but its name stays in the zone (SPEC 7.5) */
	int64_t admitted_s;   /* since 1970: when it was first admitted; 0: it has no name */
	int64_t lost_s;       /* since 1970: when its grace period began; 0: it has not */
	struct address
	        reached_at[FAMILIES]; /* where a probe of ours last found its relay; length 0: nowhere */

	/* Set by friend_removal.c */
	bool is_friendship_over; /* it is not our mutual friend, whatever its card says */
	bool has_left;           /* it has ended the friendship */
	bool is_unlisted;        /* our card leaves it out, although our operator lists it */

	/* Set by documents.c */
	struct raw_document card_raw;
	struct card card;      /* a view of card_raw; `domains` is cut to the quota */
	struct bytes domains;  /* all domains of the card */
	uint64_t card_counter; /* value of members.card_counter when this card was installed */
	struct document_limit card_limit;
	struct raw_document beacon_raw;
	struct beacon beacon; /* a view of beacon_raw */
	int64_t beacon_ms;    /* monotonic, may be negative: when it was signed, by its reported age */
	struct document_limit beacon_limit;
	int64_t last_seen_ms; /* monotonic: its latest beacon or message; 0: none */

	/* Set by relay_selection.c */
	int64_t earlier_absence_ms; /* how long it had been silent when meshd last stopped */
	unsigned stored_absence_h;  /* the value in the state DB; 0: no record */
};

struct members {
	struct member **list; /* all entries, sorted by key */
	unsigned count;
	/* The members: ourselves, the admitted by descending share of their paths, those in a grace period.
	 */
	struct member **ranked;
	unsigned ranked_count;
	struct member *self;
	uint64_t generation;      /* grows when a card or the set of members has changed */
	uint64_t card_counter;    /* number of cards installed since the start */
	size_t card_bytes;        /* size of all installed cards */
	bool is_stale;            /* a card was installed, and `generation` has not grown yet */
	bool may_have_deferred;   /* false: no entry has a deferred document */
	uint64_t derived_counter; /* cards up to this card_counter have their quota and public addresses */
	/* Monotonic: the earliest time at which a changed card may trigger a graph walk. */
	int64_t walk_allowed_ms;
	int64_t walk_ms; /* monotonic: when the trust graph is walked next */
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

/* Returns the entry for `key`. A new one is no member, and has DISTANCE_INFINITE. */
struct member *members_get_or_add(struct members *members, const uint8_t key[KEY_SIZE]);

/* Makes `member` a member, and appends it to `ranked`. */
void members_rank(struct members *members, struct member *member);

/* Removes the non-members that have DISTANCE_INFINITE, and deletes their persisted cards. */
void members_prune(struct members *members, struct context *ctx);

/* Persists `card` as the card of `member`. An empty one deletes it. */
void member_persist_card(struct context *ctx, const struct member *member, struct bytes card);

/* Persists `record` as the absence of `member` (relay_selection.h). An empty one deletes it. */
void member_persist_absence(struct context *ctx, const struct member *member, struct bytes record);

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

/* Returns true if `member` is admitted (SPEC 7.1, 7.2). Only then are its documents passed on. */
static inline bool member_is_admitted(const struct member *member)
{
	return member->is_member && !member->in_grace_period;
}

/* Returns true if a card of `member` is installed. */
static inline bool member_has_card(const struct member *member)
{
	return member->card.key != NULL;
}

/* Returns true if a beacon of `member` is installed, however old. */
static inline bool member_has_beacon(const struct member *member)
{
	return member->beacon.key != NULL;
}

/* Returns true if our `friends` file names `member` and we do not block it. It may have no card yet. */
static inline bool member_is_friend(const struct member *member)
{
	return member->is_member && member->distance == 1;
}

/* Returns true if the card of `member` lists `key` as a friend. */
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

/* Returns true if the card of `member` selects `relay` for its mail (SPEC 9.8). */
static inline bool member_selects(const struct member *member, const struct member *relay)
{
	return sorted_set_contains(member->card.selected, KEY16_SIZE, relay->key, KEY16_SIZE);
}

/* Returns true if the card of `member` marks `relay` as left out of DNS (SPEC 11.6). */
static inline bool member_excludes_relay(const struct member *member, const struct member *relay)
{
	return sorted_set_contains(member->card.left_out, KEY16_SIZE, relay->key, KEY16_SIZE);
}

/* Returns true if the card of `relay` says that it accepts mail for `member` (SPEC 8.1). */
static inline bool member_serves(const struct member *relay, const struct member *member)
{
	return relay->card.relays &&
	       sorted_set_contains(relay->card.serves, KEY16_SIZE, member->key, KEY16_SIZE);
}

/* Returns true if `member` signed a beacon or sent us a message within ALIVE_MS. */
bool member_is_alive(const struct member *member, int64_t now_ms);
