/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/canary_score.h"

enum { UNVERIFIED_AFTER_MS = 10 * 1000 }; /* how long canaries may fail before the relay is unverified */

void canary_score_pass(struct canary_score *score, const struct context *ctx)
{
	*score = (struct canary_score){.arrived_ms = max_ms(ctx->now.mono_ms, 1)};
}

void canary_score_fail(struct canary_score *score, const struct canary_failure *failure, int64_t sent_ms)
{
	enum canary_outcome outcome = failure->outcome;

	/* Silence on the VPN doesn't show that senders have stopped reaching the relay. */
	if (outcome == CANARY_NONE || (outcome == CANARY_UNREACHABLE && score->loses_mail))
		return;
	if (score->failing_ms == 0)
		score->failing_ms = sent_ms;
	score->is_broken |= failure->at_ms >= score->failing_ms + CANARY_BROKEN_AFTER_MS;
	score->loses_mail = score->is_broken && outcome == score->failure.outcome &&
	                    (outcome == CANARY_REFUSED || outcome == CANARY_ACCEPTED);
	score->failure = *failure;
}

void canary_score_suspend(struct canary_score *score)
{
	if (!score->is_broken && score->failing_ms != 0)
		*score = (struct canary_score){
		        .arrived_ms = score->arrived_ms, .was_listed = score->was_listed};
}

bool canary_score_is_verified(const struct canary_score *score, int64_t now_ms)
{
	bool is_in_doubt =
	        score->failing_ms != 0 && score->failure.at_ms >= score->failing_ms + UNVERIFIED_AFTER_MS;

	return score->arrived_ms != 0 && now_ms < score->arrived_ms + CANARY_VALID_MS && !is_in_doubt;
}
