/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The rule by which a member and a publisher leave relays out of DNS: leave out those that fail, provided
 * that at least half remain; otherwise leave out none. When most relays seem to fail, the observer is the
 * more likely cause, and the few that remain might be hostile. Pure.
 */
#pragma once

#include <stdbool.h>

/* Returns true if at least half of `total` relays remain without the `failing` ones among them. */
static inline bool can_exclude_failing(unsigned total, unsigned failing)
{
	return 2 * failing <= total;
}
