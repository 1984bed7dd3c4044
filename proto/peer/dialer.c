/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/dialer.h"

#include <stdlib.h>

#include "proto/util/sorted.h"

enum { BACKOFF_MIN_MS = 500, BACKOFF_MAX_MS = 30000, FORMER_BACKOFF_MAX_MS = 120000 };
_Static_assert(DISCONNECTS <= 32, "errors_seen has one bit for each");

void dialer_fini(struct dialer *dialer)
{
	free(dialer->targets);
	*dialer = (struct dialer){.count = 0};
}

/* Adds a target to `updated`, carrying over its state from `dialer`. */
static void add_target(struct dialer *updated, const struct dialer *dialer, const struct context *ctx,
        const uint8_t key[KEY_SIZE])
{
	const struct dial_target *known = dialer_find(dialer, key);
	struct dial_target *target =
	        sorted_get_or_insert(&updated->targets, &updated->count, sizeof *target, key);

	if (known != NULL) {
		*target = *known;
		return;
	}
	target->is_new = dialer->inputs_generation != 0;
	/* New targets start out as connected, so that friends don't look dead right after we restart. */
	target->since_ms = ctx->now.mono_ms;
	target->connected_until_ms = ctx->now.mono_ms + RECONNECT_GRACE_MS;
}

void dialer_update(struct dialer *dialer, const struct context *ctx, const struct members *members,
        const struct friend_removals *removals)
{
	struct dialer updated = {.inputs_generation = members->generation + removals->generation};

	if (dialer->inputs_generation == updated.inputs_generation)
		return;
	for (unsigned i = 0; i < members->count; i++) {
		if (member_is_friend(members->list[i]))
			add_target(&updated, dialer, ctx, members->list[i]->key);
	}
	for (unsigned i = 0; i < removals->count; i++) {
		if (friend_removals_await_farewell(removals, ctx, removals->list[i].key))
			add_target(&updated, dialer, ctx, removals->list[i].key);
	}
	dialer_fini(dialer);
	*dialer = updated;
}

struct dial_target *dialer_find(const struct dialer *dialer, const uint8_t key[KEY_SIZE])
{
	return sorted_find(dialer->targets, dialer->count, sizeof *dialer->targets, key, by_key);
}

struct endpoint dialer_endpoint(
        const struct dial_target *target, const struct context *ctx, const struct members *members)
{
	const struct friend *friend = settings_friend_or_former(ctx->settings, target->key);
	const struct member *member = members_find(members, target->key);

	if (friend == NULL)
		return (struct endpoint){.port = 0};
	if (member != NULL && member_has_card(member) && target->failures % 2 == 0)
		return (struct endpoint){.address = friend->endpoint.address, .port = member->card.vpn.port};
	return friend->endpoint;
}

void dialer_on_success(struct dial_target *target, const struct context *ctx)
{
	target->since_ms = ctx->now.mono_ms;
	target->connected_until_ms = NEVER_MS;
	target->failures = 0;
	target->error = DISCONNECT_NONE;
	target->errors_seen = 0;
}

void dialer_on_session_end(struct dial_target *target, const struct context *ctx, enum disconnect cause)
{
	if (!disconnect_is_refusal(cause) || ctx->now.mono_ms >= target->since_ms + 2 * BACKOFF_MAX_MS)
		target->backoff_ms = 0;
}

bool dialer_is_new_error(const struct dial_target *target, enum disconnect error)
{
	return (target->errors_seen & (UINT32_C(1) << error)) == 0;
}

void dialer_on_failure(struct dial_target *target, struct context *ctx, enum disconnect error)
{
	bool is_former = settings_former(ctx->settings, target->key) != NULL;

	if (target->failures++ == 0)
		target->since_ms = ctx->now.mono_ms;
	target->error = error;
	target->errors_seen |= UINT32_C(1) << error;
	target->backoff_ms = backoff_next(
	        target->backoff_ms, BACKOFF_MIN_MS, is_former ? FORMER_BACKOFF_MAX_MS : BACKOFF_MAX_MS);
	target->next_ms = ctx->now.mono_ms + context_jitter(ctx, target->backoff_ms);
}

void dialer_expedite(struct dialer *dialer, const struct context *ctx, const struct members *members,
        const struct address *address)
{
	for (unsigned i = 0; i < dialer->count; i++) {
		struct dial_target *target = &dialer->targets[i];
		struct endpoint endpoint = dialer_endpoint(target, ctx, members);

		if (address->length != 0 && address_compare(&endpoint.address, address) != 0)
			continue;
		target->next_ms = ctx->now.mono_ms;
		target->backoff_ms = 0;
	}
}
