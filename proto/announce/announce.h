/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Announce: signs our own card and beacon, and pushes them to the peers (SPEC 4).
 *
 * The card is signed whenever its content changes; the beacon also every two minutes. Peers may hold a newer
 * document of ours, from before a disk was lost or the clock was set back. Then we sign one with a higher
 * seq. If that happens again and again, a clone of this server is running (SPEC 4.3).
 *
 * Log events: EVENT_CARD_TRUNCATED, EVENT_CLONE_DETECTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/mta/mta_monitor.h"
#include "proto/peer/gossip.h"
#include "proto/reports/queue_level.h"

/* All zeroes: nothing was signed yet. All times are monotonic; 0 means "never". */
struct announce {
	uint64_t inputs_generation; /* sum of the inputs' generations when the card was last checked */
	int64_t card_check_ms;      /* when the card is compared again without any change of input */
	unsigned absent_relays;     /* relays_count_absent() when the card was last checked */
	int64_t beacon_ms;          /* when our last beacon was signed */
	uint64_t beacon_seq;        /* its seq */
	unsigned conflicts;         /* consecutive beacons with our key that we had not signed */
	int64_t conflict_ms;        /* when the latest such beacon was noticed */
	int64_t relaying_since_ms;  /* since when our card says that we relay */
};

/* What the documents say besides the settings. All is borrowed. The lists are sorted, as in card.h. */
struct announce_inputs {
	const struct mta_monitor *mta;
	struct queue_level queue;
	struct bytes serves;    /* KEY16s of the friends whose mail we accept */
	struct bytes wanted;    /* KEY16s of the selected relays that are not left out of DNS */
	struct bytes reached;   /* relays that we have reached as a publisher */
	uint64_t peer_card_seq; /* the highest seq of a card of ours that a peer has shown */
	bool is_ipv4_only;      /* the home's server cannot be shown an IPv6 client (SPEC 10.5) */
};

/* Signs, installs and pushes the documents that are due. Calling it early is harmless. */
void announce_run(struct announce *announce, struct context *ctx, struct members *members,
        const struct peers *peers, const struct announce_inputs *inputs);

/* Returns the monotonic time (ms) at which announce_run() next has work. */
int64_t announce_deadline(const struct announce *announce, const struct context *ctx,
        const struct members *members, const struct announce_inputs *inputs);

/* Returns true while another running server signs beacons with our key. */
bool announce_is_cloned(const struct announce *announce, const struct context *ctx);
