/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay roster: the friends whose mail the ingress admits (SPEC 9.1), and the file that lists them for the
 * ingress.
 *
 * A friend is on the roster from when our card selects it as a relay, until ROSTER_GRACE_S after our card
 * drops it, or until it says FAREWELL (SPEC 7.6). Its pin and public addresses are taken from its own card.
 * Blocking is not decided here: the ingress reads the files `blocked` and `friends` itself, so that changes
 * take effect while meshd is down, and so that undoing a block loses nothing.
 *
 * At startup the roster is restored from that file, not from the state DB. Otherwise a damaged DB would make
 * us forget former relays, and the mail in their queues would bounce.
 *
 * The same file has the pins of our exits (SPEC 9.11). They are not restored: an exit that can be reached
 * also sends its card again.
 *
 * Task: JOB_RELAY_ROSTER, also at each change.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/friend_removal.h"
#include "proto/task.h"

/*
 * How long a relay that we no longer select may still have our mail: a lease of 2 days, and the longest queue
 * lifetime. A friend whom the operator has denied or removed gets only FORMER_FRIEND_S.
 */
enum { ROSTER_GRACE_S = (2 + QUEUE_LIFETIME_MAX_DAYS) * 24 * 3600 };

/* All zeroes is an empty roster. */
struct relay_roster {
	struct admitted_relay *list; /* sorted by key */
	unsigned count;
	struct exit_pin exits[EXITS_MAX];
	unsigned exit_count;
	int64_t checked_ms;         /* for the file; see struct roster_request */
	uint64_t inputs_generation; /* of the cards and settings that `list` follows */
};

/* Frees the list. */
void relay_roster_fini(struct relay_roster *roster);

/* Adds an entry that was read from the file at startup. Call it before the first relay_roster_run(). */
void relay_roster_restore(struct relay_roster *roster, const struct admitted_relay *relay);

/* Updates the roster from our card and our friends' cards, and asks for a write if it has changed. */
void relay_roster_run(struct relay_roster *roster, struct context *ctx,
        const struct friend_removals *removals, const struct members *members);

/* Returns true if `key` has an entry that has not expired. */
bool relay_roster_has(
        const struct relay_roster *roster, const struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Fills in a write of the file. */
bool relay_roster_prepare(const struct relay_roster *roster, struct job_request *request);
