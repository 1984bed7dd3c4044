/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Signs our card and beacon and pushes them to our peers (SPEC 4).
 *
 * Both are re-signed when their content changes, and the beacon is also refreshed every two minutes. After a
 * disk loss or a backward clock step, peers may hold one of our documents with a higher seq than ours, in
 * which case we supersede it. If that keeps happening, a clone of this server is running (SPEC 4.3).
 *
 * Log events: EVENT_CARD_TRUNCATED, EVENT_CLONE_DETECTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/mta/mta_monitor.h"
#include "proto/peer/gossip.h"
#include "proto/reports/queue_level.h"

/* Zero-initialize before use. Times are monotonic; 0 means never. */
struct announce {
	uint64_t inputs_generation; /* sum of the inputs' generations when the card was last checked */
	int64_t card_check_ms;      /* when to recheck the card even if no input changes */
	int64_t beacon_ms;          /* when our last beacon was signed */
	uint64_t beacon_seq;        /* seq of that beacon */
	unsigned conflicts;         /* consecutive beacons with our key that we had not signed */
	int64_t conflict_ms;        /* when the latest such beacon was noticed */
	int64_t relaying_since_ms;  /* when our card started offering relay service */
};

/* Document content that does not come from the settings. Pointers are borrowed; lists are sorted (card.h). */
struct announce_inputs {
	const struct mta_monitor *mta;
	struct queue_level queue;
	struct bytes serves;    /* KEY16s of the friends whose mail we accept */
	struct bytes wanted;    /* KEY16s of the selected relays that we want in DNS */
	struct bytes exits;     /* KEY16s of the exits that may hold our outbound mail */
	struct bytes reached;   /* relays that we have reached as a publisher */
	uint64_t peer_card_seq; /* highest seq that a peer has reported for our card */
	bool is_ipv4_only;      /* IPv6 client addresses cannot be passed to the mail server (SPEC 10.5) */
};

/* Signs, installs and pushes the documents that are due. Calling it early is harmless. */
void announce_run(struct announce *announce, struct context *ctx, struct members *members,
        const struct peers *peers, const struct announce_inputs *inputs);

/* Returns the monotonic time (ms) at which announce_run() next has work. */
int64_t announce_deadline(const struct announce *announce, const struct context *ctx,
        const struct members *members, const struct announce_inputs *inputs);

/* Returns the time between the routine beacons of `member`, assuming that it knows the same members. */
int64_t announce_interval_ms(const struct members *members, const struct member *member);

/* Returns true while another running server signs beacons with our key. */
bool announce_is_cloned(const struct announce *announce, const struct context *ctx);
