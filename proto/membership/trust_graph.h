/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Trust graph: decides who is a member, and which share of our resources each member has (SPEC 7.2 to 7.5).
 *
 * A member is a key that a path of mutual friendships connects to us. Keys cost nothing, so any member can
 * invent any number of others. The table is bounded, and the invented ones must not take the place of others.
 *
 * Shares. We have share 1. Each member keeps one equal part of the share that reaches it, and passes one to
 * each friend that it introduces. Of several paths the one with the greatest share counts. So the keys that a
 * member invents only divide that member's own share among them, and nobody can lower the share of an honest
 * path. Rate limits, probes and the places in bounded record sets follow the shares.
 *
 * Admission. A share of at least 1 / SHARED_PLACES admits a member, so at most SHARED_PLACES enter in this
 * way. A member with less needs a seat: one of the table entries that are reserved for its sponsor, our
 * friend at the start of its path. It keeps the seat for as long as it stays connected.
 *
 * Rejected: one common quota for each of our friends and all members behind it. A single hostile member among
 * those could use it up for all the others.
 *
 * Log events: EVENT_MEMBER_ADDED, EVENT_MEMBER_REMOVED, EVENT_MEMBER_TURNED_AWAY.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

enum {
	SHARED_PLACES = 1024,
	SEATS_MAX = 1024, /* reserved table entries, divided equally among our friends */
	/* Seats that each friend may fill even if its equal part is smaller, while any are free. */
	SPONSOR_SEATS_MIN = 32,
	MEMBERS_MAX = SHARED_PLACES + SEATS_MAX,
	CANDIDATES_MAX = 1024, /* entries for listed keys that are not members yet (SPEC 7.6) */
};

/*
 * Brings the table up to date with the settings and the installed cards: adds and removes entries, and sets
 * their fields that belong to this module. Invalidates pointers to entries. Calling it early is harmless.
 */
void trust_graph_run(struct members *members, struct context *ctx);

/* Returns the monotonic time (ms) at which trust_graph_run() next has work. */
int64_t trust_graph_deadline(const struct members *members);

/*
 * Returns the only friend through whom our cards and beacons reach `publishers` (keys of KEY_SIZE bytes,
 * sorted): without it, no path of mutual friendships leads to any of them. If that friend is itself the only
 * publisher, a second path to it is enough.
 *
 * Returns NULL if there is no such friend, if we publish, or if no publisher is connected at all.
 */
const struct member *trust_graph_sole_link(const struct members *members, struct bytes publishers);

/*
 * Finds the friend requests: members whose cards name us, and whom our `friends` file does not name. Writes
 * at most `max` to `requests`, those with the greatest share first, and returns their number.
 */
unsigned trust_graph_friend_requests(
        const struct members *members, const struct member **requests, unsigned max);
