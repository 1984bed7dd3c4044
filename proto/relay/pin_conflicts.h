/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Pin conflicts: decides which routes may use a next hop when they disagree about its TLS key (SPEC 8.8).
 *
 * An MTA has one TLS policy per address and port, but a VPN address can be reassigned while mail for its
 * previous holder is still queued. The current holder's pins win. A route with different pins is put on hold
 * even if the sets overlap, because a card can list anyone's pin.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/route_table.h"

/* The winning next hop for each address and port. */
struct pin_conflicts {
	struct chosen_hop *list; /* sorted by address and port */
	unsigned count;
};

/* Compares elements that begin with a struct next_hop, ignoring the pins. An order_fn for sorted.h. */
int by_address_and_port(const void *a, const void *b);

/* Picks the winners among all routes that deliver mail. */
void pin_conflicts_init(
        struct pin_conflicts *conflicts, const struct context *ctx, const struct routes *routes);
void pin_conflicts_fini(struct pin_conflicts *conflicts);

/* Returns true if `next_hop` lost to a next hop with the same address and port but different pins. */
bool pin_conflicts_exclude(const struct pin_conflicts *conflicts, const struct next_hop *next_hop);
