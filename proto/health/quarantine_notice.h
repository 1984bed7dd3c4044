/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Quarantine notice: decides when to tell the postmaster that messages were quarantined (SPEC 9.7).
 *
 * Their senders got no bounce, so nobody else knows. A notice is due when the quarantine has a message that
 * is newer than the last notice, and at most once a day, also across restarts.
 *
 * Task: JOB_QUARANTINE_NOTICE. Effects: EFFECT_PERSIST.
 * Log events: EVENT_QUARANTINE_NOTICE.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/ingress/ingress_monitor.h"

#define PERSIST_QUARANTINE_NOTICE "quarantine-notice"

/* All zeroes: no notice was ever sent. */
struct quarantine_notice {
	struct notice_record {
		uint64_t sent_s;   /* since 1970: when the last notice was sent; 0: never */
		uint64_t newest_s; /* since 1970: the newest message that it covered */
	} last;
	bool is_restored;      /* the pause has yet to be derived from `last` */
	uint64_t job_newest_s; /* since 1970: the newest message that the notice in flight covers */
};

/* Restores what was persisted. Ignores a value that it does not understand. */
void quarantine_notice_restore(struct quarantine_notice *notice, struct bytes value);

/* Asks for a notice if the quarantine has a new message. */
void quarantine_notice_run(
        struct quarantine_notice *notice, struct context *ctx, const struct ingress_monitor *ingress);

/* Fills in the notice. Returns false if there is no new message any more. */
bool quarantine_notice_prepare(struct quarantine_notice *notice, const struct context *ctx,
        const struct ingress_monitor *ingress, struct job_request *request);

/* Records that the notice was sent. Returns false if it was not. */
bool quarantine_notice_on_result(
        struct quarantine_notice *notice, struct context *ctx, const struct job_result *result);
