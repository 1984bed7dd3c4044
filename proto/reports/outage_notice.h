/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Outage notices: a dead home cannot alert its operator, so one of its relays does (SPEC 8.14). This module
 * implements both sides. A member sends its `alert_to` address to its relays; a relay stores those addresses
 * and decides when to send a notice.
 *
 * Relays do not coordinate. Each one finds its position among the member's live relays and waits a day longer
 * than the previous one. Only one notice arrives at first, and the next relay covers for one that cannot
 * send.
 *
 * A friend could supply anyone's address, so the text is fixed and rate limits apply per friend. A new
 * address, outage or restart does not reset them.
 *
 * Task: JOB_OUTAGE_NOTICE. Effects: EFFECT_SEND, EFFECT_PERSIST.
 * Log events: EVENT_ALERT_ADDRESS_CHANGED, EVENT_OUTAGE_NOTICE.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"
#include "proto/reports/feeds.h"

#define PERSIST_OUTAGE "absence "

enum {
	OUTAGE_DELAY_S = 3600, /* how long a home is down before the first relay sends a notice */
	/* Delay between successive relays, and minimum interval between one relay's outage notices. */
	OUTAGE_DAY_S = 24 * 3600,
	EXPIRY_LEAD_S = 3 * OUTAGE_DAY_S, /* the first relay warns this long before a message bounces */
	EXPIRY_INTERVAL_S = 7 * OUTAGE_DAY_S,
};

/* Outage state for one friend. Times are Unix times; 0 means never. */
struct outage {
	uint8_t member[KEY_SIZE];
	char address[MAIL_ADDRESS_MAX + 1]; /* where to send notices; "" if none are wanted */
	uint64_t down_since_s;              /* when its home went down; 0 if it is up */
	uint64_t sent_s[NOTICE_KINDS];
	enum notice_kind job_kind; /* kind of the notice in flight; not persisted */
	bool is_due;               /* a notice has yet to be sent; not persisted */
};

/* Zero-initialize before use. */
struct outage_notices {
	struct outage *list; /* sorted by member */
	unsigned count;
	int64_t next_run_ms; /* when to check for due notices next (monotonic) */

	struct feeds feeds; /* sends our own alert address to our relays */
};

/* Frees the contents of `notices`. */
void outage_notices_fini(struct outage_notices *notices);

/* Restores a record of kind PERSIST_OUTAGE. Ignores invalid records. */
void outage_notices_restore(struct outage_notices *notices, struct bytes value);

/* Stores the address in an ALERT_ADDRESS message, if this server is a relay and the sender its friend. */
bool outage_notices_on_message(struct outage_notices *notices, const struct received *received);

/* Returns the seconds until the first of the member's queued messages expires; INT64_MAX if none will. */
int64_t seconds_until_mail_expires(const struct routes *routes, const struct queue_monitor *queue,
        const uint8_t member[KEY_SIZE], uint64_t now_s);

/* Returns the monotonic time (ms) at which outage_notices_run() next has work, or NEVER_MS. */
int64_t outage_notices_deadline(const struct outage_notices *notices);

/* Sends our alert address to our relays, tracks which homes are down, and schedules due notices. */
void outage_notices_run(struct outage_notices *notices, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct route_inputs *inputs);

/* Builds the notice request for `member`. Returns false if the notice is no longer due. */
bool outage_notices_prepare(struct outage_notices *notices, const struct context *ctx,
        const struct routes *routes, const struct route_inputs *inputs, const uint8_t member[KEY_SIZE],
        struct job_request *request);

/* Records that the notice was sent. Returns false if it was not. */
bool outage_notices_on_result(struct outage_notices *notices, struct context *ctx,
        const uint8_t member[KEY_SIZE], const struct job_result *result);
