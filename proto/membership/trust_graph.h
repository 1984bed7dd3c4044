/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Trust graph: decides who is a member, and which share of our resources each member has (SPEC 7.1, 7.2).
 *
 * A member is a key that a path of mutual friendships connects to us. Keys cost nothing, so any member can
 * invent any number of others. The table is bounded, and the invented ones must not take the place of others.
 *
 * Shares. We have share 1. Each member keeps one equal part of the share that reaches it, and passes one to
 * each friend that it introduces. Of several paths the one with the greatest share counts. So the keys that a
 * member invents only divide that member's own share among them, and nobody can lower the share of an honest
 * path. Rate limits, probes and the places in bounded record sets follow the shares.
 *
 * Admission. The MEMBERS_MAX keys with the greatest shares are admitted, whoever came first. The shares sum
 * to 1 at most, so nobody can displace a member that has 1 / MEMBERS_MAX. One that is displaced, or loses its
 * last path, keeps its name in the zone for a time (grace_period.h).
 *
 * Rejected: reserved entries for members with small shares. Invented members took them first, and kept them.
 *
 * Log events: EVENT_MEMBER_ADDED, EVENT_MEMBER_REMOVED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

enum {
	MEMBERS_MAX = 1024,    /* admitted ones, ourselves included */
	CANDIDATES_MAX = 1024, /* entries for listed keys that are not members yet (SPEC 7.3) */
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

/*
 * Returns true if mutual friendships lead to one of `publishers`, a sorted set of keys without ours. If it is
 * empty, any member whose card has a DNSSEC key counts: its name server may be a hidden primary.
 */
bool trust_graph_has_path(const struct members *members, struct bytes publishers);
