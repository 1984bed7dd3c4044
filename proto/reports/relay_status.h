/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Stores the reports from our relays: domains they do not accept (ACCEPT_STATUS), mail they have queued
 * (QUEUE) or lost (QUEUE_LOSS) and, from exits, the state of our outbound mail (EXIT_STATUS).
 *
 * Reports are unverified, so no route or DNS record depends on them. Code that displays one must attribute
 * it: even a `reason` that looks like a reply from our own MTA was written by the friend. A report is dropped
 * when it is not refreshed or its sender is no longer our relay.
 *
 * Log events: EVENT_MESSAGE_REJECTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/peer/peers.h"

struct domain_refusal {
	char domain[DOMAIN_LENGTH_MAX + 1];
	enum accept_status status;
};

/* One friend's current reports. Each part expires at its monotonic `*_expires_ms`, which is 0 if absent. */
struct relay_report {
	uint8_t relay[KEY_SIZE];

	struct domain_refusal *refusals; /* sorted; only domains that we claim */
	unsigned refusal_count;
	struct domain_list unclaimed; /* domains with ACCEPT_UNCLAIMED; they expire with `refusals` */
	int64_t refusals_expire_ms;

	struct queue_stats *queued; /* sorted; a `count` of 0 describes a failed probe of our home */
	unsigned queued_count;
	uint64_t lifetime_s;  /* the relay's queue lifetime; 0 if unknown */
	bool is_home_failing; /* its probes of our home fail */
	int64_t queued_expires_ms;

	int64_t lost_s;         /* when the relay found its queue deleted, by its own clock */
	uint32_t lost_messages; /* our messages in its last listing before that */
	int64_t loss_expires_ms;

	struct exit_report exit; /* sanitized; read it with relay_status_exit() */
	int64_t exit_expires_ms;
};

/* Zero-initialize before use. */
struct relay_status {
	struct relay_report *reports; /* sorted by key */
	unsigned report_count;
	uint64_t members_generation; /* member generation at the last check of the senders */
};

/* Frees all reports. */
void relay_status_fini(struct relay_status *status);

/* Returns what this friend reports, or NULL. Valid until the next non-const call. */
const struct relay_report *relay_status_get(const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/* Returns the friend's exit report, or NULL if there is none. Valid until the next non-const call. */
const struct exit_report *relay_status_exit(const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/* Like relay_status_exit(), but also for a friend that has stopped being an exit and is draining its queue.
 */
const struct exit_report *relay_status_exit_queue(
        const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/* Returns why the relay doesn't accept our `domain`; ACCEPT_OK if it has reported no reason. */
enum accept_status relay_status_accepts(
        const struct relay_status *status, const uint8_t relay[KEY_SIZE], const char *domain);

/* Stores a report message, provided that it comes from one of our relays. */
bool relay_status_on_message(struct relay_status *status, const struct received *received);

/* Returns the monotonic time (ms) at which a report next expires, or NEVER_MS. */
int64_t relay_status_deadline(const struct relay_status *status);

/* Drops the reports that have expired, or whose senders are no longer entitled to send them. */
void relay_status_run(struct relay_status *status, const struct context *ctx, const struct members *members);

/* Returns the name of `status` in JSON, such as "over_quota". Static storage. */
const char *accept_status_name(enum accept_status status);
