/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay roster: the friends whose mail the ingress admits (SPEC 9.1), and the file in which it reads them.
 *
 * A friend is on the roster from when our card selects it, until ROSTER_GRACE_S after it ceases to. Pin and
 * public addresses follow its card. Blocking is not decided here: the ingress reads `blocked` and `friends`
 * itself, so that they count while meshd is down, and so that undoing a block loses nothing.
 *
 * The file is also the roster's memory. With a damaged state DB we would forget former relays, and the mail
 * in their queues would bounce.
 *
 * Effects: JOB_RELAY_ROSTER (one in flight; at each change, hourly, and with back-off after a failure).
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

/* A relay accepts mail until its lease ends (2 days, SPEC 8.7), and then queues it for 14 days. */
enum { ROSTER_GRACE_S = (2 + 14) * 24 * 3600 };

/* All zeroes is an empty roster that is due to be written. */
struct relay_roster {
	struct admitted_relay *list; /* sorted by key */
	unsigned count;
	uint64_t inputs_generation; /* of the cards and settings that `list` follows */

	uint64_t job_id; /* the write in flight; 0: none */
	int64_t next_write_ms, backoff_ms;
	bool has_failed;          /* the latest write */
	char reason[REASON_SIZE]; /* why */
};

/* Frees the list. */
void relay_roster_fini(struct relay_roster *roster);

/* Adds an entry of the file as it was at the start. Call it before the first relay_roster_run(). */
void relay_roster_restore(struct relay_roster *roster, const struct admitted_relay *relay);

/* Schedules a write now, or after the one in flight. */
void relay_roster_refresh(struct relay_roster *roster);

/* Follows our card and those of our friends, and starts a write if one is due. */
void relay_roster_run(struct relay_roster *roster, struct context *ctx, const struct members *members);

/* Returns the monotonic time (ms) of the next write, or NEVER_MS while one is in flight. */
int64_t relay_roster_deadline(const struct relay_roster *roster);

/* Takes the result of JOB_RELAY_ROSTER, which is borrowed. */
void relay_roster_on_result(
        struct relay_roster *roster, const struct context *ctx, const struct job_result *result);
