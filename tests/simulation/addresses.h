/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Dynamic public addresses (SPEC 4.6). Some members get a new address from their ISP every few hours, and
 * meshd must discover it without the operator's help.
 */
#pragma once

#include "proto/network_view.h"
#include "tests/simulation/world.h"

/* Gives some honest members a dynamic address and schedules the changes. */
void addresses_init(struct world *world);

/* Fills the zeroed `view` with the addresses that the node's agent observes now. */
void addresses_observe(const struct world *world, const struct node *node, struct network_view *view);
