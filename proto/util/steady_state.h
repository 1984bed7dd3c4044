/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Steady state: decides when periodic checks may slow down. Most failures follow a change, and an operator
 * who just changed something wants quick feedback, so checks run frequently for a while after any change or
 * failure. They then use longer intervals until the next change. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { STEADY_AFTER_MS = 15 * 60 * 1000 };

/* Returns true if STEADY_AFTER_MS has passed since the last change or failure. Times are monotonic. */
static inline bool is_steady_since(int64_t changed_ms, int64_t now_ms)
{
	return now_ms - changed_ms >= STEADY_AFTER_MS;
}
