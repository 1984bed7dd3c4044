/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Evidence: what the latest test of something has shown, and when.
 *
 * There are three states, because the absence of a failure proves no success. A test that has not run, has
 * failed for a reason of its own, is too old, or whose result is not understood, proves nothing.
 */
#pragma once

#include <stdint.h>

enum evidence_state {
	EVIDENCE_UNTESTED, /* zero, so that nothing is proven by default */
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
	return state == EVIDENCE_VERIFIED ? "proven" : "broken";
}
