/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Time as the core sees it. Pure: time is an argument.
 * Monotonic milliseconds run timers, wall milliseconds go into statements; the two never convert.
 */
#pragma once

#include <stdint.h>

struct timestamp {
	int64_t mono_ms; /* since some start, never back */
	int64_t wall_ms; /* since 1970 UTC, may jump */
};

#define NEVER_MS INT64_MAX

static inline int64_t min_ms(int64_t a_ms, int64_t b_ms)
{
	return a_ms < b_ms ? a_ms : b_ms;
}

static inline int64_t max_ms(int64_t a_ms, int64_t b_ms)
{
	return a_ms > b_ms ? a_ms : b_ms;
}

/* The wait after wait_ms (0: there was none yet) in a row that doubles, but is never longer than last_ms. */
static inline int64_t backoff_next(int64_t wait_ms, int64_t first_ms, int64_t last_ms)
{
	return min_ms(wait_ms > 0 ? 2 * wait_ms : first_ms, last_ms);
}
