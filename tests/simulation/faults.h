/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fault injection: outages of machines, services, network paths and DNS, lost disks, and clocks that jump.
 * Every outage ends by the world's `heal_ms`.
 */
#pragma once

#include "tests/simulation/operators.h"

extern const struct incident faults[];
extern const unsigned fault_count;
