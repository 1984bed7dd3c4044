/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/mta/queue_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum { ASK_MS = 60000, SOON_MS = 3000 };

void queue_fini(struct queue *queue)
{
	free(queue->list);
	queue->list = NULL;
	queue->count = 0;
}

const struct queue_stats *queue_find(const struct queue *queue, const char *domain)
{
	return sorted_find(queue->list, queue->count, sizeof *queue->list, domain, by_name);
}

void queue_refresh(struct queue *queue, const struct context *ctx)
{
	queue->ask_ms = min_ms(queue->ask_ms, ctx->now.mono_ms + SOON_MS);
}

bool queue_is_due(struct queue *queue, struct context *ctx)
{
	return queue->asked == 0 && context_is_time(ctx, queue->ask_ms);
}

void queue_ask(struct queue *queue, struct context *ctx, struct job_request *request)
{
	queue->asked = context_start_job(ctx, request);
}

void queue_on_result(struct queue *queue, struct context *ctx, const struct job_result *result)
{
	if (!claim_pending(&queue->asked, result->id))
		return;
	queue->ask_ms = ctx->now.mono_ms + ASK_MS;
	/* A domain that is missing from a partial listing would look as if nothing were queued for it. */
	if (result->error != JOB_OK || result->rejected > 0)
		return;
	queue_fini(queue);
	if (result->queue.lifetime_s != 0)
		queue->lifetime_s = result->queue.lifetime_s;
	queue->list = array_copy(result->queue.domains, result->queue.count, sizeof *queue->list);
	queue->count = sorted_dedupe(queue->list, result->queue.count, sizeof *queue->list, by_name);
	queue->listed_ms = ctx->now.mono_ms > 0 ? ctx->now.mono_ms : 1;
	queue->generation++;
}
