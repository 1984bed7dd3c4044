/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What must hold when a friendship ends (SPEC 7.6): nothing more is queued, what is queued can still be
 * delivered, and then the link of a managed VPN ends. Whoever has lost the path to the publishers sees red.
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the checks, which run every minute. */
void friend_removal_checker_init(struct world *world);
