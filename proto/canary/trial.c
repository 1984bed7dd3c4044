/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/trial.h"

enum { DOUBT_MS = 10 * 1000 }; /* failures for this long end a relay's proven state */

void trial_pass(struct trial *trial, const struct context *ctx)
{
	*trial = (struct trial){.arrived_ms = max_ms(ctx->now.mono_ms, 1)};
}

void trial_fail(struct trial *trial, const struct canary_failure *failure, int64_t sent_ms)
{
	if (failure->outcome != CANARY_NONE) {
		if (trial->failing_ms == 0)
			trial->failing_ms = sent_ms;
		trial->failure = *failure;
		trial->is_broken |= failure->at_ms >= trial->failing_ms + CANARY_PATIENCE_MS;
	}
}

void trial_suspend(struct trial *trial)
{
	if (!trial->is_broken && trial->failing_ms != 0)
		*trial = (struct trial){.arrived_ms = trial->arrived_ms, .was_listed = trial->was_listed};
}

bool trial_is_proven(const struct trial *trial, int64_t now_ms)
{
	bool is_in_doubt = trial->failing_ms != 0 && trial->failure.at_ms >= trial->failing_ms + DOUBT_MS;

	return trial->arrived_ms != 0 && now_ms < trial->arrived_ms + CANARY_VALID_MS && !is_in_doubt;
}
