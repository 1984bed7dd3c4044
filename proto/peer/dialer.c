/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/dialer.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum { BACKOFF_MIN_MS = 500, BACKOFF_MAX_MS = 30000 };
_Static_assert(DISCONNECTS <= 32, "errors_seen has one bit for each");

void dialer_fini(struct dialer *dialer)
{
	free(dialer->targets);
	*dialer = (struct dialer){.count = 0};
}

void dialer_update(struct dialer *dialer, const struct context *ctx, const struct members *members)
{
	struct dialer updated = {.members_generation = members->generation};
	/* A new target counts as connected for HEARD_MS, so that our own restart makes no friend look dead.
	 */
	const struct dial_target fresh = {
	        .since_ms = ctx->now.mono_ms, .heard_until_ms = ctx->now.mono_ms + HEARD_MS};

	if (dialer->members_generation == members->generation)
		return;
	for (unsigned i = 0; i < members->count; i++) {
		const struct member *friend = members->list[i];
		const struct dial_target *known;
		struct dial_target *target;

		if (!member_is_friend(friend))
			continue;
		known = dialer_find(dialer, friend->key);
		target = array_add(&updated.targets, &updated.count, sizeof *target);
		*target = known != NULL ? *known : fresh;
		memcpy(target->key, friend->key, KEY_SIZE);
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
	const struct friend *friend = settings_friend(ctx->settings, target->key);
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
	target->heard_until_ms = NEVER_MS;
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
	if (target->failures++ == 0)
		target->since_ms = ctx->now.mono_ms;
	target->error = error;
	target->errors_seen |= UINT32_C(1) << error;
	target->backoff_ms = backoff_next(target->backoff_ms, BACKOFF_MIN_MS, BACKOFF_MAX_MS);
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
