/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/outbound_policy.h"

#include <stdlib.h>

#include "proto/util/sorted.h"

enum { LIMIT_PERIOD_MS = 24 * 60 * 60 * 1000 };

struct outbound_usage {
	uint8_t member[KEY_SIZE];
	int64_t period_end_ms; /* monotonic: a day after the first recipient that is counted */
	unsigned recipients;
};

void outbound_policy_fini(struct outbound_policy *policy)
{
	free(policy->usage);
	*policy = (struct outbound_policy){.count = 0};
}

/* Returns the route of the sender's domain, or NULL if there is none or it is expired, held or deleted. */
static const struct route *find_sender_route(const struct routes *routes, const char *sender)
{
	const struct route *route = routes_find(routes, mail_address_domain(sender).text);

	return route != NULL && route_state_is_leased(route->state) ? route : NULL;
}

/*
 * Returns the friend whose card has `pin`, or NULL. A card can copy another's pin, so if several match, the
 * owner of `sender_route` is preferred.
 */
static const struct member *find_client(
        const struct members *members, const uint8_t pin[PIN_SIZE], const struct route *sender_route)
{
	const struct member *client = NULL;

	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];

		if (!member_is_friend(member) || !home_has_pin(&member->card.home, pin))
			continue;
		if (client == NULL ||
		        (sender_route != NULL && memcmp(sender_route->member, member->key, KEY_SIZE) == 0))
			client = member;
	}
	return client;
}

/* Counts one recipient. Returns false, and counts nothing, if the friend has reached its limit. */
static bool count_recipient(
        struct outbound_policy *policy, const struct context *ctx, const struct member *friend)
{
	struct outbound_usage *usage =
	        sorted_get_or_insert(&policy->usage, &policy->count, sizeof *usage, friend->key);

	if (ctx->now.mono_ms >= usage->period_end_ms) {
		usage->period_end_ms = ctx->now.mono_ms + LIMIT_PERIOD_MS;
		usage->recipients = 0;
	}
	if (usage->recipients >= ctx->settings->outbound_limit)
		return false;
	usage->recipients++;
	return true;
}

static enum outbound_verdict defer(
        struct context *ctx, const struct member *client, enum outbound_verdict verdict)
{
	static const char *const causes[OUTBOUND_VERDICTS] = {
	        [OUTBOUND_DISABLED] = "disabled",
	        [OUTBOUND_UNKNOWN_KEY] = "unknown-key",
	        [OUTBOUND_NULL_SENDER] = "null-sender",
	        [OUTBOUND_FOREIGN_SENDER] = "foreign-sender",
	        [OUTBOUND_LIMIT_REACHED] = "limit-reached",
	};

	context_event(ctx, &(struct event){.code = EVENT_OUTBOUND_DEFERRED,
	                           .member = client != NULL ? client->key : NULL,
	                           .cause = causes[verdict]});
	return verdict;
}

enum outbound_verdict outbound_policy_check(struct outbound_policy *policy, struct context *ctx,
        const struct members *members, const struct routes *routes, const uint8_t *pin, const char *sender)
{
	const struct settings *settings = ctx->settings;
	const struct route *route = find_sender_route(routes, sender);
	const struct member *client = pin != NULL ? find_client(members, pin, route) : NULL;

	if (settings->outbound_limit == 0 || settings->observe || settings->drain)
		return defer(ctx, client, OUTBOUND_DISABLED);
	if (client == NULL)
		return defer(ctx, client, OUTBOUND_UNKNOWN_KEY);
	if (sender[0] == '\0')
		return defer(ctx, client, OUTBOUND_NULL_SENDER);
	if (route == NULL || memcmp(route->member, client->key, KEY_SIZE) != 0)
		return defer(ctx, client, OUTBOUND_FOREIGN_SENDER);
	if (!count_recipient(policy, ctx, client))
		return defer(ctx, client, OUTBOUND_LIMIT_REACHED);
	return OUTBOUND_OK;
}
