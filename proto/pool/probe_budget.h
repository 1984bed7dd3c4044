/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probe budget: limits a publisher's probes of addresses at which no relay is known to answer (SPEC 11.3).
 *
 * Any member can invent relays, and give them the address of somebody else's server. So each sponsor
 * (members.h) has a rate for failed probes: one for all addresses of a family, and a lower one for each
 * address. A sponsor's invented members use up only that sponsor's rates. The families are apart, because at
 * a publisher without IPv6 all those probes fail.
 *
 * A probe is charged when it starts, and refunded if it succeeds. So any number of real relays can be probed
 * after a start.
 *
 * No effects. Times are monotonic. Aborts when out of memory.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/key.h"

struct probe_account;

/* Zeroed, nothing is charged. */
struct probe_budget {
	struct probe_account *accounts; /* sorted; one that is paid off is removed */
	unsigned count;
};

/* Frees the memory that `budget` owns. */
void probe_budget_fini(struct probe_budget *budget);

/* Returns the time from which `address` may be probed for `sponsor`. It may be in the past. */
int64_t probe_budget_ready_ms(
        const struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE], const struct address *address);

/* Charges a probe that starts. */
void probe_budget_charge(struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE],
        const struct address *address, int64_t now_ms);

/* Takes back the charge for a probe that has succeeded. */
void probe_budget_refund(struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE],
        const struct address *address, int64_t now_ms);
