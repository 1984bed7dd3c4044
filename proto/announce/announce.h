/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * This node's own card and beacon: signs them anew when they would say something else. Others may hold a
 * newer one of ours, from before a disk was lost: then ours is signed above it. If that goes on, a copy of
 * this node runs somewhere. Pure.
 */
#pragma once

#include "proto/mta/mta_monitor.h"
#include "proto/peer/gossip.h"

struct announce {
	uint64_t seen;       /* what the card was last compared with */
	int64_t look_ms;     /* it is compared again: the week may be over, a relay absent */
	int64_t beacon_ms;   /* when the last one was signed */
	uint64_t beacon_seq; /* its seq */
	unsigned contests;   /* how often others had a newer one, lately */
	int64_t contest_ms;
	int64_t reachable_ms; /* when strangers have reached this node's own mail server */
	int64_t offers_ms;    /* since when its card has said that it relays; 0: it doesn't */
};

/* What a card and a beacon say beside what the settings and the mail server do. Lists as in struct card. */
struct announce_inputs {
	struct bytes serves;        /* members for whom mail is taken here */
	struct bytes unreachable;   /* of these, whose homes can't be reached */
	struct bytes attested;      /* relays that this publisher has met as a stranger */
	bool is_directly_reachable; /* strangers reach this node's own mail server, as far as it knows */
};

void announce_run(struct announce *own, struct context *ctx, struct members *members,
        const struct peers *peers, const struct gossip *gossip, const struct mta_monitor *server,
        const struct announce_inputs *reason);

/* Does a copy of this node run somewhere? */
bool announce_is_cloned(const struct announce *own, const struct context *ctx);
