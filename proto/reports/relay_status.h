/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay status: what friends have reported to this member. Its relays report
 * the domains that they don't accept (ACCEPT_STATUS) and the mail that they
 * have queued (QUEUE) or lost (QUEUE_LOSS). Those that are exits also report on its outbound mail
 * (EXIT_STATUS).
 *
 * A report is one friend's unverified statement. No route and no record depends on it, and code that displays
 * it must name the friend: even a `reason` that reads like a reply of our own MTA is the friend's text. A
 * report is dropped when it is no longer repeated, and when its sender is no longer entitled to send it (for
 * example, it is no longer our relay).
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

/* All that one friend currently reports. Each part ends at its monotonic `*_expires_ms`; 0: it is absent. */
struct relay_report {
	uint8_t relay[KEY_SIZE];

	struct domain_refusal *refusals; /* sorted; only domains that we claim */
	unsigned refusal_count;
	int64_t refusals_expire_ms;

	struct queue_stats *queued; /* sorted. A `count` of 0 stands for a probe that our home refused */
	unsigned queued_count;
	uint64_t lifetime_s;      /* for how long the relay keeps mail; 0: unknown */
	struct queue_quota quota; /* the relay's limit on our queued mail */
	bool is_home_failing;     /* its probes of our home fail */
	int64_t queued_expires_ms;

	int64_t lost_s;         /* by the relay's clock: when it found its queue deleted */
	uint32_t lost_messages; /* ours that it had last seen there */
	int64_t loss_expires_ms;

	struct exit_report exit; /* sanitised; read it with relay_status_exit() */
	int64_t exit_expires_ms;
};

/* All zeroes: no reports. */
struct relay_status {
	struct relay_report *reports; /* sorted by key */
	unsigned report_count;
	uint64_t members_generation; /* of the member table when the reports' senders were last checked */
};

/* Frees all reports. */
void relay_status_fini(struct relay_status *status);

/* Returns what this friend reports, or NULL. Valid until the next non-const call. */
const struct relay_report *relay_status_get(const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/*
 * Returns what this friend reports as an exit. NULL: it is not an exit, or is not our relay. Valid
 * until the next non-const call.
 */
const struct exit_report *relay_status_exit(const struct relay_status *status, const uint8_t relay[KEY_SIZE]);

/* Returns why the relay doesn't accept our `domain`; ACCEPT_OK if it has reported no reason. */
enum accept_status relay_status_accepts(
        const struct relay_status *status, const uint8_t relay[KEY_SIZE], const char *domain);

/* Stores one of these messages, if its sender is entitled to send it. */
bool relay_status_on_message(struct relay_status *status, const struct received *received);

/* Returns the monotonic time (ms) at which a report next expires, or NEVER_MS. */
int64_t relay_status_deadline(const struct relay_status *status);

/* Drops the reports that have expired, or whose senders are no longer entitled to send them. */
void relay_status_run(struct relay_status *status, const struct context *ctx, const struct members *members);

/* Returns the name of `status` in JSON, such as "over_quota". Static storage. */
const char *accept_status_name(enum accept_status status);
