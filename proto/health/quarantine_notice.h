/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Quarantine notice: decides when to tell the postmaster that messages were quarantined (SPEC 9.7).
 *
 * Their senders got no bounce, so nobody else knows. A notice is due when the quarantine has a message that
 * is newer than the last notice, and at most once in NOTICE_INTERVAL_MS, also across restarts.
 *
 * Effects: JOB_QUARANTINE_NOTICE (one in flight, retried with back-off); EFFECT_PERSIST.
 * Log events: EVENT_QUARANTINE_NOTICE.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/ingress/ingress_monitor.h"

#define PERSIST_QUARANTINE_NOTICE "quarantine-notice"

enum { NOTICE_INTERVAL_MS = 24 * 3600 * 1000 };

/* All zeroes: no notice was ever sent. */
struct quarantine_notice {
	struct notice_record {
		uint64_t sent_s;   /* since 1970: when the last notice was sent; 0: never */
		uint64_t newest_s; /* since 1970: the newest message that it covered */
	} last;
	bool is_restored;   /* `allowed_ms` has yet to be derived from `last` */
	int64_t allowed_ms; /* monotonic: no notice before then */
	int64_t backoff_ms;

	uint64_t job_id;       /* the notice in flight; 0: none */
	uint64_t job_newest_s; /* since 1970: the newest message that this notice covers */
};

/* Restores what was persisted. Ignores a value that it does not understand. */
void quarantine_notice_restore(struct quarantine_notice *notice, struct bytes value);

/* Starts a notice if one is due. Calling it early is harmless. */
void quarantine_notice_run(
        struct quarantine_notice *notice, struct context *ctx, const struct ingress_monitor *ingress);

/* Returns the monotonic time (ms) at which quarantine_notice_run() next has work, or NEVER_MS. */
int64_t quarantine_notice_deadline(const struct quarantine_notice *notice, const struct context *ctx,
        const struct ingress_monitor *ingress);

/* Takes the result of JOB_QUARANTINE_NOTICE, which is borrowed. */
void quarantine_notice_on_result(
        struct quarantine_notice *notice, struct context *ctx, const struct job_result *result);
