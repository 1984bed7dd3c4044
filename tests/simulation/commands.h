/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Operators who type the further commands of meshctl: they part from friends, leave, hold queues, stop
 * services and try settings. All but a parting is taken back before the seed's faults end.
 *
 * These incidents have a clock and random numbers of their own. So a seed with --plain, which lacks them,
 * keeps its story when a row is added here. tests/simulation/command_coverage.c says which incident stands
 * for which command.
 */
#pragma once

#include "tests/simulation/operators.h"

extern const struct incident commands[];
extern const unsigned command_count;
