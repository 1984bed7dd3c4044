/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route maps: keeps the MTA's lookup tables equal to the route table.
 *
 * Each write carries the whole table, and only one is in flight. So changes
 * coalesce, and however often one friend causes them, another's change waits
 * for one write at most. A failed write is retried with back-off from 1 to 60 s.
 *
 * Domains that the MTA has but the table lacks stay in the maps, and are
 * imported: their queued mail would bounce without them.
 *
 * Effects: JOB_ROUTE_MAPS. Log events: EVENT_MAPS_WRITTEN, EVENT_MAPS_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/name_routes.h"

/* All zeroes: nothing was written since the start. */
struct route_maps {
	struct name_routes names; /* written with the table; the core updates and frees them */

	uint64_t written_generation; /* of the route table that the maps have */
	bool is_failing;             /* the latest write failed */
	char reason[REASON_SIZE];    /* why; else "" */

	uint64_t job_id;          /* the write in flight; 0: none */
	uint64_t sent_generation; /* of the route table in the latest write */
	unsigned sent_settings;   /* generation of the settings in it, which give our probe hosts */
	int64_t retry_ms, backoff_ms;
};

/* Returns the monotonic time (ms) of the next write, or NEVER_MS. */
int64_t route_maps_deadline(
        const struct route_maps *maps, const struct context *ctx, const struct routes *routes);

/* Starts a write if one is due. */
void route_maps_run(struct route_maps *maps, struct context *ctx, const struct routes *routes);

/* Handles the result of JOB_ROUTE_MAPS, which is borrowed: purges deleted routes and imports unknown ones. */
void route_maps_on_result(
        struct route_maps *maps, struct context *ctx, struct routes *routes, const struct job_result *result);
