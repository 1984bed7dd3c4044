/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The scenario of --dead-relay: one relay loses power until the end of the run, and all other members restart
 * meshd twice a day. Random faults are too short to show what happens after days.
 */
#pragma once

#include "tests/simulation/world.h"

/* Schedules the scenario and the checks of RULE_DEAD_RELAY_REPORTED. */
void dead_relay_init(struct world *world);
