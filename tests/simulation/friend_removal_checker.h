/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Invariants for friend removal (SPEC 7.6): no new mail is queued, queued mail can still be delivered, and
 * the managed VPN link is then removed. A member left with no path to a publisher must report a failure.
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the checks, which run every minute. */
void friend_removal_checker_init(struct world *world);
