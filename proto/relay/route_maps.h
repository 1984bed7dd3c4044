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
 * Effects: JOB_ROUTE_MAPS. Log events: EVENT_MAPS_WRITTEN, EVENT_MAPS_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/name_routes.h"

/* All zeroes: nothing was written since the start. */
struct route_maps {
	/* Routes for KEY16.POOL, written with the table; the core updates and frees them. */
	struct name_routes names;

	uint64_t written_generation; /* generation of the route table in the last successful write */
	bool is_failing;             /* the latest write failed */
	char reason[REASON_SIZE];    /* why it failed; else "" */

	uint64_t job_id;          /* the write in flight; 0: none */
	uint64_t sent_generation; /* of the route table in the latest write */
	unsigned sent_settings;   /* of the settings in that write; our host names depend on them */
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
