/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/queue_watch.h"

enum { RENEWAL_MAX_MS = 29 * 60 * 1000 }; /* so that a filling disk is reported within half an hour */

static bool was_empty(const struct observation *seen, const struct queue_monitor *queue)
{
	const struct queue_result *listing = seen->value;

	return listing != nullptr && !queue->is_failing && queue->has_listed_twice && queue->count == 0 &&
	       queue->previous_count == 0 && queue->outbound_count == 0 && listing->senders.count == 0 &&
	       !queue->is_low_on_space;
}

bool queue_watch_needs_listing(
        struct queue_watch *watch, const struct context *ctx, struct queue_monitor *queue)
{
	const struct observation *seen = task_get(ctx, JOB_QUEUE, NO_SUBJECT);
	bool is_unchanged = watch->stamp != 0 && watch->stamp == watch->listed_stamp;

	if (!is_unchanged || !was_empty(seen, queue) || !context_is_steady(ctx) ||
	        ctx->now.mono_ms - seen->value_ms >= RENEWAL_MAX_MS) {
		watch->listed_stamp = watch->stamp;
		return true;
	}
	queue->listed_ms = max_ms(queue->listed_ms, watch->stamp_ms);
	task_schedule(ctx, JOB_QUEUE, NO_SUBJECT, ctx->now.mono_ms + job_types[JOB_QUEUE].task.interval_ms);
	return false;
}
