/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Green is earned: `meshctl status` must not show a domain as verified for more than 15 minutes while its
 * mail bounces, is lost or is stuck, or while a name server answers a relay through which nothing can arrive.
 *
 * Messages are too rare to tell when that is so. Each minute the checker works out what a sender would meet
 * at each name server and each address, and looks into the relays' queues. It reads the screen through
 * core_view.h, as meshd does.
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the periodic check of RULE_GREEN_IS_EARNED. */
void status_checker_init(struct world *world);
