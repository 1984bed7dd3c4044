/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The fail-open rule for members and publishers: exclude failing relays from DNS only if at least half of the
 * relays remain; otherwise exclude none. When most relays appear to fail, the problem is probably with the
 * observer, and the few that remain might be hostile. Pure.
 */
#pragma once

#include <stdbool.h>

/* Returns true if at least half of the `total` relays remain after excluding the `failing` ones. */
static inline bool can_exclude_failing(unsigned total, unsigned failing)
{
	return 2 * failing <= total;
}
