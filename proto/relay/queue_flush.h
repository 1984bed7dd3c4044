/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue flush: makes the MTA retry a member's queued mail as soon as its home is back (SPEC 8.11), without
 * waiting for the MTA's backoff.
 *
 * A flush is requested when the home monitor sees a recovery, a hold ends or a closed route reopens, and once
 * more after greylisting has run out. Further attempts are left to the MTA, because fail2ban counts each
 * against the original sender.
 *
 * A flush is also requested, with a backoff of up to 5 min, when a home passes its probes but was down for
 * the last delivery. This covers outages shorter than the probe interval, and deliveries that were still
 * timing out during the last flush.
 *
 * A flush covers the domains that have mail in the latest queue listing, and waits only for the member's
 * current next hop to reach the MTA's lookup tables. A recovery also starts a new listing, which is slow on a
 * long queue. Any further domains are flushed when they appear, without retrying the others again.
 *
 * This module has no timer; it reacts to the results of other modules' jobs.
 *
 * Task: JOB_FLUSH. Log events: EVENT_QUEUE_FLUSHED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/route_maps.h"

/* Zero-initialize before use. */
struct queue_flush {
	struct flush_state *list; /* one for each monitored home, sorted by member */
	unsigned count;
	uint64_t queue_generation; /* last queue listing checked for missed outages */
};

/* Frees the state. */
void queue_flush_fini(struct queue_flush *flush);

/* Requests the queue listings that a flush needs, and the flushes that are ready. */
void queue_flush_run(struct queue_flush *flush, struct context *ctx, const struct routes *routes,
        const struct route_maps *maps, const struct home_monitor *homes, const struct queue_monitor *queue);

/* Fills in a JOB_FLUSH request for the member's domains that await a flush. Returns false if none does. */
bool queue_flush_prepare(struct queue_flush *flush, struct context *ctx, const struct routes *routes,
        const struct queue_monitor *queue, const uint8_t member[KEY_SIZE], struct job_request *request);
