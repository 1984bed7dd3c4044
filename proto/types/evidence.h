/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Evidence: the outcome and time of the most recent test.
 *
 * There are three states because the absence of a failure does not imply success. A test counts as untested
 * if it has not run, could not complete, is stale, or gave an unrecognized result.
 */
#pragma once

#include <stdint.h>

enum evidence_state {
	EVIDENCE_UNTESTED, /* zero, so that nothing is verified by default */
	EVIDENCE_VERIFIED,
	EVIDENCE_BROKEN,
};

struct evidence {
	enum evidence_state state;
	int64_t at_ms; /* monotonic: when the latest test ended; 0: no test has ended yet */
};

/* Returns the stable name of `state`, as in JSON. Static storage. */
static inline const char *evidence_state_name(enum evidence_state state)
{
	if (state == EVIDENCE_UNTESTED)
		return "untested";
	return state == EVIDENCE_VERIFIED ? "verified" : "broken";
}
