/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * MTA monitor: probes the relay's MTA, and caches whether it is up, its banner and its default TLS key.
 *
 * It probes every minute, and every 15 s while the MTA is down. Without a relay it probes nothing, since port
 * 25 may then be the operator's own server, and the MTA counts as down.
 *
 * Invariant: a failed probe never clears what is known.
 *
 * Effects: JOB_MTA_PROBE (one in flight).
 * Log events: EVENT_MTA_UP and EVENT_MTA_DOWN.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/membership/members.h"

/* All zeroes is a monitor without results, whose first probe is due at once. */
struct mta_monitor {
	bool is_known;            /* a probe has run since the start */
	bool is_up;               /* the MTA lets an SMTP transaction begin; false until `is_known` */
	bool is_deferring;        /* not up: it answers 4xx for trouble of its own, such as a full disk */
	int64_t since_ms;         /* monotonic: when `is_up` last changed */
	char reason[REASON_SIZE]; /* why it is down or not known; else "" */

	char banner[DOMAIN_LENGTH_MAX + 1]; /* host name in its greeting; "": unknown */
	struct mx_pins default_key;         /* pin of the TLS key last shown without SNI, if any */
	uint64_t generation;                /* changes with `is_known`, `is_up`, `banner` and `default_key` */

	uint64_t job_id; /* the probe in flight; 0: none */
	int64_t next_probe_ms;
};

/* Takes the banner and the default key from our last card. They hold until a probe finds others. */
void mta_monitor_restore(struct mta_monitor *mta, const struct card *last);

/*
 * Returns the pins for our card: our MX keys, then the MTA's default key. The default key is for senders that
 * check DANE but send no SNI.
 */
struct mx_pins mta_announced_pins(const struct mta_monitor *mta, const struct settings *settings);

/* Schedules a probe now, or after the one in flight. */
void mta_monitor_refresh(struct mta_monitor *mta);

/* Returns the monotonic time (ms) of the next periodic probe, or NEVER_MS while one is in flight. */
int64_t mta_monitor_deadline(const struct mta_monitor *mta);

/* Starts a probe if one is due. */
void mta_monitor_run(struct mta_monitor *mta, struct context *ctx);

/* Stores the result of JOB_MTA_PROBE, which is borrowed. */
void mta_monitor_on_result(struct mta_monitor *mta, struct context *ctx, const struct job_result *result);
