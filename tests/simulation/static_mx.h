/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A community without a pool (SPEC 9.10). Each member's MX host is KEY16.STATIC_ZONE, with manually
 * maintained addresses. There is no automatic failover, so these operators check `meshctl status` every few
 * hours and publish the addresses it recommends.
 *
 * In half of these communities, the host is in the member's first domain instead, and dns_command updates it
 * at a provider that sometimes fails. Their operators still step in when `meshctl status` asks them to.
 */
#pragma once

#include "tests/simulation/world.h"

/* Publishes the addresses of the member's planned relays and starts the periodic checks. */
void static_mx_publish(struct world *world, struct node *node);

/* Runs dns_command, and checks its arguments and how often it runs. Returns false if it reports an error. */
bool static_mx_update(struct world *world, struct node *node, const struct dns_update_request *request);

/* Returns true if `relay` is listed in the static MX host of another member that it has a route for. */
bool static_mx_points_to(const struct world *world, const struct node *relay);
