/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Trial: what the canaries through one relay have shown (SPEC 11.5).
 *
 * Only an arrival is good news. One failure proves little: the relay may be rewriting its lookup tables. So
 * more canaries follow quickly, and the relay is broken once they have failed for CANARY_BROKEN_AFTER_MS.
 *
 * No effects. All times are monotonic, and 0 means "never" or "not so".
 */
#pragma once

#include "proto/context.h"

enum {
	CANARY_INTERVAL_MS = 200 * 1000, /* through a working relay; up to 250 s with jitter */
	CANARY_BROKEN_AFTER_MS = 30 * 1000,
	CANARY_VALID_MS = 15 * 60 * 1000, /* an arrival proves the relay for this long */
};

struct canary_failure {
	enum canary_outcome outcome; /* CANARY_NONE: there is none */
	struct reason reply;         /* the relay's reply, or the error */
	int64_t at_ms;
};

/* All zeroes is a relay that was never tried. */
struct canary_score {
	int64_t arrived_ms;            /* the latest arrival */
	int64_t failing_ms;            /* when the first canary was sent that has failed since */
	struct canary_failure failure; /* the latest of these */
	bool is_broken;
	bool was_listed; /* by our last card before the start */
};

/* Notes that a canary has arrived, however late. Clears all failures. */
void canary_score_pass(struct canary_score *score, const struct context *ctx);

/*
 * Notes that the canary which was sent at `sent_ms` has not arrived. The outcome
 * CANARY_NONE is a fault of ours, and does not count against the relay.
 */
void canary_score_fail(struct canary_score *score, const struct canary_failure *failure, int64_t sent_ms);

/*
 * Forgets failures that have not yet made the relay broken. Call it while a fault of ours keeps all canaries
 * from arriving.
 */
void canary_score_suspend(struct canary_score *score);

/* Returns true if a canary has arrived within CANARY_VALID_MS, and no series of failures casts doubt on it.
 */
bool canary_score_is_verified(const struct canary_score *score, int64_t now_ms);
