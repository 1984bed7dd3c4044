/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Spares an idle relay the listing of its queue, which starts about ten processes.
 *
 * In steady state, a queue that was empty and has not changed since counts as freshly listed. It is still
 * listed every half hour, because a listing also reports the free space.
 *
 * Tasks: JOB_QUEUE. No I/O, clock or global state.
 */
#pragma once

#include "proto/mta/queue_monitor.h"

/* Zero-initialize before use. A stamp is described at core_set_queue_stamp(). Times are monotonic. */
struct queue_watch {
	uint64_t stamp;        /* the latest one from the agent, or 0 */
	int64_t stamp_ms;      /* when it was taken */
	uint64_t listed_stamp; /* `stamp` when the last listing started */
};

/* Call it when a listing is due. Returns true if it must run, or else renews the last one and reschedules. */
bool queue_watch_needs_listing(
        struct queue_watch *watch, const struct context *ctx, struct queue_monitor *queue);
