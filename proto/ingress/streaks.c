/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/streaks.h"

static void extend(struct streak *streak, const struct exchange_result *result, int64_t now_s)
{
	streak->count = streak_count(streak, now_s) + 1;
	streak->last_s = now_s;
	streak->reason = exchange_reason(result);
}

void streaks_record(struct streaks *streaks, const struct exchange_result *result, int64_t now_s)
{
	if (result->code / 100 == 2)
		*streaks = (struct streaks){.deferred.count = 0};
	else if (result->code / 100 != 5)
		extend(&streaks->deferred, result, now_s);
	else if (!result->is_unknown_user)
		extend(&streaks->refused, result, now_s);
}

uint64_t streak_count(const struct streak *streak, int64_t now_s)
{
	return now_s - STREAK_GAP_S > streak->last_s ? 0 : streak->count;
}
