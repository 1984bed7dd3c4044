/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/route_owner.h"

#include "proto/relay/persist.h"

enum {
	PORT_CHANGE_COST_MS = 10 * 60 * 1000,
	PIN_CHANGE_COST_MS = 60 * 1000,
	SIZE_CHANGE_COST_MS = PIN_CHANGE_COST_MS,
	/* Allows a burst of three port changes, then one every 10 min. */
	CHANGE_BURST_MS = 3 * PORT_CHANGE_COST_MS,
};

static const struct field owner_fields[] = {
        FIELD(FIELD_COPY, struct route_owner, member, 0),
        FIELD(FIELD_ADDRESS, struct route_owner, next_hop.address, 0),
        FIELD(FIELD_UINT, struct route_owner, next_hop.home.port, UINT16_MAX),
        ARRAY_FIELD(struct route_owner, next_hop.home.pins, next_hop.home.pin_count, PINS_MAX, &pin_schema),
        FIELD(FIELD_UINT, struct route_owner, size_limit, UINT32_MAX, .is_appended = true),
};
static const struct schema owner_schema = {SCHEMA(struct route_owner, owner_fields)};

bool route_owner_decode(struct bytes value, struct route_owner *out)
{
	*out = (struct route_owner){.route_count = 0};
	return persist_decode(value, &owner_schema, out);
}

void route_owner_forget(const struct route_owner *owner, struct context *ctx)
{
	persist_delete(ctx, PERSIST_NEXT_HOP, bytes_of(owner->member, KEY_SIZE));
}

struct next_hop route_owner_wanted_next_hop(
        const struct route_owner *owner, const struct context *ctx, const struct members *members)
{
	const struct member *member = members_find(members, owner->member);
	struct next_hop wanted = owner->next_hop;

	if (member == NULL || route_policy_next_hop(ctx, member, &wanted))
		return wanted;
	if (wanted.address.length > 0 && member->card.home.port != 0 && member->card.home.pin_count > 0)
		wanted.home = member->card.home;
	return wanted;
}

/* Charges a change to the owner's rate limit. Returns false without charging if over the limit. */
static bool charge_change(struct route_owner *owner, int64_t now_ms, const struct next_hop *wanted)
{
	bool is_new_port = wanted->home.port != owner->next_hop.home.port;
	int64_t cost_ms = is_new_port ? PORT_CHANGE_COST_MS : PIN_CHANGE_COST_MS;

	return token_bucket_admit(&owner->changes, now_ms, cost_ms, CHANGE_BURST_MS);
}

bool route_owner_update_next_hop(struct route_owner *owner, struct context *ctx,
        const struct members *members, const struct home_monitor *homes)
{
	struct next_hop wanted = route_owner_wanted_next_hop(owner, ctx, members);
	const struct home_state *home = home_monitor_get(homes, owner->member);
	bool is_verified = home != NULL && next_hop_equal(&home->verified, &wanted);
	bool is_first = owner->next_hop.home.pin_count == 0;

	if (next_hop_equal(&owner->next_hop, &wanted))
		return false;
	if (!is_first && (!is_verified || !charge_change(owner, ctx->now.mono_ms, &wanted)))
		return false;

	owner->next_hop = wanted;
	persist_put(ctx, PERSIST_NEXT_HOP, bytes_of(owner->member, KEY_SIZE), &owner_schema, owner);
	if (!is_first)
		context_event(ctx, &(struct event){.code = EVENT_NEXT_HOP_CHANGED,
		                           .member = owner->member,
		                           .address = &wanted.address});
	return true;
}

bool route_owner_update_size_limit(
        struct route_owner *owner, struct context *ctx, const struct home_monitor *homes)
{
	const struct home_state *home = home_monitor_get(homes, owner->member);

	if (home == NULL || home->size_limit == 0 || home->size_limit == owner->size_limit)
		return false;
	if (owner->size_limit != 0 &&
	        !token_bucket_admit(&owner->changes, ctx->now.mono_ms, SIZE_CHANGE_COST_MS, CHANGE_BURST_MS))
		return false;

	owner->size_limit = home->size_limit;
	persist_put(ctx, PERSIST_NEXT_HOP, bytes_of(owner->member, KEY_SIZE), &owner_schema, owner);
	return true;
}

void route_owner_update_quota(struct route_owner *owner, struct context *ctx)
{
	bool was_over_quota = owner->is_over_quota;

	owner->quota = settings_queue_quota(ctx->settings, owner->member);
	owner->is_over_quota =
	        route_policy_is_over_quota(owner->quota, owner->queued_messages, owner->queued_kib);
	if (owner->is_over_quota != was_over_quota)
		context_event(ctx,
		        &(struct event){.code = owner->is_over_quota ? EVENT_QUOTA_EXCEEDED : EVENT_QUOTA_OK,
		                .member = owner->member,
		                .count = owner->queued_messages});
}
