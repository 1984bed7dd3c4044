/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route maps: keeps the MTA's lookup tables (the "maps") equal to the route table.
 *
 * Each write carries the whole table, and only one is in flight. So changes coalesce, and however many
 * changes one friend causes, another friend's change waits for one write at most. A failed write is retried
 * with back-off from 1 to 60 s.
 *
 * Domains that are in the maps but not in the route table stay in the maps, and are imported into the table.
 * Otherwise their queued mail would bounce.
 *
 * Task: JOB_ROUTE_MAPS. Log events: EVENT_MAPS_WRITTEN, EVENT_MAPS_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"

/* All zeroes: nothing was written since the start. */
struct route_maps {
	uint64_t written_generation; /* generation of the route table in the last successful write */
	uint64_t sent_generation;    /* of the route table in the latest write */
	unsigned sent_settings;      /* of the settings in that write; our host names depend on them */
};

/* Asks for a write if the maps are out of date. */
void route_maps_run(const struct route_maps *maps, const struct context *ctx, const struct routes *routes);

/* Fills in a write of the whole table. Returns false if this machine has no maps. */
bool route_maps_prepare(struct route_maps *maps, const struct context *ctx, const struct routes *routes,
        struct job_request *request);

/* After a write, purges deleted routes and imports unknown ones. Returns false if the write has failed. */
bool route_maps_on_result(struct route_maps *maps, struct context *ctx, struct routes *routes,
        const struct observation *seen, const struct job_result *result);
