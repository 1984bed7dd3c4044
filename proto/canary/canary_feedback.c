/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/canary_feedback.h"

#include <stdlib.h>

#include "proto/util/sorted.h"

void canary_feedback_fini(struct canary_feedback *feedback)
{
	free(feedback->list);
	*feedback = (struct canary_feedback){.count = 0};
}

static bool is_current(const struct canary_failure *failure, const struct context *ctx)
{
	return failure->outcome != CANARY_NONE && ctx->now.mono_ms < failure->at_ms + CANARY_VALID_MS;
}

void canary_feedback_on_message(struct canary_feedback *feedback, struct context *ctx,
        const uint8_t friend[KEY_SIZE], const struct message *message)
{
	struct friend_feedback *entry =
	        sorted_get_or_insert(&feedback->list, &feedback->count, sizeof *entry, friend);
	struct canary_failure news = {.outcome = message->outcome, .at_ms = ctx->now.mono_ms};

	if (news.outcome == CANARY_NONE)
		return; /* an unknown outcome, from a later protocol version */
	sanitize_text(message->text, news.reply);
	if (message->type == MESSAGE_CANARY_VERDICT) {
		memcpy(news.sender, message->key, KEY_SIZE);
		entry->verdict = news;
		return;
	}
	if (news.outcome != CANARY_ACCEPTED && news.outcome != entry->report.outcome)
		context_event(ctx, &(struct event){.code = EVENT_CANARY_NOT_ACCEPTED,
		                           .member = friend,
		                           .cause = canary_outcome_names[news.outcome],
		                           .reason = news.reply});
	memcpy(news.sender, friend, KEY_SIZE);
	entry->report = news;
}

const struct canary_failure *canary_feedback_complaint(const struct canary_feedback *feedback,
        const struct context *ctx, const struct members *members, const struct member *member)
{
	const struct friend_feedback *entry =
	        sorted_find(feedback->list, feedback->count, sizeof *entry, member->key, by_key);

	if (entry == NULL || !member_serves(members->self, member) || !is_current(&entry->verdict, ctx))
		return NULL;
	return entry->verdict.outcome != CANARY_ARRIVED ? &entry->verdict : NULL;
}

const struct canary_failure *canary_feedback_last_refusal(
        const struct canary_feedback *feedback, const struct context *ctx)
{
	const struct canary_failure *last = NULL;

	for (unsigned i = 0; i < feedback->count; i++) {
		const struct canary_failure *report = &feedback->list[i].report;

		if (is_current(report, ctx) && (last == NULL || report->at_ms > last->at_ms))
			last = report;
	}
	if (last == NULL || (last->outcome != CANARY_DEFERRED && last->outcome != CANARY_REFUSED))
		return NULL;
	return last;
}
