/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route targets: derives the MX, home and queue monitors' targets from the route table and the claims.
 * routes.c calls each function once per pass.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/mta/queue_monitor.h"
#include "proto/relay/route_table.h"

/*
 * Sets `mx` to monitor local domains, routed domains and all domains claimed by friends we serve. Without
 * `is_full`, it may just add the domains of pending claims.
 */
void route_targets_set_mx(struct routes *routes, struct context *ctx, struct mx_monitor *mx, bool is_full);

/* Sets `homes` to probe each owner that has both a next hop and a route that delivers mail. */
void route_targets_set_homes(const struct routes *routes, struct context *ctx, const struct members *members,
        struct home_monitor *homes);

/* If routes were added or removed, updates the queue monitor's domains and schedules a listing. */
void route_targets_set_queue(struct routes *routes, struct context *ctx, struct queue_monitor *queue);
