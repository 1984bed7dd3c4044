/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Cumulative count of a domain's messages that expired in one relay's queue. The MTA driver reports it, and
 * the EXPIRED message forwards it to the domain's owner (SPEC 6.2).
 */
#pragma once

#include "proto/types/domain.h"
#include "proto/wire/schema.h"

/* Times are seconds since 1970, by the relay's clock. */
struct expiry_counter {
	char domain[DOMAIN_LENGTH_MAX + 1];
	uint32_t count;   /* each recipient counts as a message */
	uint32_t first_s; /* first expiry; changes only if the relay restarts the count */
	uint32_t last_s;
};

extern const struct schema expiry_counter_schema;
