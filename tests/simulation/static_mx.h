/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A community without a pool (SPEC 9.10). Each member's name is KEY16.STATIC_ZONE, and its operator sets the
 * addresses by hand. Nothing heals there by itself. So these operators do look at `meshctl status`, every
 * few hours, and enter the addresses that it prints.
 */
#pragma once

#include "tests/simulation/world.h"

/* Sets the member's first addresses: those of the relays that its operator has agreed on. */
void static_mx_publish(struct world *world, struct node *node);

/* Returns true if the name of a member for which `relay` has a route has its address. */
bool static_mx_leads_to(const struct world *world, const struct node *relay);
