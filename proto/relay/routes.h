/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Routes: decides which domains this relay handles for its friends and for itself, and the owner
 * and state of each. route_table.h holds them, and route_maps.c writes them into
 * the MTA's lookup tables.
 *
 * A route is added when a friend that we serve claims the domain, and the MX names that friend
 * (route_policy.h). No message from a peer removes a route, because queued mail without a route would bounce.
 * Instead, a route goes from the open states on the left to a closed one, in which new mail is
 * deferred:
 *
 *                   lease over (SPEC 8.5),
 *                   or friendship over (7.6)
 *   ACTIVE       ----------------------------> EXPIRED ---+  nothing is
 *   OVER_QUOTA                                            +------------> DELETED
 *   PAUSED       ----------------------------> ON_HOLD ---+  queued
 *                   the MX names another member,
 *                   or the owner is blocked (SPEC 8.6)
 *
 * When the MX names another member, queued mail is held for 4 h before it goes to that member. So a few
 * minutes of forged DNS don't give away a month of mail. Postfix can't route new mail apart from old mail,
 * so new mail is deferred meanwhile, at the relays that have some queued.
 *
 * We are the owner of the routes to our own ingress (SPEC 8.2), and differ from a friend in one way: our
 * claim needs no MX, because the domain's old MX leads to this machine too.
 *
 * A full pass checks every claim: once a minute, and after new settings. The passes between check only the
 * claims whose card or MX has changed, and the claims to domains whose route is closed or unconfirmed.
 *
 * Each pass also tells the MX, home and queue monitors what to watch (route_targets.h).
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
