/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * State shared by all modules of a core: identity, settings, current time, random generator and effect queue.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/effect.h"
#include "proto/event_limit.h"
#include "proto/settings.h"
#include "proto/util/buffer.h"
#include "proto/util/clock.h"
#include "proto/util/reason.h"
#include "proto/util/rng.h"
#include "proto/util/steady_state.h"

struct beacon;
struct card;
struct context;
struct message;

/* Observes gossip; see core_set_tap(). All pointers are valid only during the call. */
struct tap {
	/* `message` is NULL if it could not be decoded. */
	void (*on_message)(void *state, const struct context *ctx, const uint8_t peer[KEY_SIZE], bool is_sent,
	        const struct message *message);
	/* Called for each accepted document, ours included. `previous` is zeroed if there was none. */
	void (*on_card)(
	        void *state, const struct context *ctx, const struct card *previous, const struct card *card);
	void (*on_beacon)(void *state, const struct context *ctx, const struct beacon *previous,
	        const struct beacon *beacon);
	void *state;
};

struct context {
	uint8_t key[KEY_SIZE];        /* our public key */
	const uint8_t *secret;        /* our secret key: 64 bytes, borrowed */
	struct settings *settings;    /* owned; NULL until the first core_settings() */
	unsigned settings_generation; /* incremented whenever `settings` changes */
	struct timestamp now;         /* time of the current input */
	int64_t started_ms;           /* monotonic time of the first core_settings() */
	int64_t changed_ms;           /* monotonic time of the latest context_note_change() */
	struct rng rng;
	struct event_limit event_limit;
	struct tap tap;         /* zeroed if there is none */
	struct tasks *tasks;    /* the scheduler (task.h) */
	uint64_t last_id;       /* id of the newest effect that expects an answer */
	struct effect *effects; /* queue, oldest first; the first `effects_taken` are already consumed */
	unsigned effect_count, effects_taken;
};

/* Frees the settings and any pending effects. */
void context_fini(struct context *ctx);

/*
 * Queues an effect and returns it for the caller to fill in. The pointer is valid until the next effect is
 * queued. Moves the contents of `data`, which may be NULL, into the effect.
 */
struct effect *context_emit(struct context *ctx, enum effect_type type, struct buffer *data);

/* Queues an EFFECT_PERSIST with a copy of `value`. An empty value deletes the entry. */
void context_persist(struct context *ctx, const char *name, struct bytes value);

/*
 * Returns the locally configured name for `key`, or NULL if it has none or is NULL. The name in the member's
 * card is not used, because it could impersonate a friend.
 */
const char *context_name_of(const struct context *ctx, const uint8_t *key);

/* Returns the Unix time. It is at least 1, so that 0 can mean "never". */
static inline uint64_t context_now_s(const struct context *ctx)
{
	return (uint64_t)max_ms(ctx->now.wall_ms / 1000, 1);
}

/* Records a change or failure, which makes checks run more often for a while (util/steady_state.h). */
static inline void context_note_change(struct context *ctx)
{
	ctx->changed_ms = ctx->now.mono_ms;
}

/* Returns true in steady state, when checks can run less often. */
static inline bool context_is_steady(const struct context *ctx)
{
	return is_steady_since(ctx->changed_ms, ctx->now.mono_ms);
}

/*
 * Queues an EFFECT_LOG with a copy of `event`, subject to the rate limit (event_limit.h). Every event is a
 * state change, so it also ends steady state, unless it concerns a member that is not a friend.
 */
void context_event(struct context *ctx, const struct event *event);

/*
 * Logs how many events the rate limit has dropped: queues one EVENT_SUPPRESSED for each summary that is due.
 */
void context_log_summaries(struct context *ctx);

/* Returns a self-contained copy of `event` with sanitized text. Member and relay names are left empty. */
struct event_record event_record_of(const struct event *event);

/* Implements core_effect_next(). */
bool context_effect_next(struct context *ctx, struct effect *out);

/* Returns `ms` plus up to 25% of random jitter, so that periodic work does not synchronize. */
int64_t context_jitter(struct context *ctx, int64_t ms);
