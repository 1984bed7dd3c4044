/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Warnings cover every problem other than a local domain's diagnosis. summary.h combines both.
 *
 * Other members have limited influence here (SPEC 12.2). A warning based on a peer's report identifies that
 * peer and clears when the report is no longer repeated. The few warnings that non-friends can cause are
 * listed last and never affect the summary.
 *
 * Log events: EVENT_WARNING_RAISED, EVENT_WARNING_CLEARED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/health/diagnosis/path_check.h"
#include "proto/health/scan.h"

/* Zero-initialize before use. */
struct warnings {
	struct finding *list; /* warnings about this server come first */
	unsigned count;
	unsigned hidden_count;    /* further entries in `list`, which another finding explains */
	bool awaits_first_friend; /* we had no friends, and none has connected since */
	struct health_timer timer;
};

/* Frees the contents of `warnings`. */
void warnings_fini(struct warnings *warnings);

/* Evaluates all warnings if the timer is due (health_timer_is_due()). Call path_checks_run() first. */
void warnings_run(struct warnings *warnings, struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks);

/* Returns the monotonic time (ms) by which warnings_run() must be called again. */
int64_t warnings_deadline(const struct warnings *warnings);

/*
 * Returns the warning that explains why a relay is unreached, such as the loss of the publisher that probed
 * it. Returns `finding` if there is none, or if it is not FINDING_RELAY_UNREACHED.
 */
const struct finding *warnings_root_cause(const struct warnings *warnings, const struct context *ctx,
        const struct health_inputs *inputs, const struct finding *finding);
