/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Gossip: that all members get the same cards and beacons. What is new and small goes to some neighbours at
 * once, who pass it on. A moment later all neighbours hear which cards are new, and ask for what they lack.
 * So the first way is fast, and the second is sure. New neighbours tell each other all that they hold, and
 * again every ten minutes. Pure.
 */
#pragma once

#include "proto/peer/peers.h"

struct gossip {
	uint64_t generation; /* of members, when missing cards were last asked for */
	uint32_t source;  /* the peer whose card came last: most likely it has those whom that card names */
	int64_t again_ms; /* then others are asked for what is still missing */
	int64_t wait_ms;
	unsigned round;
	uint64_t own_seq; /* the highest that others hold of our own card */
};

void gossip_on_peer_up(struct peer *peer, struct context *ctx, const struct members *members);

/* Takes in HAVE, WANT, CARD and BEACON. False: nothing follows from it. */
bool gossip_on_message(struct gossip *gossip, struct context *ctx, struct peers *peers,
        struct members *members, struct peer *peer, const struct message *message);

/* Passes on a card or a beacon that is new here, but not to whom it came from (NULL: it is this node's own).
 */
void gossip_push_card(
        struct context *ctx, const struct peers *peers, const struct member *member, const struct peer *but);
void gossip_push_beacon(
        struct context *ctx, const struct peers *peers, const struct member *member, const struct peer *but);

void gossip_run(
        struct gossip *gossip, struct context *ctx, const struct peers *peers, const struct members *members);
