/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides when to notify the postmaster about quarantined messages (SPEC 9.7).
 *
 * The senders get no bounce, so this is the only notification. A notice is due when the quarantine has a
 * message newer than the last notice, but at most once a day, even across restarts. While the relays are
 * delivering a backlog, the notice waits up to an hour, so that it reports all of the rejected mail.
 *
 * Task: JOB_QUARANTINE_NOTICE. Effects: EFFECT_PERSIST.
 * Log events: EVENT_QUARANTINE_NOTICE.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/inputs.h"

#define PERSIST_QUARANTINE_NOTICE "quarantine-notice"

/* All zeroes: no notice was ever sent. */
struct quarantine_notice {
	struct notice_record {
		uint64_t sent_s;   /* when the last notice was sent (Unix time), or 0 */
		uint64_t newest_s; /* Unix time of the newest message in that notice */
	} last;
	bool is_restored;      /* `last` was just restored; the daily limit is not applied yet */
	uint64_t job_newest_s; /* Unix time of the newest message in the notice being sent */
	int64_t patience_ms; /* monotonic: when the next notice stops waiting for a backlog; 0: none is due */
};

/* Restores what was persisted. Ignores invalid records. */
void quarantine_notice_restore(struct quarantine_notice *notice, struct bytes value);

/* Schedules a notice if one is due. */
void quarantine_notice_run(
        struct quarantine_notice *notice, struct context *ctx, const struct health_inputs *inputs);

/* Builds the notice request. Returns false if no notice is due any longer. */
bool quarantine_notice_prepare(struct quarantine_notice *notice, const struct context *ctx,
        const struct health_inputs *inputs, struct job_request *request);

/* Records that the notice was sent. Returns false if it was not. */
bool quarantine_notice_on_result(
        struct quarantine_notice *notice, struct context *ctx, const struct job_result *result);
