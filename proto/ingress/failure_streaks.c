/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/failure_streaks.h"

#include <string.h>

static void extend(struct streak *streak, const struct exchange_result *result, int64_t now_s)
{
	streak->count = streak_count(streak, now_s) + 1;
	streak->last_s = now_s;
	streak->reason = exchange_reason(result);
}

static void record_accepted(struct streaks *streaks, int64_t now_s)
{
	struct message_times *accepted = &streaks->accepted;

	streaks->deferred = streaks->refused = (struct streak){.count = 0};
	if (accepted->count == MESSAGE_TIMES_MAX) {
		accepted->count--;
		memmove(accepted->times_s, accepted->times_s + 1,
		        accepted->count * sizeof *accepted->times_s);
	}
	accepted->times_s[accepted->count++] = now_s;
}

void failure_streaks_record(struct streaks *streaks, const struct exchange_result *result, int64_t now_s)
{
	if (result->code / 100 == 2)
		record_accepted(streaks, now_s);
	else if (result->code / 100 != 5)
		extend(&streaks->deferred, result, now_s);
	else if (!result->is_unknown_user)
		extend(&streaks->refused, result, now_s);
}

uint64_t streak_count(const struct streak *streak, int64_t now_s)
{
	return now_s - STREAK_GAP_S > streak->last_s ? 0 : streak->count;
}
