/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/context.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

void effect_fini(struct effect *effect)
{
	if (effect->request != NULL)
		job_request_fini(effect->request);
	free(effect->request);
	free(effect->data);
	effect->request = NULL;
	effect->data = NULL;
}

void context_fini(struct context *ctx)
{
	struct effect effect;

	while (context_effect_next(ctx, &effect))
		effect_fini(&effect);
	settings_destroy(ctx->settings);
	event_limit_fini(&ctx->event_limit);
	rng_fini(&ctx->rng);
}

struct effect *context_emit(struct context *ctx, enum effect_type type, struct buffer *data)
{
	struct effect *effect = array_add(&ctx->effects, &ctx->effect_count, sizeof *effect);

	effect->type = type;
	if (data != NULL) {
		effect->length = data->length;
		effect->data = (uint8_t *)buffer_take_text(data);
	}
	return effect;
}

void context_persist(struct context *ctx, const char *name, struct bytes value)
{
	struct buffer data = {.max = value.length + 1};
	struct effect *effect;

	buffer_append(&data, value.data, value.length);
	effect = context_emit(ctx, EFFECT_PERSIST, &data);
	snprintf(effect->name, sizeof effect->name, "%s", name);
}

struct event_record event_record_of(const struct event *event)
{
	struct event_record record = {
	        .code = event->code, .cause = event->cause, .detail = event->detail, .count = event->count};

	record.job = event->job;
	if (event->member != NULL)
		memcpy(record.member.key, key16_text(event->member).text, sizeof record.member.key);
	if (event->relay != NULL)
		memcpy(record.relay.key, key16_text(event->relay).text, sizeof record.relay.key);
	if (event->domain != NULL && domain_check(event->domain, strlen(event->domain)) == RESULT_OK)
		snprintf(record.domain, sizeof record.domain, "%s", event->domain);
	if (event->address != NULL)
		record.address = *event->address;
	record.reason = event->reason;
	if (event->software != NULL)
		sanitize_text(text_bytes(event->software), record.software);
	return record;
}

const char *context_name_of(const struct context *ctx, const uint8_t *key)
{
	const struct friend *friend;
	const struct blocked *blocked;

	if (key == NULL || ctx->settings == NULL)
		return NULL;
	if (memcmp(key, ctx->key, KEY_SIZE) == 0)
		return ctx->settings->name;
	friend = settings_friend_or_former(ctx->settings, key);
	if (friend != NULL)
		return friend->name;
	blocked = settings_blocked(ctx->settings, key);
	return blocked != NULL ? blocked->name : NULL;
}

static void emit_event(struct context *ctx, const struct event *event, enum event_code suppressed)
{
	struct event_record record = event_record_of(event);
	struct effect *effect = context_emit(ctx, EFFECT_LOG, NULL);
	const char *member = context_name_of(ctx, event->member), *relay = context_name_of(ctx, event->relay);

	record.suppressed = suppressed;
	snprintf(record.member.name, sizeof record.member.name, "%s", member != NULL ? member : "");
	snprintf(record.relay.name, sizeof record.relay.name, "%s", relay != NULL ? relay : "");
	effect->data = array_copy(&record, 1, sizeof record);
	effect->length = sizeof record;
}

static enum event_source source_of(const struct context *ctx, const struct event *event)
{
	if (event->member == NULL || memcmp(event->member, ctx->key, KEY_SIZE) == 0)
		return EVENT_SOURCE_LOCAL;
	if (ctx->settings != NULL && settings_friend(ctx->settings, event->member) != NULL)
		return EVENT_SOURCE_FRIEND;
	return EVENT_SOURCE_OTHERS;
}

void context_event(struct context *ctx, const struct event *event)
{
	enum event_source source = source_of(ctx, event);

	if (source != EVENT_SOURCE_OTHERS)
		context_note_change(ctx);
	if (event_limit_admit(&ctx->event_limit, ctx->now.mono_ms, event->code, source, event->member))
		emit_event(ctx, event, EVENT_SUPPRESSED);
}

void context_log_summaries(struct context *ctx)
{
	struct event_bucket bucket;

	while (event_limit_take_summary(&ctx->event_limit, ctx->now.mono_ms, &bucket)) {
		struct event summary = {
		        .code = EVENT_SUPPRESSED,
		        .member = bucket.source == EVENT_SOURCE_FRIEND ? bucket.friend : NULL,
		        .count = bucket.dropped,
		};

		emit_event(ctx, &summary, bucket.code);
	}
}

bool context_effect_next(struct context *ctx, struct effect *out)
{
	if (ctx->effects_taken < ctx->effect_count) {
		*out = ctx->effects[ctx->effects_taken++];
		return true;
	}
	free(ctx->effects);
	ctx->effects = NULL;
	ctx->effect_count = ctx->effects_taken = 0;
	return false;
}

int64_t context_jitter(struct context *ctx, int64_t ms)
{
	return ms + rng_uniform(&ctx->rng, (uint32_t)(ms / 4 + 1));
}
