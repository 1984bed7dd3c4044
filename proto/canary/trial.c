/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/trial.h"

#include "proto/util/sorted.h"

enum {
	/*
	 * How long a series of failures must last until the relay is broken: after 5xx, after 4xx, otherwise.
	 */
	REFUSED_PATIENCE_MS = 30 * 1000,
	DEFERRED_PATIENCE_MS = 8 * 60 * 1000,
	PATIENCE_MS = 60 * 1000,
	/*
	 * Failures for this long end a relay's proven state. A shorter series may be one sender's bad luck,
	 * or the relay may be rewriting its lookup tables.
	 */
	DOUBT_MS = 10 * 1000,

	UNSENT_PATIENCE_MS = 30 * 1000, /* after a start, friends who can send need a moment to connect */
	/*
	 * If no canary can be sent for this long, earlier failures are forgotten and the relay is untestable.
	 */
	FAILURE_VALID_MS = 60 * 60 * 1000,

	RETRY_FIRST_MS = 2000,
	RETRY_UNDECIDED_MAX_MS = 45 * 1000,
};

void trial_pass(struct trial *trial, struct context *ctx)
{
	*trial = (struct trial){.has_passed = true,
	        .arrived_ms = max_ms(ctx->now.mono_ms, 1),
	        .due_ms = ctx->now.mono_ms + context_jitter(ctx, CANARY_INTERVAL_MS)};
}

static bool is_reported(const struct canary_failure *failure)
{
	return failure->outcome != CANARY_NONE && failure->outcome != CANARY_UNREPORTED;
}

static void extend_series(struct failure_series *series, const struct context *ctx,
        const struct canary_failure *failure, int64_t asked_ms)
{
	if (series->since_ms == 0) {
		series->since_ms = max_ms(asked_ms, 1);
		memcpy(series->first_sender, failure->sender, KEY_SIZE);
	}
	if (by_key(failure->sender, ctx->key) == 0 || by_key(failure->sender, series->first_sender) != 0)
		series->has_quorum = true;
	if (is_reported(failure) && is_reported(&series->last) &&
	        by_key(failure->sender, series->last.sender) != 0)
		series->has_two_witnesses = true;
	if (!series->is_deferred || by_key(failure->sender, series->deferred_sender) == 0) {
		series->is_deferred = failure->outcome == CANARY_DEFERRED;
		memcpy(series->deferred_sender, failure->sender, KEY_SIZE);
	}
	if (failure->outcome != CANARY_UNREPORTED || series->last.reply[0] == '\0')
		series->last = *failure;
}

static int64_t patience_ms(const struct failure_series *series)
{
	if (series->is_deferred)
		return DEFERRED_PATIENCE_MS;
	return series->last.outcome == CANARY_REFUSED ? REFUSED_PATIENCE_MS : PATIENCE_MS;
}

/* Notes that a canary could not be sent. If that goes on for long enough, marks the relay as untestable. */
static void note_unsent(struct trial *trial, int64_t now_ms, int64_t asked_ms)
{
	int64_t wait_ms = trial->series.since_ms != 0 ? FAILURE_VALID_MS : UNSENT_PATIENCE_MS;

	if (trial->unsent_ms == 0)
		trial->unsent_ms = max_ms(asked_ms, 1);
	if (now_ms < trial->unsent_ms + wait_ms)
		return;
	trial->is_untestable = true;
	trial->is_broken = false;
	trial->series = (struct failure_series){.since_ms = 0};
}

void trial_fail(struct trial *trial, const struct context *ctx, const struct canary_failure *failure,
        int64_t asked_ms)
{
	int64_t now_ms = ctx->now.mono_ms;

	if (failure->outcome == CANARY_UNSENT) {
		note_unsent(trial, now_ms, asked_ms);
	} else if (trial->is_untestable && !is_reported(failure) && now_ms >= trial->excused_until_ms) {
		/* One lost report does not show that somebody can send. Several may come from a slow relay.
		 */
		trial->excused_until_ms = now_ms + FAILURE_VALID_MS;
	} else {
		trial->unsent_ms = 0;
		trial->is_untestable = false;
		extend_series(&trial->series, ctx, failure, asked_ms);
		trial->is_broken |= now_ms >= trial->series.since_ms + patience_ms(&trial->series);
	}
	trial->retries++;
	trial->backoff_ms = backoff_next(trial->backoff_ms, RETRY_FIRST_MS,
	        trial->is_broken || trial->is_untestable ? CANARY_INTERVAL_MS : RETRY_UNDECIDED_MAX_MS);
	/* Counted from the request, so that slow senders do not stretch the series. */
	trial->due_ms = asked_ms + trial->backoff_ms;
}

void trial_suspend(struct trial *trial)
{
	if (trial->is_broken || trial->is_untestable || trial->retries == 0)
		return;
	*trial = (struct trial){.has_passed = trial->has_passed, .arrived_ms = trial->arrived_ms};
}

bool trial_is_proven(const struct trial *trial, int64_t now_ms)
{
	const struct failure_series *series = &trial->series;
	bool is_in_doubt = series->since_ms != 0 && series->last.at_ms >= series->since_ms + DOUBT_MS;

	return trial->arrived_ms != 0 && now_ms < trial->arrived_ms + CANARY_VALID_MS && !is_in_doubt &&
	       !trial->is_broken && !trial->is_untestable;
}
