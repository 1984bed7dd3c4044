/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Trust graph: decides who is a member and what share of our resources each member gets (SPEC 7.1, 7.2).
 *
 * A member is a key connected to us by a path of mutual friendships. Keys are free, so any member can create
 * unlimited fake members (a Sybil attack). The table is bounded, and fake members must not displace real
 * ones.
 *
 * Shares. We start with a share of 1. Each member splits the share it receives equally between itself and the
 * friends it introduces. If there are several paths, the largest share wins. Fake members therefore only
 * dilute their creator's share, and cannot reduce the share of an honest path. Rate limits, probes and slots
 * in bounded record sets are allocated by share.
 *
 * Admission. The MEMBERS_MAX keys with the largest shares are admitted, regardless of arrival order. Shares
 * sum to at most 1, so a member with 1 / MEMBERS_MAX cannot be displaced. A member that is displaced or
 * disconnected keeps its name in the zone for a while (grace_period.h).
 *
 * No slots are reserved for members with small shares, because fake members would take and keep them.
 *
 * Log events: EVENT_MEMBER_ADDED, EVENT_MEMBER_REMOVED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

enum {
	MEMBERS_MAX = 1024,    /* admitted members, including this node */
	CANDIDATES_MAX = 1024, /* entries for listed keys that are not members yet (SPEC 7.3) */
};

/*
 * Updates the table from the settings and installed cards: adds and removes entries, and sets the fields
 * owned by this module. Invalidates pointers to entries. Calling it early is harmless.
 */
void trust_graph_run(struct members *members, struct context *ctx);

/* Returns the monotonic time (ms) at which trust_graph_run() next has work. */
int64_t trust_graph_deadline(const struct members *members);

/*
 * Returns the friend that is a single point of failure between us and `publishers` (sorted keys of KEY_SIZE
 * bytes): without it, our cards and beacons would reach none of them. If that friend is itself the only
 * publisher, a second path to it counts as redundancy.
 *
 * Returns NULL if there is no such friend, if we are a publisher, or if no publisher is connected at all.
 */
const struct member *trust_graph_only_link(const struct members *members, struct bytes publishers);

/*
 * Finds friend requests: members whose cards list us but who are not in our `friends` file. Writes up to
 * `max` to `requests`, largest share first, and returns the count.
 */
unsigned trust_graph_friend_requests(
        const struct members *members, const struct member **requests, unsigned max);

/*
 * Returns true if mutual friendships connect us to any of `publishers`, a sorted set of keys that excludes
 * ours. If the set is empty, any member with a DNSSEC key in its card counts, since it may run a hidden
 * primary.
 */
bool trust_graph_has_path(const struct members *members, struct bytes publishers);
