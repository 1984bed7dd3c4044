/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/queue_level.h"

enum { STEPS = 6, HOUR_S = 3600, DAY_S = 24 * HOUR_S };

/* The lower bound of each step. */
static const uint64_t message_steps[STEPS] = {0, 1, 10, 100, 1000, 10000};
static const uint64_t age_steps_s[STEPS] = {0, HOUR_S, 6 * HOUR_S, DAY_S, 4 * DAY_S, 10 * DAY_S};

static uint8_t step_of(const uint64_t bounds[STEPS], uint64_t value)
{
	uint8_t step = 0;

	while (step + 1 < STEPS && value >= bounds[step + 1])
		step++;
	return step;
}

struct queue_level queue_level_of(
        const struct context *ctx, const struct queue_monitor *queue, const struct routes *routes)
{
	int64_t now_s = ctx->now.wall_ms / 1000;
	bool is_full = queue->is_low_on_space;
	uint64_t messages = 0;
	int64_t oldest_s = now_s;

	for (unsigned i = 0; i < queue->count; i++) {
		if (routes_find_owned(routes, queue->list[i].domain, ctx->key) != NULL)
			continue;
		messages += queue->list[i].count;
		if (queue->list[i].oldest_s < oldest_s)
			oldest_s = queue->list[i].oldest_s;
	}
	for (unsigned i = 0; i < routes->owner_count; i++)
		is_full |= routes->owners[i].is_over_quota;
	return (struct queue_level){
	        .queued_step = step_of(message_steps, messages),
	        .oldest_step = step_of(age_steps_s, (uint64_t)(now_s - oldest_s)),
	        .is_full = is_full,
	};
}

uint64_t queue_level_messages(uint8_t queued_step)
{
	return message_steps[queued_step < STEPS ? queued_step : STEPS - 1];
}

uint64_t queue_level_age_s(uint8_t oldest_step)
{
	return age_steps_s[oldest_step < STEPS ? oldest_step : STEPS - 1];
}
