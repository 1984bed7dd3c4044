/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route maps: keeps the MTA's lookup tables (the "maps") in sync with the route table.
 *
 * Each write contains the whole table, and only one is in flight at a time. Changes therefore coalesce, and
 * one friend's churn delays another friend's change by at most one write. Failed writes are retried with a
 * backoff of 1 to 60 s. `meshctl check` also causes a write, which repairs any damage.
 *
 * Domains found in the maps but not in the route table are kept and imported, since their queued mail would
 * otherwise bounce.
 *
 * Task: JOB_ROUTE_MAPS. Log events: EVENT_MAPS_WRITTEN, EVENT_MAPS_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"

/* Zero-initialize before use. */
struct route_maps {
	uint64_t written_generation; /* generation of the route table in the last successful write */
	uint64_t sent_generation;    /* generation of the route table in the last attempted write */
	unsigned sent_settings;      /* settings generation in that write; affects our host names */
};

/* Schedules a write if the maps are out of date. */
void route_maps_run(const struct route_maps *maps, const struct context *ctx, const struct routes *routes);

/* Fills in a JOB_ROUTE_MAPS request with the whole table. Returns false if this machine has no maps. */
bool route_maps_prepare(struct route_maps *maps, const struct context *ctx, const struct routes *routes,
        struct job_request *request);

/* After a write, purges deleted routes and imports unknown ones. Returns false if the write has failed. */
bool route_maps_on_result(struct route_maps *maps, struct context *ctx, struct routes *routes,
        const struct observation *seen, const struct job_result *result);
