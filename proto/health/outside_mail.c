/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/outside_mail.h"

static bool is_member_address(const struct members *members, const struct address *address)
{
	for (unsigned i = 0; i < members->count; i++) {
		if (health_has_address(members->list[i], address))
			return true;
	}
	return false;
}

static bool came_through_relay(const struct public_client *client, const struct member *relay)
{
	return memcmp(client->relay, relay->key, KEY_SIZE) == 0 &&
	       (member_is_self(relay) || health_has_address(relay, &client->relay_address));
}

/* Returns the maximum age, in seconds, at which a message still counts as evidence of reachability. */
static int64_t age_max_s(
        const struct context *ctx, const struct reachability *reachability, const struct member *relay)
{
	const struct probe_result *probe = reachability_get(reachability, relay, FAMILY_IPV4);

	if (probe->reach != REACH_SILENT || (!probe->was_reached && reachability_all_failed(reachability)))
		return OUTSIDE_MAIL_VALID_S;
	/* Our outgoing port 25 works, so a failed probe overrides any earlier message. */
	return min_ms((ctx->now.mono_ms - probe->failing_ms) / 1000, OUTSIDE_MAIL_VALID_S);
}

int64_t outside_mail_time_s(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *relay)
{
	const struct public_clients *clients = &inputs->ingress->status.public_clients;

	if (health_has_lost_address(ctx, inputs, relay))
		return 0;
	for (unsigned i = clients->count; i-- > 0;) {
		const struct public_client *client = &clients->entries[i];
		int64_t age_s = ctx->now.wall_ms / 1000 - client->time_s;

		if (came_through_relay(client, relay) && age_s >= 0 &&
		        !is_member_address(inputs->members, &client->address))
			return client->time_s;
	}
	return 0;
}

bool outside_mail_is_recent(const struct context *ctx, const struct health_inputs *inputs,
        const struct member *relay, int64_t time_s)
{
	return time_s != 0 && ctx->now.wall_ms / 1000 - time_s <= age_max_s(ctx, inputs->reachability, relay);
}
