/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canaries on their way (SPEC 11.4): from a member over the VPN to a relay's port 25, and back to its
 * ingress. Those that pass the relay's queue are as fast as live ones.
 */
#pragma once

#include "proto/jobs.h"
#include "tests/simulation/world.h"

/* Sends a canary from `sender` to the MTA of `relay`, which may be NULL. Returns the reply. */
enum canary_outcome canary_send(
        struct world *world, struct node *sender, struct node *relay, const struct canary_request *canary);

/* Shuts outgoing port 25 for good at no honest member, at some, or at all but the publishers. */
void canaries_shut_ports(struct world *world);
