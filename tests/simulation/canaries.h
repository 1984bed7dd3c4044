/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canaries on their way (SPEC 11.5): from a sender to a relay's port 25, and on to the member's ingress.
 * One that cannot be delivered at once is dropped, where a real MTA would retry it minutes later.
 */
#pragma once

#include "proto/jobs.h"
#include "tests/simulation/world.h"

/* Offers a canary to the MTA of `relay`, which the sender has reached and identified. Returns its reply. */
enum canary_outcome canary_offer(
        struct world *world, struct node *relay, const struct canary_request *canary);

/* Has `relay` bring a token to the ingress of `home`, under its own certificate, if it can get there. */
void canary_deliver(struct world *world, const struct node *relay, struct node *home,
        const uint8_t token[CANARY_TOKEN_SIZE]);

/* Shuts outgoing port 25 for good at no honest member, at some, or at all. */
void canaries_shut_ports(struct world *world);
