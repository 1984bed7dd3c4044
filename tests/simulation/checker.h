/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Invariants that are checked while a seed runs. They compare what the name servers and MTAs answer with
 * what the operators have configured, and never with what a card or a core claims.
 *
 * The central promise is that nobody can take or stop all of a member's mail while fewer than half of its
 * relays are hostile or broken. That is judged with any cards that the publisher may have, however old. Where
 * honest members carry the news, the checker asks for more, in terms that do not depend on how an attack
 * works:
 *
 *   1. A healthy honest relay accepts the member's mail, whatever any third party does.
 *   2. That relay is under the member's name at each publisher that can probe.
 *   3. Byzantine addresses under the name are no more than the member's Byzantine friends.
 *   4. A relay that cannot work leaves DNS, provided that half remain (SPEC 10.4).
 *
 * It also checks that no name is empty (SPEC 10.5), and that a newcomer's mail arrives minutes after the last
 * setup step.
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the periodic checks. rules.h has the list. */
void checker_init(struct world *world);

/* Schedules the check that a node which has just lost power leaves DNS in time. */
void checker_on_power_off(struct world *world, struct node *node);

/* Checks for a minute that no relay leaves DNS or goes on deferring because a node has been silent for a
 * moment. */
void checker_on_silence(struct world *world);

/* Schedules the checks that a relay which has just begun to refuse or swallow mail leaves DNS in time. */
void checker_on_relay_fault(struct world *world, struct node *node, enum fault fault);

/* Checks that no pool has the address of a relay that now gives up port 25, as `meshctl leave` has allowed.
 */
void checker_on_undo(struct world *world, const struct node *node);

/* Returns which part, from 0 to 1, of the domain's working MX addresses was Byzantine over the whole run. */
double checker_byzantine_share(const struct world *world, const struct domain *domain);
