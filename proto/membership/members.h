/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Who is who: everybody whom this operator's friends, or their friends, connect to him, with the last card
 * and beacon of each. Friends bring friends. A friendship between others counts when both cards say so. Who
 * is denied brings nobody; whom only he brought stays for 14 days, so that they can exchange keys with
 * somebody else.
 *
 * What others bring is bounded for each friend of this operator, with all whom he brought: how many they are,
 * how large their cards, and how often they sign new documents. Pure.
 */
#pragma once

#include "proto/context.h"
#include "proto/wire/signed_doc.h"

enum {
	MEMBERS_MAX = 1024,
	MEMBERS_EACH_MIN = 32,              /* that a friend may bring, however many friends there are */
	CARDS_BYTES_MAX = 64 * 1024 * 1024, /* of all whom friends bring */
	DOMAINS_MAX = 65536,                /* the same */
	DISTANCE_INFINITE = 1000,           /* steps of who isn't connected */
};

/* A document as it was signed. */
struct raw_document {
	uint8_t *data; /* owned; NULL: none */
	size_t length;
	struct version version;
};

enum { FAMILIES = 2 }; /* IPv4, IPv6 */

struct member {
	uint8_t key[KEY_SIZE];
	unsigned distance;         /* from this node: 1 a friend; 0 itself */
	bool is_member;            /* it is a member; else its card is only looked for */
	uint8_t sponsor[KEY_SIZE]; /* the friend of this operator who brought it; itself, if it is one */
	unsigned turn;             /* as how many's one this friend brought it; 0: he is it himself */
	unsigned subtree_size;     /* by this friend, */
	size_t subtree_bytes;      /* of cards */
	unsigned subtree_domains;  /* with his own */
	bool in_grace_period;      /* only somebody who is denied brought it */

	int64_t rate_limit_ms; /* monotonic: what it has signed was enough for the time until then */

	struct raw_document card_raw;
	struct card card;      /* view; key NULL: none. Of too many domains it has the first ones */
	uint64_t card_counter; /* it came as this one of all `cards` */
	struct bytes domains;  /* all of them */
	struct raw_document beacon_raw;
	struct beacon beacon; /* view; key NULL: none */
	bool is_news;         /* it said something else than the one before */
	int64_t beacon_ms;    /* when it came */
	int64_t heard_ms; /* it was alive then: by a beacon, or by a word in a session; 0: not since the start
	                   */

	struct address public[FAMILIES]; /* of its card, if strangers reach such an address; length 0: none */
	uint8_t attested[FAMILIES][ATTESTATION_SIZE]; /* what beacons say when it was met there */
	/* What this node has found at its public addresses, asking as a stranger does; forgotten when they
	 * change. */
	struct probe_result {
		int64_t asked_ms, reached_ms; /* 0: never */
		int64_t wrong_host_ms;        /* another server greeted there since; 0: no */
		char reason[REASON_SIZE];     /* what was said, if it wasn't met */
		unsigned pool;                /* under whose name it is asked */
		int64_t mail_ms;              /* it was asked for mail of this node's; */
		int64_t refused_ms;           /* since then it takes none, 0: it does, */
		char mail_words[REASON_SIZE]; /* and says this */
		int64_t open_ms;              /* it was asked for mail to strangers; 0: never */
		bool is_open;                 /* and took it: it relays for the whole world */
	} found[FAMILIES];
};

struct members {
	struct member **list; /* in order of key */
	unsigned count;
	struct member *self;
	uint64_t generation; /* moves with each card, and when others are members */
	uint64_t cards;      /* how many were taken */
	bool is_stale;       /* a card has come since the last step */
	int64_t walk_ms; /* when it is worked out again who counts; 0: at once, since friends have changed */
};

static inline bool member_is_self(const struct member *member)
{
	return member->distance == 0;
}

static inline bool member_has_card(const struct member *member)
{
	return member->card.key != NULL;
}

static inline bool member_has_beacon(const struct member *member)
{
	return member->beacon.key != NULL;
}

/* Returns true if our `friends` file names `member` and we do not deny it. It may have no card yet. */
static inline bool member_is_friend(const struct member *member)
{
	return member->is_member && member->distance == 1;
}

/* Returns true if the card of `member` lists `key` as a friend. */
static inline bool member_names(const struct member *member, const uint8_t key[KEY_SIZE])
{
	return sorted_set_contains(member->card.friends, KEY_SIZE, key, KEY_SIZE);
}

/* Returns true if the cards of `a` and `b` list each other as friends (SPEC 7.2). */
static inline bool members_are_friends(const struct member *a, const struct member *b)
{
	return member_names(a, b->key) && member_names(b, a->key);
}

/* Returns true if the card of `member` selects `relay` for its mail (SPEC 9.6). */
static inline bool member_selects(const struct member *member, const struct member *relay)
{
	return sorted_set_contains(member->card.selected, KEY16_SIZE, relay->key, KEY16_SIZE);
}

/* Returns true if the card of `relay` says that it accepts mail for `member` (SPEC 8.14). */
static inline bool member_serves(const struct member *relay, const struct member *member)
{
	return relay->card.relays &&
	       sorted_set_contains(relay->card.serves, KEY16_SIZE, member->key, KEY16_SIZE);
}

void members_init(struct members *members, const uint8_t key[KEY_SIZE]);
void members_fini(struct members *members);

struct member *members_find(const struct members *members, const uint8_t key[KEY_SIZE]);
struct member *members_find16(const struct members *members, const uint8_t key[KEY16_SIZE]);

/* What a friend may use up here is counted with all whom he has brought. Are these two of one friend's? */
bool members_share_sponsor(
        const struct members *members, const uint8_t a[KEY_SIZE], const uint8_t b[KEY_SIZE]);

/* The list in another order, for free(): each friend in turn has one. So where room ends, nobody's crowd has
 * taken it. */
struct member **members_round_robin(const struct members *members);

/* Works out who counts, if anything has changed. Who doesn't any more is forgotten. */
void members_run(struct members *members, struct context *ctx);

/* When the next document of this member is taken, monotonic. Until then it isn't even asked for. */
int64_t members_next_allowed_ms(const struct members *members, const struct member *member);

/* Takes in a card. RESULT_STALE: one as new is held. RESULT_UNKNOWN_SIGNER: nobody needs it. RESULT_FULL: its
 * friend has brought too much, or it comes too early. Or what is wrong with it. `is_restored`: it was kept by
 * this node. */
enum result members_accept_card(struct members *members, struct context *ctx, struct bytes document,
        bool is_restored, struct member **whose);
enum result members_accept_beacon(
        struct members *members, struct context *ctx, struct bytes document, struct member **whose);

/* The word for it in a text: the friend's name as this operator gave it. Others can call themselves like a
 * friend. So behind their names stands through whom this operator knows them. */
struct member_display_name {
	char text[2 * MEMBER_NAME_BYTES + 16];
};
struct member_display_name member_display_name(const struct context *ctx, const struct member *member);
