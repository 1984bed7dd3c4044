/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * MTA monitor: probes the local MTA and caches whether it is up, its banner,
 * its TLS keys, and which domains are local.
 *
 * It probes every minute, every 15 s while the MTA is down, and at once when our domains, or those of a
 * friend that selects us as a relay, change.
 *
 * Invariant: a failed probe never clears what is known.
 *
 * Effects: JOB_MTA_PROBE (one in flight).
 * Log events: EVENT_MTA_UP and EVENT_MTA_DOWN at a relay; EVENT_MTA_DRIVER_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

/* All zeroes is a monitor without results, whose first probe is due at once. */
struct mta_monitor {
	bool is_known;            /* a probe has listed the local domains since the start */
	bool is_up;               /* the MTA lets an SMTP transaction begin; false until `is_known` */
	bool is_deferring;        /* not up: it answers 4xx for trouble of its own, such as a full disk */
	int64_t since_ms;         /* monotonic: when `is_up` last changed */
	char reason[REASON_SIZE]; /* why it is down or not known; else "" */
	bool has_driver_failed;   /* the MTA driver failed in the latest probe; `local` may be stale */

	char banner[DOMAIN_LENGTH_MAX + 1]; /* host name in its greeting; "": unknown */
	struct domain_name *local;          /* sorted: those of the probed domains that it handles itself */
	unsigned local_count;
	struct mx_pins pool_key;    /* pin of the key shown for pool names in the latest probe, if any */
	struct mx_pins default_key; /* pin of the TLS key last shown without SNI, if any */
	uint64_t generation; /* changes with `is_known`, `is_up`, `banner`, `local` and `default_key` */

	uint64_t job_id; /* the probe in flight; 0: none */
	int64_t next_probe_ms;
	uint64_t members_generation;     /* for which `request_hash` was last compared */
	uint8_t request_hash[HASH_SIZE]; /* of the domains in the latest probe */
};

/* Frees the list of local domains. */
void mta_monitor_fini(struct mta_monitor *mta);

/* Takes the banner and the default key from our last card. They hold until a probe finds others. */
void mta_monitor_restore(struct mta_monitor *mta, const struct card *last);

/* Returns true if the MTA has mailboxes, an alias or a transport of its own for `domain`. */
bool mta_has_domain(const struct mta_monitor *mta, const char *domain);

/* Returns true if the MTA shows one of our MX keys for names in the pool (SPEC 8.18). */
bool mta_shows_mx_key(const struct mta_monitor *mta, const struct settings *settings);

/*
 * Returns the pins for our card: our MX keys, then the MTA's default key. The default key is for senders that
 * check DANE but send no SNI.
 */
struct mx_pins mta_announced_pins(const struct mta_monitor *mta, const struct settings *settings);

/* Schedules a probe now, or after the one in flight. */
void mta_monitor_refresh(struct mta_monitor *mta);

/* Returns the monotonic time (ms) of the next periodic probe, or NEVER_MS while one is in flight. */
int64_t mta_monitor_deadline(const struct mta_monitor *mta);

/* Starts a probe if one is due, or if the set of claimed domains has changed. */
void mta_monitor_run(struct mta_monitor *mta, struct context *ctx, const struct members *members);

/* Stores the result of JOB_MTA_PROBE, which is borrowed. */
void mta_monitor_on_result(struct mta_monitor *mta, struct context *ctx, const struct job_result *result);
