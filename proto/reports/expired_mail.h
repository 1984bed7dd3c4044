/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tracks mail that expired in a relay's queue, both at the relay and at the mail's owner (SPEC 6.2).
 *
 * The owner may return months later and may no longer select the relay. The relay therefore repeats its
 * running totals for as long as the two are friends, and each side remembers how much it has already shown
 * its operator. No acknowledgment is needed, and losing state only repeats a warning.
 *
 * Effects: EFFECT_SEND, EFFECT_PERSIST. No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"
#include "proto/reports/feeds.h"

#define PERSIST_EXPIRY "expiry "

/* How long a warning lasts. Counts only meshd uptime and, at a relay, only while the owner is connected. */
enum { EXPIRY_SHOWN_HOURS = 7 * 24 };

/* One domain at one relay. This server is the relay, the owner, or both. */
struct expiry {
	uint8_t relay[KEY_SIZE];
	uint8_t owner[KEY_SIZE];
	struct expiry_counter counter;
	uint32_t new_count;  /* messages covered by the current warning; 0 if none */
	uint32_t hours_left; /* until that warning ends */
};

/* Zero-initialize before use. */
struct expired_mail {
	struct expiry *list;
	unsigned count;
	uint64_t generation;  /* incremented when a counter changes */
	int64_t next_hour_ms; /* when to count down `hours_left` next (monotonic), or 0 */
	struct feeds feeds;
};

/* Frees the contents of `expired`. */
void expired_mail_fini(struct expired_mail *expired);

/* Restores a record of kind PERSIST_EXPIRY. Ignores invalid records. */
void expired_mail_restore(struct expired_mail *expired, struct bytes value);

/* Records the expiry counters from a listing of the local relay's queue. */
void expired_mail_on_listing(struct expired_mail *expired, struct context *ctx, const struct routes *routes,
        const struct queue_result *listing);

/* Records the counters for local domains from a friend's EXPIRED message. */
bool expired_mail_on_message(struct expired_mail *expired, const struct received *received);

/* Returns the monotonic time (ms) at which expired_mail_run() next has work, or NEVER_MS. */
int64_t expired_mail_deadline(const struct expired_mail *expired);

/* Sends the reports that are due and ends the warnings that have been shown for long enough. */
void expired_mail_run(struct expired_mail *expired, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct routes *routes);
