/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route targets: tells the MX, home and queue monitors what to watch, from the route table and the claims.
 * routes.c calls each function once in a pass.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/mta/queue_monitor.h"
#include "proto/relay/route_table.h"

/*
 * Makes `mx` watch our own domains, the domains of all routes, and all domains that served friends claim.
 * Unless `is_full`, it may only add the domains of pending claims.
 */
void route_targets_set_mx(struct routes *routes, struct context *ctx, struct mx_monitor *mx, bool is_full);

/* Makes `homes` probe each owner that has a next hop, and a route that delivers mail. */
void route_targets_set_homes(const struct routes *routes, struct context *ctx, const struct members *members,
        struct home_monitor *homes);

/* If routes were added or removed, gives their domains to `queue` and asks for a listing. */
void route_targets_set_queue(struct routes *routes, struct context *ctx, struct queue_monitor *queue);
