/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which addresses the pool's name servers may give for our name (SPEC 10.12): those of the relays
 * that serve us, since canaries test them. A publisher can write any address into its card, so publishers'
 * addresses are expected only while none of our relays is in DNS (SPEC 10.9).
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/health/address_audit.h"
#include "proto/health/inputs.h"
#include "proto/health/relay_health.h"

/*
 * Tells `audit` which addresses are expected at `now_ms` (monotonic) and which are vacated, and has it
 * compare the name servers' latest answers with them. `serving` is the result of relay_health_list().
 */
void expected_addresses_audit(struct address_audit *audit, const struct health_inputs *inputs,
        const struct relay_health *serving, unsigned serving_count, int64_t now_ms);
