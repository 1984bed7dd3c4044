/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks that `meshctl status` never shows a domain as OK for more than 15 minutes while its mail is
 * bouncing, lost or stuck, or while DNS lists a relay that cannot deliver.
 *
 * Simulated messages are too infrequent to detect this, so every minute the checker predicts a sender's
 * result for each name server and address, and inspects the relay queues. It reads the status through
 * core_view.h, as meshd does.
 */
#pragma once

#include "tests/simulation/world.h"

/* Starts the periodic check of RULE_NO_FALSE_OK. */
void status_checker_init(struct world *world);
