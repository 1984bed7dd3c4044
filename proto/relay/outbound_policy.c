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

/* Returns the route of the address' domain, or NULL if there is none or it is expired, held or deleted. */
static const struct route *find_open_route(const struct routes *routes, const char *address)
{
	const struct route *route = routes_find(routes, mail_address_domain(address).text);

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

/* Returns true if any domain has an open route to `friend`. */
static bool has_open_route(const struct routes *routes, const struct member *friend)
{
	for (unsigned i = 0; i < routes->count; i++) {
		if (route_is_owned_by(&routes->list[i], friend->key) &&
		        route_state_is_leased(routes->list[i].state))
			return true;
	}
	return false;
}

unsigned outbound_policy_used(
        const struct outbound_policy *policy, const struct context *ctx, const uint8_t friend[KEY_SIZE])
{
	const struct outbound_usage *usage =
	        sorted_find(policy->usage, policy->count, sizeof *usage, friend, by_key);

	return usage != NULL && ctx->now.mono_ms < usage->period_end_ms ? usage->recipients : 0;
}

static void count_recipient(
        struct outbound_policy *policy, const struct context *ctx, const struct member *friend)
{
	struct outbound_usage *usage =
	        sorted_get_or_insert(&policy->usage, &policy->count, sizeof *usage, friend->key);

	if (ctx->now.mono_ms >= usage->period_end_ms) {
		usage->period_end_ms = ctx->now.mono_ms + LIMIT_PERIOD_MS;
		usage->recipients = 0;
	}
	usage->recipients++;
	policy->generation++;
}

static void log_deferral(struct context *ctx, const struct member *client, enum outbound_verdict verdict)
{
	static const char *const causes[OUTBOUND_VERDICTS] = {
	        [OUTBOUND_DISABLED] = "disabled",
	        [OUTBOUND_UNKNOWN_KEY] = "unknown-key",
	        [OUTBOUND_NULL_SENDER] = "null-sender",
	        [OUTBOUND_FOREIGN_SENDER] = "foreign-sender",
	        [OUTBOUND_LIMIT_REACHED] = "limit-reached",
	        [OUTBOUND_PORT_BLOCKED] = "port-blocked",
	};

	context_event(ctx, &(struct event){.code = EVENT_OUTBOUND_DEFERRED,
	                           .member = client != NULL ? client->key : NULL,
	                           .cause = causes[verdict]});
}

/* Decides whether `client`, which may be NULL, may send one more message from `sender`. */
static enum outbound_verdict check_client(const struct outbound_policy *policy, const struct context *ctx,
        const struct routes *routes, const struct member *client, const char *sender)
{
	const struct settings *settings = ctx->settings;
	const struct route *route = find_open_route(routes, sender);

	if (!settings_is_exit(settings) || settings->drain)
		return OUTBOUND_DISABLED;
	if (client == NULL)
		return OUTBOUND_UNKNOWN_KEY;
	if (sender[0] == '\0') {
		if (!settings->outbound_bounces)
			return OUTBOUND_NULL_SENDER;
		if (!has_open_route(routes, client))
			return OUTBOUND_FOREIGN_SENDER;
	} else if (route == NULL || !route_is_owned_by(route, client->key)) {
		return OUTBOUND_FOREIGN_SENDER;
	}
	if (outbound_policy_used(policy, ctx, client->key) >= settings->outbound_limit)
		return OUTBOUND_LIMIT_REACHED;
	return OUTBOUND_OK;
}

static bool is_probe_sender(const char *sender)
{
	const char *at_sign = strrchr(sender, '@');

	return at_sign != NULL &&
	       bytes_equal(bytes_of(sender, (size_t)(at_sign - sender)), text_bytes(OUTBOUND_PROBE_USER));
}

static bool has_static_route(const struct context *ctx, const struct routes *routes, const char *recipient)
{
	const struct route *route = find_open_route(routes, recipient);

	return route != NULL && settings_static_route(ctx->settings, route->domain) != NULL;
}

/* Returns the route of `name` or of its nearest parent domain that has one, or NULL. */
static const struct route *find_nearest_route(const struct routes *routes, const char *name)
{
	const struct route *route = routes_find(routes, name);

	for (const char *dot = strchr(name, '.'); route == NULL && dot != NULL; dot = strchr(dot + 1, '.'))
		route = routes_find(routes, dot + 1);
	return route;
}

enum bounce_helo outbound_policy_bounce_helo(
        const struct routes *routes, const uint8_t friend[KEY_SIZE], const char *helo_name)
{
	const struct route *route = find_nearest_route(routes, helo_name);

	if (route != NULL && route_is_owned_by(route, friend) && route_state_is_leased(route->state))
		return BOUNCE_HELO_NAME;
	return BOUNCE_HELO_LITERAL;
}

enum outbound_verdict outbound_policy_check(struct outbound_policy *policy, struct context *ctx,
        const struct members *members, const struct routes *routes, const struct outbound_request *request)
{
	const struct route *route = find_open_route(routes, request->sender);
	const struct member *client = request->pin != NULL ? find_client(members, request->pin, route) : NULL;
	enum outbound_verdict verdict = check_client(policy, ctx, routes, client, request->sender);
	bool is_probe = is_probe_sender(request->sender);

	if (verdict == OUTBOUND_OK && !is_probe &&
	        exit_port_offer(&policy->port, ctx, mail_address_domain(request->recipient).text))
		return OUTBOUND_TESTING;
	if (verdict == OUTBOUND_OK && policy->port.state == EXIT_PORT_BLOCKED)
		verdict = OUTBOUND_PORT_BLOCKED;
	if (is_probe)
		return verdict;
	if (verdict != OUTBOUND_OK) {
		log_deferral(ctx, client, verdict);
		return verdict;
	}
	count_recipient(policy, ctx, client);
	return has_static_route(ctx, routes, request->recipient) ? OUTBOUND_OK_STATIC : OUTBOUND_OK;
}
