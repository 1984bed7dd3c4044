/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * This node's own card and beacon: signs them anew when they would say something else. Others may hold a newer one of ours,
 * from before a disk was lost: then ours is signed above it. If that goes on, a copy of this node runs somewhere. Pure.
 */
#pragma once

#include "proto/mta/mta_monitor.h"
#include "proto/peer/gossip.h"

struct own {
	uint64_t seen;     /* what the card was last compared with */
	int64_t look_ms;   /* it is compared again: the week may be over, a relay absent */
	int64_t beacon_ms; /* when the last one was signed */
	uint64_t beacon_seq; /* its seq */
	unsigned contests; /* how often others had a newer one, lately */
	int64_t contest_ms;
	int64_t front_ms; /* when strangers have reached this node's own mail server */
	int64_t offers_ms; /* since when its card has said that it relays; 0: it doesn't */
};

/* What a card and a beacon say beside what the settings and the mail server do. Lists as in struct card. */
struct own_words {
	struct bytes serves;    /* members for whom mail is taken here */
	struct bytes unreached; /* of these, whose homes can't be reached */
	struct bytes met;       /* relays that this publisher has met as a stranger */
	bool has_front;         /* strangers reach this node's own mail server, as far as it knows */
};

void own_step(struct own *own, struct node *node, struct members *members, const struct peers *peers,
        const struct gossip *gossip, const struct server *server, const struct own_words *words);

/* Does a copy of this node run somewhere? */
bool own_is_copied(const struct own *own, const struct node *node);
