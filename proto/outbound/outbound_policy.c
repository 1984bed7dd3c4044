/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/outbound_policy.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

enum {
	LIMIT_PERIOD_MS = 24 * 60 * 60 * 1000,
	ALERT_ALLOWANCE =
	        5, /* recipients beyond the limit; few, because a friend can call anything an alert */
};

struct outbound_usage {
	uint8_t member[KEY_SIZE];
	int64_t period_end_ms; /* wall clock: 24 h after the period's first recipient */
	unsigned recipients;
	unsigned provoked; /* how many of them received bounces or forwards */
};

static const struct field usage_fields[] = {
        FIELD(FIELD_COPY, struct outbound_usage, member, 0),
        FIELD(FIELD_UINT, struct outbound_usage, period_end_ms, INT64_MAX),
        FIELD(FIELD_UINT, struct outbound_usage, recipients, UINT32_MAX),
        FIELD(FIELD_UINT, struct outbound_usage, provoked, UINT32_MAX, .is_appended = true),
};
static const struct schema usage_schema = {SCHEMA(struct outbound_usage, usage_fields)};

void outbound_policy_restore(struct outbound_policy *policy, struct bytes value)
{
	struct outbound_usage stored, *usage;

	if (!persist_decode(value, &usage_schema, &stored))
		return;
	usage = sorted_get_or_insert(&policy->usage, &policy->count, sizeof *usage, stored.member);
	*usage = stored;
}

void outbound_policy_fini(struct outbound_policy *policy)
{
	free(policy->usage);
	*policy = (struct outbound_policy){.count = 0};
}

/* Returns the route for the address's domain, or NULL if it is missing, expired, held or deleted. */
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

/* Tests whether the 24-hour period is still running. Setting the clock back before its start ends it. */
static bool is_current(const struct outbound_usage *usage, const struct context *ctx)
{
	return ctx->now.wall_ms < usage->period_end_ms &&
	       ctx->now.wall_ms >= usage->period_end_ms - LIMIT_PERIOD_MS;
}

/* Returns the friend's usage in the current period, or in a new one if that has ended. */
static struct outbound_usage current_usage(
        const struct outbound_policy *policy, const struct context *ctx, const uint8_t friend[KEY_SIZE])
{
	const struct outbound_usage *usage =
	        sorted_find(policy->usage, policy->count, sizeof *usage, friend, by_key);
	struct outbound_usage unused = {.period_end_ms = ctx->now.wall_ms + LIMIT_PERIOD_MS};

	memcpy(unused.member, friend, KEY_SIZE);
	return usage != NULL && is_current(usage, ctx) ? *usage : unused;
}

unsigned outbound_policy_used(
        const struct outbound_policy *policy, const struct context *ctx, const uint8_t friend[KEY_SIZE])
{
	return current_usage(policy, ctx, friend).recipients;
}

unsigned outbound_policy_provoked(
        const struct outbound_policy *policy, const struct context *ctx, const uint8_t friend[KEY_SIZE])
{
	return current_usage(policy, ctx, friend).provoked;
}

static bool has_local_part(const char *address, const char *local_part)
{
	const char *at_sign = strrchr(address, '@');

	return at_sign != NULL &&
	       bytes_equal(bytes_of(address, (size_t)(at_sign - address)), text_bytes(local_part));
}

/* Tests for mail that anyone can provoke: bounces, and forwards, which a home sends as its postmaster. */
static bool is_provoked(const struct outbound_request *request)
{
	return !request->is_alert &&
	       (request->sender[0] == '\0' || has_local_part(request->sender, "postmaster"));
}

static void charge(struct outbound_policy *policy, struct context *ctx, const struct member *friend,
        const struct outbound_request *request)
{
	struct outbound_usage *usage =
	        sorted_get_or_insert(&policy->usage, &policy->count, sizeof *usage, friend->key);

	*usage = current_usage(policy, ctx, friend->key);
	usage->recipients += request->accepted;
	if (is_provoked(request))
		usage->provoked += request->accepted;
	policy->generation++;
	persist_put(ctx, PERSIST_OUTBOUND_USAGE, bytes_of(friend->key, KEY_SIZE), &usage_schema, usage);
	/* The quota check needs a recent queue listing, and an empty queue is otherwise rarely listed. */
	task_schedule(ctx, JOB_QUEUE, NO_SUBJECT, ctx->now.mono_ms + job_types[JOB_QUEUE].task.interval_ms);
}

static void log_deferral(struct context *ctx, const struct member *client, enum outbound_verdict verdict)
{
	static const char *const causes[OUTBOUND_VERDICTS] = {
	        [OUTBOUND_DISABLED] = "disabled",
	        [OUTBOUND_UNKNOWN_KEY] = "unknown-key",
	        [OUTBOUND_NULL_SENDER] = "null-sender",
	        [OUTBOUND_UNAUTHORIZED_SENDER] = "foreign-sender",
	        [OUTBOUND_LIMIT_REACHED] = "limit-reached",
	        [OUTBOUND_BOUNCE_LIMIT] = "bounce-limit",
	        [OUTBOUND_OVER_QUOTA] = "over-quota",
	        [OUTBOUND_PORT_BLOCKED] = "port-blocked",
	        [OUTBOUND_NO_RESOLVER] = "no-resolver",
	};

	context_event(ctx, &(struct event){.code = EVENT_OUTBOUND_DEFERRED,
	                           .member = client != NULL ? client->key : NULL,
	                           .cause = causes[verdict]});
}

