/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Incidents for the meshctl commands that operators.c does not cover: removing friends, leaving, holding
 * queues, stopping services and changing settings. All except friend removal are undone by `heal_ms`.
 *
 * They use a separate schedule and random stream, so adding one does not change the events in a --plain seed.
 * command_coverage.c maps commands to incidents.
 */
#pragma once

#include "tests/simulation/operators.h"

extern const struct incident commands[];
extern const unsigned command_count;
