/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The --siege scenario: Byzantine relays cut a home's other links until the end of the run, as any friend can
 * on tinc (SPEC 16.5). With an odd seed they cut every link, withhold all news of the honest relays, and
 * wait. With an even seed they keep changing which links are cut, and use all their other attacks too.
 *
 * Every zone must keep listing an honest relay. Only real faults excuse that, so the scenario cannot be
 * combined with incidents that change the configuration or lose state.
 */
#pragma once

#include "tests/simulation/world.h"

/* Makes every other member a relay of the last honest one, and schedules the attack. Needs an adversary. */
void siege_init(struct world *world);
