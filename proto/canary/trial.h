/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Trial: what the canaries through one relay have shown, and when the next one is due (SPEC 11.7).
 *
 * Only an arrival is good news. A canary that fails proves little by itself: its sender may be on a
 * blocklist, be greylisted, or lie. So failures form a series, in which other senders follow quickly. The
 * relay is broken once a series has lasted:
 *
 *   30 s    if the relay says 5xx, because mail bounces meanwhile
 *   8 min   while it says 4xx to a sender, because greylisting takes 5 min
 *   1 min   otherwise
 *
 * What senders report can change which of these times applies, and the text shown to the operator. A report
 * never makes a relay pass, and a false one does no more harm than dropping the canary would.
 *
 * No effects. All times are monotonic, and 0 means "never" or "not so".
 */
#pragma once

#include "proto/context.h"

enum {
	/*
	 * Between canaries through a working relay; up to 250 s with jitter. Chosen so that a relay that
	 * breaks leaves DNS within 15 minutes: this interval, the longest series of failures, one retry and
	 * the TTL.
	 */
	CANARY_INTERVAL_MS = 200 * 1000,
	CANARY_VALID_MS = 15 * 60 * 1000, /* an arrival proves the relay for this long */
};

struct canary_failure {
	enum canary_outcome outcome; /* CANARY_NONE: there is none */
	uint8_t sender[KEY_SIZE];
	char reply[REASON_SIZE]; /* the relay's reply or the error, by the sender's account */
	int64_t at_ms;
};

/* The canaries that have failed since the last arrival. Those that were not sent do not count. */
struct failure_series {
	int64_t since_ms;
	struct canary_failure last; /* the latest failure; an unreported one never replaces a reply */
	bool has_quorum;            /* we have sent one of them ourselves, or two different friends have */
	bool has_two_witnesses;     /* a second sender has reported a failure */
	bool is_deferred;           /* the latest reply to `deferred_sender` was 4xx */
	uint8_t deferred_sender[KEY_SIZE];
	uint8_t first_sender[KEY_SIZE];
};

/* All zeroes is a relay that was never tried, and is due. */
struct trial {
	bool has_passed;    /* a canary has arrived, or our last card before the start published the relay */
	int64_t arrived_ms; /* the latest arrival */
	struct failure_series series;
	bool is_broken;           /* the series has lasted for the time given at the top of this file */
	int64_t unsent_ms;        /* since then no sender was able to send */
	bool is_untestable;       /* no sender was able to send for 30 s; for 1 h after a failure */
	int64_t excused_until_ms; /* a missing report was ignored; until then no other is */

	unsigned retries; /* canaries that have ended since the last arrival, sent or not */
	int64_t due_ms, backoff_ms;
};

/* Notes that a canary has arrived, however late. Clears all failures. */
void trial_pass(struct trial *trial, struct context *ctx);

/* Notes that the canary which was asked for at `asked_ms` has not arrived, and schedules the next. */
void trial_fail(struct trial *trial, const struct context *ctx, const struct canary_failure *failure,
        int64_t asked_ms);

/*
 * Forgets failures that have not yet made the relay broken. Call it while a fault of ours keeps all canaries
 * from arriving.
 */
void trial_suspend(struct trial *trial);

/*
 * Returns true if a canary has arrived within CANARY_VALID_MS, and no series of failures casts doubt on it.
 */
bool trial_is_proven(const struct trial *trial, int64_t now_ms);

/*
 * Returns true if the relay is to leave DNS (SPEC 11.8): it is broken, and either enough senders have tried
 * or it has never passed.
 */
static inline bool trial_has_failed(const struct trial *trial)
{
	return trial->is_broken && (trial->series.has_quorum || !trial->has_passed);
}
