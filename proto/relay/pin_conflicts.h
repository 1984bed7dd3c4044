/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Pin conflicts: decides which routes may use a next hop, if they disagree about its TLS key (SPEC 8.8).
 *
 * An MTA has one TLS policy for each address and port. But a VPN address can pass from one member to another,
 * while mail for the first is still queued. The member that has the address now sets the pins. A route with
 * other pins waits, even if it shares one: a card can list anybody's pin beside its own.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/route_table.h"

/* The next hops that the MTA is to use, one for each address and port. */
struct pin_conflicts {
	struct chosen_hop *list; /* sorted by address and port */
	unsigned count;
};

/* Chooses among the routes that deliver mail. */
void pin_conflicts_init(
        struct pin_conflicts *conflicts, const struct context *ctx, const struct routes *routes);
void pin_conflicts_fini(struct pin_conflicts *conflicts);

/* Returns true if other pins than those of `next_hop` were chosen for its address and port. */
bool pin_conflicts_exclude(const struct pin_conflicts *conflicts, const struct next_hop *next_hop);
