/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * When checks may become rare. Faults mostly follow a change, and an operator who has just changed something
 * is watching. So checks are frequent for some time after each change and each fault. Then the process is
 * *calm*, and checks take their longer intervals, until the next change. Pure.
 *
 * It is one step, not a slope, so that the manuals can give two numbers for each check.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { STEADY_AFTER_MS = 15 * 60 * 1000 };

/* Returns true if the latest change or fault, at `changed_ms`, is long enough ago. Times are monotonic. */
static inline bool is_steady_since(int64_t changed_ms, int64_t now_ms)
{
	return now_ms - changed_ms >= STEADY_AFTER_MS;
}
