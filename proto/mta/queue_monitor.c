/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/mta/queue_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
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

void queue_ask(struct queue *queue, struct context *ctx, struct writer *names)
{
	queue->asked = context_start_job(ctx, JOB_QUEUE, names);
}

static void read_line(struct queue *queue, const struct line *line)
{
	struct queue_stats *waiting;
	uint64_t count, kib, oldest_s;

	if (line->count == 2 && field_is(line->fields[0], "lifetime")) {
		field_number(line->fields[1], UINT32_MAX, &queue->lifetime_s);
		return;
	}
	if (line->count < 4 ||
	        domain_check((const char *)line->fields[0].data, line->fields[0].length) != RESULT_OK ||
	        !field_number(line->fields[1], UINT32_MAX, &count) || count == 0 ||
	        !field_number(line->fields[2], UINT32_MAX, &kib) ||
	        !field_number(line->fields[3], UINT32_MAX, &oldest_s))
		return;
	waiting = array_add(&queue->list, &queue->count, sizeof *waiting);
	memcpy(waiting->domain, line->fields[0].data, line->fields[0].length);
	waiting->count = count;
	waiting->kib = kib;
	waiting->oldest_s = (int64_t)oldest_s;
	sanitize_text(line_rest(line, 4), waiting->reason);
}

bool queue_on_result(struct queue *queue, struct context *ctx, uint64_t id, bool ok, struct bytes data)
{
	struct lines lines = lines_of(data);
	struct line line;

	if (!claim_pending(&queue->asked, id))
		return false;
	queue->ask_ms = ctx->now.mono_ms + ASK_MS;
	if (!ok)
		return true;
	queue_fini(queue);
	while (lines_next(&lines, &line))
		read_line(queue, &line);
	queue->count = sorted_dedupe(queue->list, queue->count, sizeof *queue->list, by_name);
	queue->listed_ms = ctx->now.mono_ms > 0 ? ctx->now.mono_ms : 1;
	queue->generation++;
	return true;
}
