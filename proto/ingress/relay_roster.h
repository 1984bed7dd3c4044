/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay roster: the friends allowed to deliver to our ingress (SPEC 9.1), and the file that passes this list
 * to the ingress.
 *
 * A friend joins the roster when our card selects it as a relay. It leaves ROSTER_GRACE_S after being
 * deselected, or when it sends FAREWELL (SPEC 7.6). Its pin and public addresses come from its card. Blocking
 * is not handled here: the ingress reads the `blocked` and `friends` files directly, so changes take effect
 * while meshd is down and unblocking loses nothing.
 *
 * At startup the roster is restored from its file rather than the state DB. Otherwise a corrupt DB would make
 * us forget former relays, and their queued mail would bounce.
 *
 * The file also lists our exits, which exit_monitor.h adds.
 *
 * Task: JOB_RELAY_ROSTER, periodically and on every change.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/friend_removal.h"
#include "proto/task.h"

/*
 * How long a deselected relay may still hold our mail: the 2-day lease plus the maximum queue lifetime. A
 * denied or removed friend only gets FORMER_FRIEND_S.
 */
enum { ROSTER_GRACE_S = (2 + QUEUE_LIFETIME_MAX_DAYS) * 24 * 3600 };

/* Zero-initialize before use. */
struct relay_roster {
	struct admitted_relay *list; /* sorted by key */
	unsigned count;
	int64_t checked_ms;         /* copied to struct roster_request */
	uint64_t inputs_generation; /* generation of the cards and settings that `list` was built from */
};

void relay_roster_fini(struct relay_roster *roster);

/* Adds an entry that was read from the file at startup. Call it before the first relay_roster_run(). */
void relay_roster_restore(struct relay_roster *roster, const struct admitted_relay *relay);

/* Updates the roster from our card and our friends' cards, and schedules a write if it changed. */
void relay_roster_run(struct relay_roster *roster, struct context *ctx,
        const struct friend_removals *removals, const struct members *members);

/* Returns true if `key` has an entry that has not expired. */
bool relay_roster_has(
        const struct relay_roster *roster, const struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Fills in the JOB_RELAY_ROSTER request that writes the file. */
bool relay_roster_prepare(const struct relay_roster *roster, struct job_request *request);
