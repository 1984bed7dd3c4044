/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Routes: decides which domains this relay handles, for friends and for itself, and each route's owner and
 * state. route_table.h stores the routes, and route_maps.c writes them to the MTA's lookup tables.
 *
 * A route is added when a friend we serve claims a domain whose MX points to that friend (route_policy.h).
 * Peer messages never remove a route, because queued mail without a route would bounce. Instead, a route
 * moves from an open state (left) to a closed state, in which new mail is deferred:
 *
 *                lease expired (SPEC 8.5),
 *                or friendship ended (7.6)
 *   ACTIVE     ----------------------------> EXPIRED ---+ nothing is
 *   OVER_QUOTA                                          +------------> DELETED
 *   PAUSED     ----------------------------> ON_HOLD ---+ queued
 *                MX points to another member,
 *                or owner blocked (SPEC 8.6)
 *
 * When the MX moves to another member, queued mail is held for 4 h before being handed over, so that a few
 * minutes of forged DNS cannot steal a month of mail. Postfix cannot route new and old mail separately, so
 * relays with queued mail defer new mail during the hold.
 *
 * We own the routes to the local ingress (SPEC 8.2). Unlike a friend's claims, ours need no MX proof, because
 * the domain's old MX also points to this machine.
 *
 * A full pass checks every claim, once a minute and whenever the settings change. Incremental passes only
 * check claims whose card or MX changed, or whose route is closed or unconfirmed. Each pass also updates the
 * targets of the MX, home and queue monitors (route_targets.h).
 *
 * Effects: EFFECT_PERSIST. Log events: EVENT_ROUTE_*.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/mta/mta_monitor.h"
#include "proto/mta/queue_monitor.h"
#include "proto/relay/route_table.h"

/* The modules that the table is computed from. routes_run() also sets the targets of the last three. */
struct route_inputs {
	const struct members *members;
	const struct mta_monitor *mta;
	struct mx_monitor *mx;
	struct home_monitor *homes;
	struct queue_monitor *queue;
};

/* Returns the monotonic time (ms) of the next periodic pass, which ends leases and holds. */
int64_t routes_deadline(const struct routes *routes);

/* Recomputes the table if an input has changed or the periodic pass is due. */
void routes_run(struct routes *routes, struct context *ctx, const struct route_inputs *inputs);
