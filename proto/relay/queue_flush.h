/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue flush: makes the MTA retry a member's queued mail as soon as its home
 * is back (SPEC 8.11), instead of after the MTA's own back-off.
 *
 * A flush is wanted when the home monitor counts a recovery, and when a hold ends. It is also wanted, with a
 * back-off up to 5 min, when the MTA could not connect to a home that passes its probes: an outage can be
 * shorter than the probe interval, and a flush misses the deliveries that are still waiting for their
 * timeout.
 *
 * A wanted flush waits for a new queue listing, so that only domains with mail are flushed. It also waits
 * until the MTA's lookup tables have the member's current next hop.
 *
 * This module has no timer. It acts on results of other modules' jobs.
 *
 * Task: JOB_FLUSH. Log events: EVENT_QUEUE_FLUSHED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/route_maps.h"

/* All zeroes is the initial state. */
struct queue_flush {
	struct flush_state *list; /* one for each monitored home, sorted by member */
	unsigned count;
	uint64_t queue_generation; /* of the listing that was last searched for failed connections */
};

/* Frees the state. */
void queue_flush_fini(struct queue_flush *flush);

/* Requests the queue listings that a flush needs, and the flushes that are ready. */
void queue_flush_run(struct queue_flush *flush, struct context *ctx, const struct routes *routes,
        const struct route_maps *maps, const struct home_monitor *homes, const struct queue_monitor *queue);

/* Fills in a flush of those of the member's domains that have queued mail. Returns false if none has. */
bool queue_flush_prepare(struct context *ctx, const struct routes *routes, const struct queue_monitor *queue,
        const uint8_t member[KEY_SIZE], struct job_request *request);
