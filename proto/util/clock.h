/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Time as the core sees it: the caller reads the clocks and passes the values in. Pure.
 *
 * Timers use monotonic time. Whatever is signed or persisted uses wall time. The two are never converted.
 */
#pragma once

#include <stdint.h>

struct timestamp {
	int64_t mono_ms; /* since an arbitrary start; never decreases */
	int64_t wall_ms; /* since 1970 UTC; may jump either way */
};

/* Deadline meaning "not scheduled". Do not add to it, or it will overflow. */
#define NEVER_MS INT64_MAX

/* Returns the earlier time, or the shorter duration. */
static inline int64_t min_ms(int64_t a_ms, int64_t b_ms)
{
	return a_ms < b_ms ? a_ms : b_ms;
}

/* Returns the later time, or the longer duration. */
static inline int64_t max_ms(int64_t a_ms, int64_t b_ms)
{
	return a_ms > b_ms ? a_ms : b_ms;
}

/*
 * Returns the next delay of an exponential backoff: `first_ms` if `previous_ms` is 0, else twice
 * `previous_ms`, but at most `limit_ms`.
 */
static inline int64_t backoff_next(int64_t previous_ms, int64_t first_ms, int64_t limit_ms)
{
	return min_ms(previous_ms > 0 ? 2 * previous_ms : first_ms, limit_ms);
}
