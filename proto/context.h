/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What all rooms of one core share: who it is, what the operator has decided, the time of this wake-up,
 * chance, and the effects that wait to be taken. Pure.
 */
#pragma once

#include "proto/effect.h"
#include "proto/event_limit.h"
#include "proto/settings.h"
#include "proto/util/buffer.h"
#include "proto/util/clock.h"
#include "proto/util/reason.h"
#include "proto/util/rng.h"

struct context {
	uint8_t key[KEY_SIZE];
	const uint8_t *secret; /* 64 bytes, borrowed */
	struct settings *settings;
	unsigned settings_generation; /* moves with each reload */
	struct timestamp now;
	int64_t started_ms; /* monotonic: the first settings */
	int64_t wake_ms;    /* when something is to be done next, monotonic */
	struct rng rng;
	struct event_limit event_limit;
	uint64_t last_id;
	struct effect *effects;
	unsigned effect_count, effects_taken;
};

void context_fini(struct context *ctx);

/* Whether that time has come, monotonic. If not, the core is woken up at it. So a rule that waits for a time
 * only asks this whenever the core is awake. */
static inline bool context_is_time(struct context *ctx, int64_t at_ms)
{
	if (at_ms > ctx->now.mono_ms && at_ms < ctx->wake_ms)
		ctx->wake_ms = at_ms;
	return at_ms <= ctx->now.mono_ms;
}

/* The same for what only follows from what others have learned: when the core is awake anyway, but not more
 * often than that, and after five times as long in any case. */
static inline bool context_is_turn(struct context *ctx, int64_t *last_ms, int64_t rest_ms)
{
	bool is = context_is_time(ctx, *last_ms + 5 * rest_ms) || ctx->now.mono_ms >= *last_ms + rest_ms ||
	          *last_ms == 0;

	*last_ms = is ? max_ms(ctx->now.mono_ms, 1) : *last_ms;
	return is;
}

/* Queues an effect with what was written as its data, which is taken; NULL: it has none. */
struct effect *context_emit(struct context *ctx, enum effect_type type, struct buffer *w);

/* The same of one that is answered: its id. */
uint64_t context_request(struct context *ctx, enum effect_type type, struct buffer *w);

/* Queues an EFFECT_JOB and returns its id, which is never 0. Takes the lists of `request`, and empties it. */
uint64_t context_start_job(struct context *ctx, struct job_request *request);

/* Keeps a value for the next start; an empty one is forgotten. */
void context_persist(struct context *ctx, const char *name, struct bytes value);

/* Queues an EFFECT_LOG for `event`, which is borrowed, unless the rate limit drops it (event_limit.h). */
void context_event(struct context *ctx, const struct event *event);

/* Queues an EVENT_SUPPRESSED for each count of dropped events that is due. */
void context_log_summaries(struct context *ctx);

/* Copies an event into a value, with sanitized text. Members get their keys, but no names. */
struct event_record event_record_of(const struct event *event);

bool context_effect_next(struct context *ctx, struct effect *out);

/* A time that differs by up to a quarter, so that not all come at once. */
int64_t context_jitter(struct context *ctx, int64_t ms);

/* Is it the answer that is waited for (0: none)? Then none is any more. */
static inline bool claim_pending(uint64_t *waited, uint64_t id)
{
	bool is = *waited != 0 && *waited == id;

	*waited = is ? 0 : *waited;
	return is;
}
