/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/upstream/probe_schedule.h"

#include "proto/util/steady_state.h"

enum { RETRY_MS = 5000, INTERVAL_MS = 60 * 1000, STEADY_INTERVAL_MS = 5 * 60 * 1000 };

void probe_schedule_refresh(struct probe_schedule *schedule, int64_t now_ms)
{
	schedule->is_wanted = true;
	schedule->changed_ms = now_ms;
}

bool probe_schedule_tick(struct probe_schedule *schedule, int64_t now_ms, uint32_t socket, bool is_failing)
{
	int64_t interval_ms = is_failing ? RETRY_MS : INTERVAL_MS;

	if (is_failing || socket == 0 || socket != schedule->socket)
		schedule->changed_ms = now_ms;
	if (socket != schedule->socket && (socket == 0 || is_failing))
		schedule->is_wanted = true; /* the server has stopped or come back */
	schedule->socket = socket;
	if (is_steady_since(schedule->changed_ms, now_ms))
		interval_ms = STEADY_INTERVAL_MS;
	return schedule->is_wanted || now_ms >= schedule->probed_ms + interval_ms;
}

void probe_schedule_begin(struct probe_schedule *schedule, int64_t now_ms)
{
	schedule->is_wanted = false;
	schedule->probed_ms = now_ms;
}
