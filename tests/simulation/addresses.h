/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Public addresses that change (SPEC 4.6). Some members have a line whose provider gives them another address
 * every few hours. Their operators do nothing about it: meshd has to find the new address by itself.
 */
#pragma once

#include "proto/network_view.h"
#include "tests/simulation/world.h"

/* Gives some of the honest members such a line, and starts its changes. */
void addresses_init(struct world *world);

/* Fills the zeroed `view` with the addresses that the node's agent observes now. */
void addresses_observe(const struct world *world, const struct node *node, struct network_view *view);