/*
 * Checks the friend's deferred outbound mail against its quota (SPEC 8.12). Inbound mail is counted
 * separately, so neither direction can block the other. Queued null-sender mail only blocks more null-sender
 * mail.
 */
static bool is_over_quota(const struct context *ctx, const struct outbound_policy_inputs *inputs,
        const struct member *friend, const struct outbound_request *request)
{
	bool is_null_sender = request->sender[0] == '\0';
	unsigned weight = is_provoked(request) ? 2 : 1; /* stops at half the quota */
	uint64_t messages = 0, kib = 0;

	for (unsigned i = 0; i < inputs->queue->outbound_count; i++) {
		const struct queue_stats *stats = &inputs->queue->outbound[i];

		if (routes_find_owned(inputs->routes, stats->domain, friend->key) != NULL ||
		        (is_null_sender && strcmp(stats->domain, NULL_SENDER_DOMAIN) == 0)) {
			messages += weight * stats->count;
			kib += weight * stats->kib;
		}
	}
	return route_policy_is_over_quota(settings_queue_quota(ctx->settings, friend->key), messages, kib);
}

/* At RCPT, the earlier recipients count too, so that a message that doesn't fit is sent in parts. */
static enum outbound_verdict check_limit(
        struct outbound_usage usage, unsigned limit, const struct outbound_request *request)
{
	uint64_t wanted = (uint64_t)request->accepted + (request->is_data ? 0 : 1);

	if (usage.recipients + wanted > limit + (request->is_alert ? ALERT_ALLOWANCE : 0))
		return OUTBOUND_LIMIT_REACHED;
	if (is_provoked(request) && usage.provoked + wanted > exit_provoked_limit(limit))
		return OUTBOUND_BOUNCE_LIMIT;
	return OUTBOUND_OK;
}

/* Decides whether `client`, which may be NULL, may use this sender and has room for the recipients. */
static enum outbound_verdict check_client(const struct outbound_policy *policy, const struct context *ctx,
        const struct outbound_policy_inputs *inputs, const struct member *client,
        const struct outbound_request *request)
{
	const struct settings *settings = ctx->settings;
	const struct route *route = find_open_route(inputs->routes, request->sender);

	if (!settings_is_exit(settings) || settings->drain)
		return OUTBOUND_DISABLED;
	if (client == NULL)
		return OUTBOUND_UNKNOWN_KEY;
	if (request->sender[0] == '\0') {
		if (!settings->outbound_bounces)
			return OUTBOUND_NULL_SENDER;
		if (!has_open_route(inputs->routes, client))
			return OUTBOUND_UNAUTHORIZED_SENDER;
	} else if (route == NULL || !route_is_owned_by(route, client->key)) {
		return OUTBOUND_UNAUTHORIZED_SENDER;
	}
	if (is_over_quota(ctx, inputs, client, request))
		return OUTBOUND_OVER_QUOTA;
	return check_limit(current_usage(policy, ctx, client->key), settings->outbound_limit, request);
}

/* Returns true for a static route or a local domain, whose MX may resolve here to a private address. */
static bool bypasses_mx(const struct context *ctx, const struct routes *routes, const char *recipient)
{
	const struct route *route = find_open_route(routes, recipient);

	return route != NULL && (settings_static_route(ctx->settings, route->domain) != NULL ||
	                                route_is_owned_by(route, ctx->key));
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

/* Returns true if the MTA cannot look up any MX. It does not use the resolvers in meshd.conf. */
static bool lacks_resolver(const struct outbound_policy_inputs *inputs)
{
	return inputs->dns_failure != NULL && inputs->dns_failure->failure == FAILURE_NO_SYSTEM_RESOLVER;
}

enum outbound_verdict outbound_policy_check(struct outbound_policy *policy, struct context *ctx,
        const struct outbound_policy_inputs *inputs, const struct outbound_request *request)
{
	const struct routes *routes = inputs->routes;
	const struct route *route = find_open_route(routes, request->sender);
	const struct member *client =
	        request->pin != NULL ? find_client(inputs->members, request->pin, route) : NULL;
	enum outbound_verdict verdict = check_client(policy, ctx, inputs, client, request);
	bool is_probe = has_local_part(request->sender, OUTBOUND_PROBE_USER);
	bool is_static = bypasses_mx(ctx, routes, request->recipient);

	if (verdict == OUTBOUND_OK && request->is_data) {
		charge(policy, ctx, client, request);
		return OUTBOUND_OK;
	}
	if (verdict == OUTBOUND_OK && lacks_resolver(inputs))
		verdict = OUTBOUND_NO_RESOLVER;
	if (verdict == OUTBOUND_OK && !is_probe &&
	        exit_port_test_if_needed(&policy->port, ctx, mail_address_domain(request->recipient).text))
		return OUTBOUND_TESTING;
	if (verdict == OUTBOUND_OK && policy->port.state == EXIT_PORT_BLOCKED)
		verdict = OUTBOUND_PORT_BLOCKED;
	if (is_probe)
		return verdict;
	if (verdict != OUTBOUND_OK) {
		log_deferral(ctx, client, verdict);
		return verdict;
	}
	if (request->earlier_recipient[0] != '\0' &&
	        bypasses_mx(ctx, routes, request->earlier_recipient) != is_static)
		return OUTBOUND_OTHER_PATH;
	if (request->sender[0] == '\0' &&
	        outbound_policy_bounce_helo(routes, client->key, request->helo_name) == BOUNCE_HELO_LITERAL)
		return is_static ? OUTBOUND_OK_STATIC_LITERAL : OUTBOUND_OK_LITERAL;
	return is_static ? OUTBOUND_OK_STATIC : OUTBOUND_OK;
}
