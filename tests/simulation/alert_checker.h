/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks that operators hear of what only people can end. A frozen zone, or a publisher that cannot probe,
 * may keep an address that has passed to an unrelated MTA, where mail bounces. The domain's owner must get an
 * alert (SPEC 10.7).
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the periodic check of RULE_OWNER_ALERTED. */
void alert_checker_init(struct world *world);
