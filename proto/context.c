/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/context.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

void context_fini(struct context *ctx)
{
	struct effect effect;

	while (context_effect_next(ctx, &effect))
		free(effect.data);
	settings_destroy(ctx->settings);
	rng_fini(&ctx->rng);
}

struct effect *context_emit(struct context *ctx, enum effect_type type, struct writer *w)
{
	struct effect *effect = array_add(&ctx->effects, &ctx->effect_count, sizeof *effect);

	effect->type = type;
	if (w != NULL)
		effect->data = writer_take_text(w, &effect->length);
	return effect;
}

uint64_t context_request(struct context *ctx, enum effect_type type, struct writer *w)
{
	return context_emit(ctx, type, w)->id = ++ctx->last_id;
}

uint64_t context_start_job(struct context *ctx, enum job job, struct writer *w)
{
	struct effect *effect = context_emit(ctx, EFFECT_JOB, w);

	effect->job = job;
	return effect->id = ++ctx->last_id;
}

void context_persist(struct context *ctx, const char *name, struct bytes value)
{
	struct writer w = {.max = value.length + 1};
	struct effect *effect;

	writer_raw(&w, value.data, value.length);
	effect = context_emit(ctx, EFFECT_PERSIST, &w);
	snprintf(effect->name, sizeof effect->name, "%s", name);
}

void context_log(struct context *ctx, const char *format, ...)
{
	char text[512];
	struct writer w = {.max = sizeof text + 1};
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	writer_raw(&w, text, strlen(text));
	context_emit(ctx, EFFECT_LOG, &w);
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

void sanitize_text(struct bytes reason, char out[REASON_SIZE])
{
	size_t length = reason.length < REASON_SIZE - 1 ? reason.length : REASON_SIZE - 1;

	for (size_t i = 0; i < length; i++)
		out[i] = reason.data[i] >= ' ' && reason.data[i] <= '~' ? (char)reason.data[i] : '?';
	out[length] = '\0';
}
