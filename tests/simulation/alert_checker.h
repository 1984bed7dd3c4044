/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks that operators are alerted to problems that need manual repair. A publisher that cannot probe or
 * update its zone may keep listing an address reassigned to an unrelated MTA, which bounces the mail. The
 * domain's owner must get an alert (SPEC 10.7).
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the periodic check of RULE_OWNER_ALERTED. */
void alert_checker_init(struct world *world);
