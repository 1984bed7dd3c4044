/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The second name server for a static MX host (SPEC 9.10). For two members in three, it stops transferring
 * the zone soon after setup, until all faults end. Senders keep asking it.
 */
#pragma once

#include "tests/simulation/world.h"

enum { SECONDARY_INDEX = 1 }; /* among the name servers */

/* Schedules the failure of the member's secondary, if any, and starts to check what its status says. */
void secondary_init(struct world *world, struct node *node);

/* Returns true if name server `index` answers for the member's MX host from an old copy of the zone. */
bool secondary_is_stalled(const struct world *world, const struct node *node, unsigned index);

/* Sets the `answers` of `host` as the audit by `node` finds them. */
void secondary_audit(struct world *world, struct node *node, struct audited_host *host);
