/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Gossip: spreads cards and beacons over the sessions between friends (SPEC 6.3, 7.3).
 *
 * Push is the fast way: each new beacon and each new small card goes to all other peers at once. No peer is
 * left out, because the graph of friendships is sparse, and we may be a peer's only link to the rest.
 *
 * Anti-entropy is the sure way: peers announce the cards that they hold with HAVE, and fetch newer ones with
 * WANT. All cards are announced when a session comes up and every ten minutes, new ones at the next run. An
 * offer of a card whose author we do not know yet is remembered, since the card that introduces the author
 * may be on its way. A card is always followed by its author's beacon, for the same reason.
 *
 * Only the documents of admitted members are pushed or announced. Anybody can list keys, and those must cost
 * no traffic beyond the first hop.
 *
 * Log events: EVENT_DOCUMENT_REJECTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/documents.h"
#include "proto/peer/peers.h"

enum { WANT_ENTRIES_MAX = 32 }; /* unanswered at a time, in each direction (SPEC 6.3) */

struct gossip_peer;

/* Zeroed, it is empty. */
struct gossip {
	struct gossip_peer *peers; /* one for each session that is up, sorted by key */
	unsigned peer_count;
	uint64_t own_card_seq; /* the highest seq of a card of ours that a peer has shown (SPEC 4.3) */

	/*
	 * The relays that the last card which we signed before this process started has selected and not left
	 * out; all others need a first canary (SPEC 11.6). If the state DB did not have that card, it is
	 * requested from peers.
	 */
	bool has_last_card;
	uint8_t last_listed[CARD_SELECTED_MAX * KEY16_SIZE];
	size_t last_listed_length; /* bytes; set to 0 once the canary monitor has adopted the list */
};

/* Frees the memory that `gossip` owns. */
void gossip_fini(struct gossip *gossip);

/* Saves the listed relays of `card`, the last one that we signed before this process started. */
void gossip_set_last_card(struct gossip *gossip, const struct card *card);

/* Sends a peer whose session has just come up a HAVE for all members' cards, and all beacons. */
void gossip_on_peer_up(
        struct gossip *gossip, struct context *ctx, const struct members *members, struct peer *peer);

/*
 * Handles HAVE, WANT, CARD or BEACON, and may close the session. Returns true if the modules must
 * run because of it; false for the duplicates and routine beacons that are most of the traffic.
 */
bool gossip_on_message(struct gossip *gossip, const struct received *received);

/* Pushes a document that was just installed to all peers but `source`, which may be NULL. */
void gossip_push(struct context *ctx, const struct peers *peers, const struct document_update *update,
        const struct peer *source);

/*
 * Installs and pushes the deferred documents that are due, announces new cards, and requests offered ones.
 * Returns true if the other modules must run because of an installed document.
 */
bool gossip_run(
        struct gossip *gossip, struct context *ctx, const struct peers *peers, struct members *members);

/* Returns the monotonic time (ms) at which gossip_run() next has work, or NEVER_MS. */
int64_t gossip_deadline(const struct gossip *gossip, const struct members *members);
