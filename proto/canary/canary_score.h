/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Scores one relay by the canaries sent through it (SPEC 11.5).
 *
 * Only an arrival counts as success. A single failure means little, since the relay may be rebuilding its
 * lookup tables. Failed canaries are retried quickly, and the relay is marked broken once they have been
 * failing for CANARY_BROKEN_AFTER_MS.
 *
 * No effects. Times are monotonic; 0 means unset.
 */
#pragma once

#include "proto/context.h"

enum {
	CANARY_INTERVAL_MS = 200 * 1000, /* between canaries to a working relay; jitter adds up to 25% */
	CANARY_BROKEN_AFTER_MS = 30 * 1000,
	CANARY_VALID_MS = 15 * 60 * 1000, /* how long a relay stays verified after an arrival */
};

struct canary_failure {
	enum canary_outcome outcome; /* CANARY_NONE if nothing failed */
	struct reason reply;         /* the relay's reply, or the error */
	int64_t at_ms;
};

/* All zeroes for an untested relay. */
struct canary_score {
	int64_t arrived_ms;            /* when a canary last arrived */
	int64_t failing_ms;            /* send time of the first failed canary since that arrival */
	struct canary_failure failure; /* the latest failure, other than silence after `loses_mail` */
	bool is_broken;
	bool loses_mail; /* it is broken, and rejected or lost two canaries in a row */
	bool was_listed; /* our card listed the relay before the restart */
};

/* Records an arrival, however late, and clears all failures. */
void canary_score_pass(struct canary_score *score, const struct context *ctx);

/*
 * Records that the canary sent at `sent_ms` did not arrive. CANARY_NONE indicates a local error and does not
 * count against the relay.
 */
void canary_score_fail(struct canary_score *score, const struct canary_failure *failure, int64_t sent_ms);

/*
 * Discards recent failures, unless the relay is already broken. Call while a local problem blocks all
 * canaries.
 */
void canary_score_suspend(struct canary_score *score);

/* Returns true if a canary arrived within CANARY_VALID_MS and there have been no sustained failures since. */
bool canary_score_is_verified(const struct canary_score *score, int64_t now_ms);
