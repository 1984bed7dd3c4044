/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Liveness: finds within a minute which members have gone, without any traffic of its own (SPEC 7.9).
 *
 * Friends exchange keepalives anyway. Each member lists in its beacon the friends that it "hears" (their
 * session is up, or ended only moments ago), and signs a new beacon when that list changes. A member is cut
 * off if no chain of friends who hear each other leads from us to it. So only all of its friends together can
 * make a member look dead, and they could already do so by dropping its beacons. One friend can make a dead
 * member look connected, but not alive: its own beacon still expires.
 *
 * Rejected: beacons every 15 s. With 20 relays every member would receive gigabytes of them in a month.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/peers.h"

/* A zeroed struct is valid, and lists no friend as heard. */
struct liveness {
	uint8_t heard[CARD_FRIENDS_MAX][HEARD_SIZE]; /* sorted: the friends that we hear, for our beacon */
	unsigned heard_count;
	uint64_t members_generation; /* members.generation + heard_generation at the latest search */
	uint64_t peers_generation;   /* peers.generation when `heard` was built */
	int64_t listed_ms;           /* monotonic: when `heard` was made */
};

/* Returns the friends that we hear, encoded for beacon.heard. Valid until the next liveness_run(). */
struct bytes liveness_heard(const struct liveness *liveness);

/* Lists the friends that we hear, and sets each member's `is_cut_off`. Returns false if nothing is new. */
bool liveness_run(struct liveness *liveness, const struct context *ctx, const struct peers *peers,
        struct members *members);

/* Returns the monotonic time (ms) at which liveness_run() next has work, or NEVER_MS. */
int64_t liveness_deadline(const struct liveness *liveness, const struct peers *peers);
