/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay roster: the friends whose mail the ingress admits (SPEC 9.1), and the file that lists them for the
 * ingress.
 *
 * A friend is on the roster from when our card selects it as a relay, until ROSTER_GRACE_S after our card
 * drops it. Its pin and public addresses are taken from its own card. Blocking is not decided here: the
 * ingress reads the files `blocked` and `friends` itself, so that changes take effect while meshd is down,
 * and so that undoing a block loses nothing.
 *
 * At startup the roster is restored from that file, not from the state DB. Otherwise a damaged DB would make
 * us forget former relays, and the mail in their queues would bounce.
 *
 * Effects: JOB_RELAY_ROSTER (one in flight; at each change, hourly, and with back-off after a failure).
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

/* A former relay may accept our mail for 2 more days (SPEC 8.7), and then keep it queued for 14 days. */
enum { ROSTER_GRACE_S = (2 + 14) * 24 * 3600 };

/* All zeroes is an empty roster that is due to be written. */
struct relay_roster {
	struct admitted_relay *list; /* sorted by key */
	unsigned count;
	uint64_t inputs_generation; /* of the cards and settings that `list` follows */

	uint64_t job_id; /* the write in flight; 0: none */
	int64_t next_write_ms, backoff_ms;
	bool has_failed;          /* the latest write failed */
	char reason[REASON_SIZE]; /* why it failed */
};

/* Frees the list. */
void relay_roster_fini(struct relay_roster *roster);

/* Adds an entry that was read from the file at startup. Call it before the first relay_roster_run(). */
void relay_roster_restore(struct relay_roster *roster, const struct admitted_relay *relay);

/* Schedules a write now, or after the one in flight. */
void relay_roster_refresh(struct relay_roster *roster);

/* Updates the roster from our card and our friends' cards, and starts a write if one is due. */
void relay_roster_run(struct relay_roster *roster, struct context *ctx, const struct members *members);

/* Returns the monotonic time (ms) of the next write, or NEVER_MS while one is in flight. */
int64_t relay_roster_deadline(const struct relay_roster *roster);

/* Takes the result of JOB_RELAY_ROSTER, which is borrowed. */
void relay_roster_on_result(
        struct relay_roster *roster, const struct context *ctx, const struct job_result *result);
