/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canary delivery (SPEC 11.4): from a member over the VPN to a relay's port 25, and back to the member's
 * ingress. Queued canaries arrive as quickly as live ones.
 */
#pragma once

#include "proto/jobs.h"
#include "tests/simulation/world.h"

/* Sends a canary from `sender` to the MTA of `relay`, which may be NULL. Returns the reply. */
enum canary_outcome canary_send(
        struct world *world, struct node *sender, struct node *relay, const struct canary_request *canary);

/* Permanently blocks outbound port 25 for a random subset of the honest members, never a publisher. */
void canaries_block_port25(struct world *world);
