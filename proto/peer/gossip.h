/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Gossip: spreads cards and beacons over the sessions between friends (SPEC 6.3, 7.3).
 *
 * Push provides speed: new beacons and small cards are sent to all other peers immediately. No peer is
 * skipped, because the friendship graph is sparse and we may be a peer's only link to the rest.
 *
 * Anti-entropy provides reliability: peers announce their cards with HAVE and fetch newer ones with WANT. All
 * cards are announced when a session comes up and every ten minutes, and new cards on the next run. Offers
 * for unknown authors are remembered, since the card that introduces the author may still be in transit. For
 * the same reason, a card is always followed by its author's beacon.
 *
 * Only admitted members' documents are pushed or announced. Anyone can list arbitrary keys as friends, and
 * those keys must not cause traffic beyond the first hop.
 *
 * Log events: EVENT_DOCUMENT_REJECTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/documents.h"
#include "proto/peer/peers.h"

enum { WANT_ENTRIES_MAX = 32 }; /* outstanding requests in each direction (SPEC 6.3) */

struct gossip_peer;

/* Zero-initialize before use. */
struct gossip {
	struct gossip_peer *peers; /* one for each session that is up, sorted by key */
	unsigned peer_count;
	uint64_t own_card_seq; /* highest seq that peers have reported for our card (SPEC 4.3) */

	/*
	 * The relays that were selected and not excluded in our last card before this process started. All
	 * others must pass a canary first (SPEC 11.6). If the card is not in the state DB, we request it from
	 * peers.
	 */
	bool has_last_card;
	uint8_t last_listed[CARD_SELECTED_MAX * KEY16_SIZE];
	size_t last_listed_length; /* bytes; set to 0 once the canary monitor has adopted the list */
};

/* Frees the memory that `gossip` owns. */
void gossip_fini(struct gossip *gossip);

/* Saves the relays listed in `card`, our last card from before this process started. */
void gossip_set_last_card(struct gossip *gossip, const struct card *card);

/* Sends a newly connected peer a full HAVE and all beacons. */
void gossip_on_peer_up(
        struct gossip *gossip, struct context *ctx, const struct members *members, struct peer *peer);

/*
 * Handles HAVE, WANT, CARD or BEACON; may close the session. Returns true if the modules need to run, and
 * false for the duplicates and routine beacons that make up most of the traffic.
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
