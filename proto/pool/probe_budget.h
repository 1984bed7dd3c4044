/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Limits a publisher's probes of addresses where no relay is known to answer (SPEC 11.3).
 *
 * Any member can invent relays that point to a third party's server. Failed probes are therefore rate-limited
 * per sponsor (members.h), with one limit per address family and a lower one per address. Fake members use up
 * only their own sponsor's budget. The families are separate because every IPv6 probe fails on a publisher
 * without IPv6.
 *
 * A probe is charged when it starts and refunded if it succeeds, so any number of real relays can be probed
 * at startup.
 *
 * No effects. Times are monotonic. Aborts when out of memory.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/types/key.h"

struct probe_account;

/* Zero-initialize before use. */
struct probe_budget {
	struct probe_account *accounts; /* sorted; accounts without debt are removed */
	unsigned count;
};

/* Frees the contents of `budget`. */
void probe_budget_fini(struct probe_budget *budget);

/* Returns the time from which `address` may be probed for `sponsor`. It may be in the past. */
int64_t probe_budget_ready_ms(
        const struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE], const struct address *address);

/* Charges for a probe that is about to start. */
void probe_budget_charge(struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE],
        const struct address *address, int64_t now_ms);

/* Refunds the charge for a successful probe. */
void probe_budget_refund(struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE],
        const struct address *address, int64_t now_ms);
