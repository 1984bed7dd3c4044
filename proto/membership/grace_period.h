/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Grace period: a publisher keeps a member's name in the zone for 14 days after the member stops being
 * admitted (SPEC 7.5), whether a friendship ended, a link was blocked, or members with larger shares filled
 * the table. Mail keeps flowing while the member looks for another friend.
 *
 * Anyone can create and discard fake members, so the number of grace periods is capped, and the members with
 * the longest tenure are kept. Ranking by share would not work, because one share can be handed to any number
 * of keys in turn.
 *
 * A relay in its grace period is only probed at an address where it was reached before. Blocking the source
 * of fake members thus stops probes of third-party servers, while real relays stay in DNS.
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

/* Restores a PERSIST_TENURE record. Ignores invalid records. */
void grace_period_restore(struct members *members, struct bytes value);

/* Records and persists that a probe reached the member's relay at `address`. */
void grace_period_note_reached(
        struct context *ctx, struct member *member, enum family family, const struct address *address);

/* Returns the member's public address if it may be probed, or else an empty address. */
struct address grace_period_probed_address(const struct member *member, enum family family);

/*
 * Updates each entry's tenure (the period it was admitted for) and appends members in their grace period to
 * `members->ranked`. Call after a trust graph walk, while `is_member` is set only for admitted members.
 */
void grace_period_apply(struct members *members, struct context *ctx);
