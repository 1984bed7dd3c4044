/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The grace period: a publisher keeps a member's name in the zone for 14 days after it has ceased to admit
 * that member (SPEC 7.5). The cause does not matter: a friendship has ended, a link was blocked, or members
 * with greater shares have filled the table. The member's mail flows meanwhile, and it can find another
 * friend.
 *
 * Anybody can invent members and drop them again, so the number is bounded. Those who were admitted for the
 * longest time stay. Rejected: those with the greatest shares, since one share can be passed on to any number
 * of keys in turn.
 *
 * A relay in its grace period is probed only at an address where it was reached before. So the operator who
 * blocks the inventor of members also ends the probes of other people's servers, and real relays stay in DNS.
 *
 * Effects: EFFECT_PERSIST under PERSIST_TENURE.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

#define PERSIST_TENURE "tenure "

enum {
	GRACE_PERIOD_S = 14 * 24 * 3600,
	GRACE_MEMBERS_MAX = 1024,
};

/* Restores a record of kind PERSIST_TENURE. Ignores one that it does not understand. */
void grace_period_restore(struct members *members, struct bytes value);

/* Notes, also for the next start, that a probe has found the relay of `member` at `address`. */
void grace_period_note_reached(
        struct context *ctx, struct member *member, enum family family, const struct address *address);

/* Returns the public address of `member` that may be probed; length 0: there is none. */
struct address grace_period_probed_address(const struct member *member, enum family family);

/*
 * Updates each entry's tenure, and appends the members in their grace period to `members->ranked`. Call it
 * when a walk of the trust graph has set `is_member` for exactly the admitted ones.
 */
void grace_period_apply(struct members *members, struct context *ctx);
