/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Remembers which resolvers have timed out. A job uses many clients and threads but only one process, which
 * ends within a minute, so the state is global and never expires. Thread-safe.
 */
#pragma once

#include "proto/types/address.h"

enum resolver_state {
	RESOLVER_PROMPT,
	RESOLVER_SLOW,   /* a query has timed out, perhaps because of that domain's name servers */
	RESOLVER_SILENT, /* a query that depends only on the root servers has timed out too */
};

enum resolver_state resolver_state_get(const struct address *resolver);

/* Does nothing if the resolver is in a later state already. */
void resolver_state_raise(const struct address *resolver, enum resolver_state state);
