/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/streaks.h"

static void extend(struct streak *streak, const struct exchange_result *result, int64_t now_s)
{
	if (streak->count++ == 0)
		streak->first_s = now_s;
	streak->last_s = now_s;
	sanitize_text(text_bytes(result->text), streak->reason);
}

void streaks_record(
        struct streaks *streaks, const struct exchange_result *result, bool accepts_postmaster, int64_t now_s)
{
	bool is_refusal = result->code / 100 == 5;
	bool is_fault = result->code == 0 || result->is_system_fault || (is_refusal && !accepts_postmaster);

	if (result->code / 100 == 2) {
		*streaks = (struct streaks){.is_fault = false};
	} else if (is_refusal && accepts_postmaster && !result->is_unknown_user) {
		if (now_s > streaks->refused.last_s + REFUSAL_GAP_S)
			streaks->refused.count = 0;
		extend(&streaks->refused, result, now_s);
	} else if (is_fault || (result->code / 100 == 4 && result->step >= STEP_DATA)) {
		streaks->is_fault = is_fault;
		extend(&streaks->deferred, result, now_s);
	}
}
