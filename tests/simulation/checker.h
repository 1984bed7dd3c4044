/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Invariants checked while a seed runs. They compare DNS and MTA behavior with the operators' configuration,
 * never with what a card or core claims.
 *
 * The main guarantee is that no one can intercept or block all of a member's mail while fewer than half of
 * its relays are hostile or broken. It must hold even if the publisher's cards are stale. When gossip has an
 * honest path, these stronger properties must also hold, whatever the attack:
 *
 *   1. A healthy honest relay accepts the member's mail.
 *   2. Every publisher that can probe lists that relay for the member's MX host.
 *   3. The MX host has no more Byzantine addresses than the member has Byzantine friends.
 *   4. A failed relay is withdrawn from DNS, provided that half of the relays remain (SPEC 10.4).
 *
 * In addition, every MX host has an address (SPEC 10.5), and a new member's mail arrives within minutes of
 * its last setup step.
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the periodic checks. rules.h has the list. */
void checker_init(struct world *world);

/* Schedules checks that a node that just lost power is withdrawn from DNS in time. */
void checker_on_power_off(struct world *world, struct node *node);

/* Checks for one minute that a brief VPN stall causes no withdrawals or lasting deferrals. */
void checker_on_vpn_stall(struct world *world);

/* Schedules checks that a relay that started rejecting or discarding mail is withdrawn in time. */
void checker_on_relay_fault(struct world *world, struct node *node, enum fault fault);

/* Checks that no pool still lists a relay when it releases port 25 after `meshctl leave`. */
void checker_on_undo(struct world *world, const struct node *node);

/* Returns the fraction of the domain's working MX addresses that were Byzantine, averaged over the run. */
double checker_byzantine_share(const struct world *world, const struct domain *domain);
