/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/routes.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	PASS_INTERVAL_MS = 60 * 1000,
	HOLD_MS = 4 * 60 * 60 * 1000,
	/* The MTA caches that it accepts a domain, so mail can still come in after a route has closed. */
	DELETE_DELAY_MS = 10 * 60 * 1000,
};

/* --- The table --- */

void routes_fini(struct routes *routes)
{
	for (unsigned i = 0; i < routes->count; i++)
		free(routes->list[i].domain);
	free(routes->list);
	free(routes->owners);
	free(routes->serves);
	claims_fini(&routes->claims);
	*routes = (struct routes){.count = 0};
}

static struct route *find_route(const struct routes *routes, const char *domain)
{
	return sorted_find(routes->list, routes->count, sizeof *routes->list, domain, by_name_at);
}

static struct route_owner *find_owner(const struct routes *routes, const uint8_t member[KEY_SIZE])
{
	return sorted_find(routes->owners, routes->owner_count, sizeof *routes->owners, member, by_key);
}

static struct route_owner *get_or_add_owner(struct routes *routes, const uint8_t member[KEY_SIZE])
{
	return sorted_get_or_insert(&routes->owners, &routes->owner_count, sizeof *routes->owners, member);
}

static bool is_owned_by(const struct route *route, const uint8_t member[KEY_SIZE])
{
	return memcmp(route->member, member, KEY_SIZE) == 0;
}

/* Like find_owner(), but seldom has to search: a pass asks several times for each route. */
static struct route_owner *owner_of(const struct routes *routes, const struct route *route)
{
	if (route->owner_index < routes->owner_count &&
	        is_owned_by(route, routes->owners[route->owner_index].member))
		return &routes->owners[route->owner_index];
	return find_owner(routes, route->member);
}

const struct route *routes_find(const struct routes *routes, const char *domain)
{
	return find_route(routes, domain);
}

const struct route_owner *routes_find_owner(const struct routes *routes, const uint8_t member[KEY_SIZE])
{
	return find_owner(routes, member);
}

const struct route *routes_find_owned(
        const struct routes *routes, const char *domain, const uint8_t member[KEY_SIZE])
{
	const struct route *route = find_route(routes, domain);

	return route != NULL && is_owned_by(route, member) ? route : NULL;
}

struct next_hop routes_next_hop(const struct routes *routes, const struct route *route)
{
	const struct route_owner *owner = owner_of(routes, route);

	return owner != NULL ? owner->next_hop : (struct next_hop){.home.port = 0};
}

bool route_has_owner(const struct route *route)
{
	static const uint8_t nobody[KEY_SIZE];

	return !is_owned_by(route, nobody);
}

/* Inserts an active route without an owner or a lease. Invalidates pointers to other routes. */
static struct route *insert_route(struct routes *routes, const char *domain)
{
	unsigned index =
	        sorted_lower_bound(routes->list, routes->count, sizeof *routes->list, domain, by_name_at);
	struct route *route = array_insert(&routes->list, &routes->count, index, sizeof *route);

	text_set(&route->domain, text_bytes(domain));
	route->state = ROUTE_ACTIVE;
	routes->has_other_domains = true;
	return route;
}

static void log_route(struct context *ctx, const struct route *route, enum event_code code, const char *cause)
{
	context_event(ctx, &(struct event){.code = code,
	                           .member = route_has_owner(route) ? route->member : NULL,
	                           .domain = route->domain,
	                           .cause = cause});
}

void routes_import(struct routes *routes, struct context *ctx, const char *domain)
{
	struct route *route;

	if (find_route(routes, domain) != NULL)
		return;
	route = insert_route(routes, domain);
	lease_renew(&route->lease, ctx->now.wall_ms / 1000, true);
	log_route(ctx, route, EVENT_ROUTE_ADDED, "found-in-maps");
	routes->next_pass_ms = 0;
}

void routes_purge(struct routes *routes, uint64_t written_generation)
{
	unsigned count = 0;

	for (unsigned i = 0; i < routes->count; i++) {
		struct route *route = &routes->list[i];

		if (route->state == ROUTE_DELETED && route->generation <= written_generation)
			free(route->domain);
		else
			routes->list[count++] = *route;
	}
	if (count == routes->count)
		return;
	routes->count = count;
	routes->has_other_domains = true;
	routes->next_pass_ms = 0;
}

/* --- Persistence --- */

struct stored_route {
	struct bytes domain;
	uint8_t member[KEY_SIZE];
	bool is_on_hold;
	struct lease lease;
};

static const struct field route_fields[] = {
        FIELD(FIELD_DOMAIN, struct stored_route, domain, 0),
        FIELD(FIELD_COPY, struct stored_route, member, 0),
        FIELD(FIELD_FLAG, struct stored_route, is_on_hold, 0),
        FIELD(FIELD_UINT, struct stored_route, lease.expires_s, INT64_MAX),
        FIELD(FIELD_UINT, struct stored_route, lease.confirmed_s, INT64_MAX),
};
static const struct schema route_schema = {SCHEMA(struct stored_route, route_fields)};

static void persist_route(struct context *ctx, const struct route *route)
{
	struct stored_route stored = {.domain = text_bytes(route->domain),
	        .is_on_hold = route->state == ROUTE_ON_HOLD,
	        .lease = route->lease};

	memcpy(stored.member, route->member, KEY_SIZE);
	if (route->state == ROUTE_DELETED)
		persist_delete(ctx, PERSIST_ROUTE, stored.domain);
	else
		persist_put(ctx, PERSIST_ROUTE, stored.domain, &route_schema, &stored);
}

void routes_restore_route(struct routes *routes, struct bytes value)
{
	struct stored_route stored;
	struct domain_name domain;
	struct route *route;

	if (!persist_decode(value, &route_schema, &stored))
		return;
	domain = domain_name_of(stored.domain);
	if (find_route(routes, domain.text) != NULL)
		return;
	route = insert_route(routes, domain.text);
	memcpy(route->member, stored.member, KEY_SIZE);
	route->state = stored.is_on_hold ? ROUTE_ON_HOLD : ROUTE_ACTIVE;
	route->lease = stored.lease;
}

void routes_restore_next_hop(struct routes *routes, struct bytes value)
{
	struct route_owner owner;

	if (route_owner_decode(value, &owner))
		*get_or_add_owner(routes, owner.member) = owner;
}

/* --- Changes of one route --- */

/* One recomputation of the table. */
struct pass {
	struct routes *routes;
	struct context *ctx;
	const struct route_inputs *inputs;
	const struct member **served; /* sorted by key */
	unsigned served_count;
	unsigned mx_position, route_position; /* of the claim at hand, in the MX cache and in the table */
};

static void mark_changed(struct routes *routes, struct route *route)
{
	struct route_owner *owner = owner_of(routes, route);

	route->generation = ++routes->generation;
	if (owner != NULL)
		owner->generation = routes->generation;
}

/* Sets the state. `cause` goes to the log, if the change is one that is logged. */
static void set_state(struct pass *pass, struct route *route, enum route_state state, const char *cause)
{
	enum route_state previous = route->state;

	if (route_state_is_leased(state))
		route->closed_ms = 0;
	else if (route->closed_ms == 0)
		route->closed_ms = max_ms(pass->ctx->now.mono_ms, 1);
	if (state == previous)
		return;

	route->state = state;
	mark_changed(pass->routes, route);
	if (!route_state_delivers(previous) || !route_state_delivers(state))
		persist_route(pass->ctx, route);

	if (state == ROUTE_ON_HOLD)
		log_route(pass->ctx, route, EVENT_ROUTE_HELD, cause);
	else if (state == ROUTE_EXPIRED)
		log_route(pass->ctx, route, EVENT_ROUTE_EXPIRED, cause);
	else if (state == ROUTE_DELETED)
		log_route(pass->ctx, route, EVENT_ROUTE_DELETED, cause);
	else if (!route_state_is_leased(previous))
		log_route(pass->ctx, route, EVENT_ROUTE_RESUMED, NULL);
}

/* Keeps a route open. update_leased_states() then picks among the states in which the lease runs. */
static void open_route(struct pass *pass, struct route *route)
{
	if (!route_state_is_leased(route->state))
		set_state(pass, route, ROUTE_ACTIVE, NULL);
}

/* Returns true if the route has been closed for so long that no mail can come in by it. */
static bool is_fully_closed(const struct pass *pass, const struct route *route)
{
	return route->closed_ms != 0 && pass->inputs->queue->listed_ms >= route->closed_ms + DELETE_DELAY_MS;
}

/* Closes a route with `state`, or deletes it if no mail is left. */
static void close_route(struct pass *pass, struct route *route, enum route_state state, const char *cause)
{
	if (is_fully_closed(pass, route) &&
	        !queue_monitor_may_have_mail(pass->inputs->queue, pass->ctx, route->domain))
		state = ROUTE_DELETED;
	set_state(pass, route, state, cause);
}

static void renew_route(struct pass *pass, struct route *route, bool is_confirmed)
{
	if (lease_renew(&route->lease, pass->ctx->now.wall_ms / 1000, is_confirmed))
		persist_route(pass->ctx, route);
}

/* Gives the route to `member`, or confirms that it has it. */
static void assign_route(struct pass *pass, struct route *route, const struct member *member)
{
	if (!is_owned_by(route, member->key)) {
		enum event_code code = route_has_owner(route) ? EVENT_ROUTE_MOVED : EVENT_ROUTE_ADDED;

		get_or_add_owner(pass->routes, member->key)->route_count++;
		memcpy(route->member, member->key, KEY_SIZE);
		route->lease.expires_s = 0; /* so that it is renewed, and the new owner is persisted */
		mark_changed(pass->routes, route);
		log_route(pass->ctx, route, code, NULL);
	}
	route->hold_until_ms = 0;
	open_route(pass, route);
	renew_route(pass, route, true);
}

/* Returns true if the operator has blocked the route's owner, but has released its queued mail. */
static bool is_released(const struct pass *pass, const struct route *route)
{
	const struct blocked *blocked = settings_blocked(pass->ctx->settings, route->member);

	return blocked != NULL && blocked->is_released;
}

/* Begins or continues the hold before queued mail follows the MX. Returns true while it lasts (SPEC 8.8). */
static bool hold_for_successor(struct pass *pass, struct route *route, const uint8_t successor[KEY16_SIZE])
{
	int64_t now_ms = pass->ctx->now.mono_ms;

	if (!route_has_owner(route) || is_released(pass, route) ||
	        !queue_monitor_may_have_mail(pass->inputs->queue, pass->ctx, route->domain))
		return false;
	/* Each successor waits anew: an attacker must not profit from the hold of another. */
	if (route->hold_until_ms == 0 || memcmp(route->successor, successor, KEY16_SIZE) != 0) {
		route->hold_until_ms = now_ms + HOLD_MS;
		memcpy(route->successor, successor, KEY16_SIZE);
	}
	return now_ms < route->hold_until_ms;
}

/* --- Claimed domains --- */

/* Adds or confirms the route for a domain that a served friend claims, if the policy accepts the claim. */
static void add_claimed_route(struct pass *pass, const struct member *member, const char *domain)
{
	const struct mx_status *mx = mx_monitor_get_next(pass->inputs->mx, domain, &pass->mx_position);
	struct route *route;

	if (route_policy_check_domain(pass->ctx, mx, member, domain) != ACCEPT_OK)
		return;
	route = sorted_find_next(pass->routes->list, pass->routes->count, sizeof *route, domain, by_name_at,
	        &pass->route_position);
	if (route == NULL) {
		const struct route_owner *owner = find_owner(pass->routes, member->key);

		if (owner != NULL && owner->route_count >= route_policy_route_limit(pass->ctx->settings))
			return;
		route = insert_route(pass->routes, domain);
	} else if (route->is_confirmed) {
		return; /* two friends have the same KEY16; the lower key has the domain */
	}

	route->is_confirmed = true;
	if (!is_owned_by(route, member->key) && hold_for_successor(pass, route, member->key))
		set_state(pass, route, ROUTE_ON_HOLD, "mx-moved");
	else
		assign_route(pass, route, member);
}

static void add_claimed_routes(struct pass *pass)
{
	for (unsigned i = 0; i < pass->routes->count; i++)
		pass->routes->list[i].is_confirmed = false;

	for (unsigned i = 0; i < pass->routes->claims.count; i++) {
		const struct claim *claim = &pass->routes->claims.list[i];

		add_claimed_route(pass, claim->member, domain_name_of(claim->domain).text);
	}
}

/* --- Routes without a valid claim --- */

/* Returns the friend with this KEY16 if we can deliver the domain's mail to it, else NULL. */
static const struct member *find_friend_for(
        const struct pass *pass, const uint8_t key[KEY16_SIZE], const char *domain)
{
	const struct member *member = members_find16(pass->inputs->members, key);
	struct next_hop next_hop;

	if (member == NULL || !route_policy_next_hop(pass->ctx, member, &next_hop))
		return NULL;
	return domains_contain(member->card.domains, domain) ? member : NULL;
}

/* Handles a route whose MX names `successor`, a member that we don't serve for this domain (SPEC 8.8). */
static void follow_mx(struct pass *pass, struct route *route, const uint8_t successor[KEY16_SIZE])
{
	const struct members *members = pass->inputs->members;
	const struct member *friend = find_friend_for(pass, successor, route->domain);
	const struct member *member = members_find16(members, successor);
	bool is_held = hold_for_successor(pass, route, successor);

	if (!is_held && friend != NULL)
		assign_route(pass, route, friend);
	else if (!is_held && member != NULL && is_fully_closed(pass, route) &&
	         route_policy_can_deliver_by_mx(members, member, route->domain))
		set_state(pass, route, ROUTE_DELETED, "delivered-by-mx");
	else
		close_route(pass, route, ROUTE_ON_HOLD, "mx-moved");
}

static bool is_served(const struct routes *routes, const uint8_t member[KEY_SIZE])
{
	struct bytes serves = bytes_of(routes->serves, routes->serves_count * (size_t)KEY16_SIZE);

	return sorted_set_contains(serves, KEY16_SIZE, member, KEY16_SIZE);
}

/* Lets the lease run (SPEC 8.7). It is extended while the MX is unknown, or names a served owner. */
static void run_out_lease(struct pass *pass, struct route *route, const struct mx_status *mx)
{
	bool is_unknown = mx->verdict == MX_VERDICT_UNKNOWN;

	if (is_unknown || (is_served(pass->routes, route->member) && mx_names_member(mx, route->member)))
		renew_route(pass, route, false);
	if (is_unknown || pass->ctx->now.wall_ms / 1000 < route->lease.expires_s)
		open_route(pass, route);
	else
		close_route(pass, route, ROUTE_EXPIRED, "lease-over");
}

/* Returns the verdict and owner of the domain's MX, or what the operator's static route puts in their place.
 */
static struct mx_status effective_mx(const struct pass *pass, const char *domain)
{
	const uint8_t *accepted_from = settings_static_route(pass->ctx->settings, domain);
	const struct mx_status *status = mx_monitor_get(pass->inputs->mx, domain);
	struct mx_status mx = {.verdict = MX_VERDICT_UNKNOWN};

	if (accepted_from != NULL) {
		mx.verdict = MX_VERDICT_MEMBER;
		memcpy(mx.owner, accepted_from, KEY16_SIZE);
	} else if (status != NULL) {
		mx = *status;
	}
	return mx;
}

/* Decides what becomes of a route that no served friend has a valid claim to. */
static void wind_down_route(struct pass *pass, struct route *route)
{
	const struct settings *settings = pass->ctx->settings;
	struct mx_status mx = effective_mx(pass, route->domain);
	bool names_other = mx.verdict == MX_VERDICT_MEMBER && !mx_names_member(&mx, route->member);
	const struct member *friend = names_other ? find_friend_for(pass, mx.owner, route->domain) : NULL;

	if (!names_other)
		route->hold_until_ms = 0;

	if (settings_claims(settings, route->domain)) {
		/* It is ours now. Until the MTA has its mailboxes, it would bounce the queued mail. */
		bool is_local = mta_has_domain(pass->inputs->mta, route->domain);

		close_route(pass, route, is_local ? ROUTE_DELETED : ROUTE_ON_HOLD, "own-domain");
	} else if (names_other && route_has_owner(route)) {
		follow_mx(pass, route, mx.owner);
	} else if (friend != NULL) {
		assign_route(pass, route, friend); /* an imported route has found its owner */
	} else if (mx.verdict == MX_VERDICT_UNKNOWN && route->state == ROUTE_ON_HOLD) {
		close_route(pass, route, ROUTE_ON_HOLD, "mx-unknown"); /* a restart must not end a hold */
	} else if (is_released(pass, route)) {
		close_route(pass, route, ROUTE_EXPIRED, "blocked");
	} else if (settings_blocked(settings, route->member) != NULL) {
		close_route(pass, route, ROUTE_ON_HOLD, "blocked");
	} else {
		run_out_lease(pass, route, &mx);
	}
}

/* --- Owners --- */

/* Counts each owner's routes and queued mail, and drops the owners that have no routes. */
static void count_routes(struct pass *pass)
{
	struct routes *routes = pass->routes;
	unsigned count = 0;

	for (unsigned i = 0; i < routes->owner_count; i++) {
		routes->owners[i].route_count = 0;
		routes->owners[i].queued_messages = routes->owners[i].queued_kib = 0;
	}
	for (unsigned i = 0; i < routes->count; i++) {
		struct route *route = &routes->list[i];
		const struct queue_stats *queued = queue_monitor_get(pass->inputs->queue, route->domain);
		struct route_owner *owner;

		if (!route_has_owner(route))
			continue;
		owner = owner_of(routes, route);
		if (owner == NULL)
			owner = get_or_add_owner(routes, route->member);
		route->owner_index = (unsigned)(owner - routes->owners);
		owner->route_count++;
		if (queued != NULL) {
			owner->queued_messages += queued->count;
			owner->queued_kib += queued->kib;
		}
	}
	for (unsigned i = 0; i < routes->owner_count; i++) {
		if (routes->owners[i].route_count > 0)
			routes->owners[count++] = routes->owners[i];
		else
			route_owner_forget(&routes->owners[i], pass->ctx);
	}
	routes->owner_count = count;
}

static void update_owners(struct pass *pass)
{
	struct routes *routes = pass->routes;

	count_routes(pass);
	for (unsigned i = 0; i < routes->owner_count; i++) {
		struct route_owner *owner = &routes->owners[i];

		route_owner_update_quota(owner, pass->ctx);
		if (route_owner_update_next_hop(owner, pass->ctx, pass->inputs->members, pass->inputs->homes))
			owner->generation = ++routes->generation;
	}
}

/* Sets the state of each open route from its owner's quota (SPEC 8.12) and home (SPEC 8.9). */
static void update_leased_states(struct pass *pass)
{
	const struct routes *routes = pass->routes;
	const struct home_state **homes = allocate(routes->owner_count, sizeof(const struct home_state *));

	for (unsigned i = 0; i < routes->owner_count; i++)
		homes[i] = home_monitor_get(pass->inputs->homes, routes->owners[i].member);
	for (unsigned i = 0; i < routes->count; i++) {
		struct route *route = &routes->list[i];
		const struct route_owner *owner = owner_of(routes, route);
		const struct home_state *home = owner != NULL ? homes[owner - routes->owners] : NULL;

		if (!route_state_is_leased(route->state))
			continue;
		if (owner != NULL && owner->is_over_quota)
			set_state(pass, route, ROUTE_OVER_QUOTA, NULL);
		else if (home != NULL && home->is_down)
			set_state(pass, route, ROUTE_UNVERIFIED, NULL);
		else
			set_state(pass, route, ROUTE_ACTIVE, NULL);
	}
	free(homes);
}

/* --- What the monitors watch --- */

static int by_target_domain(const void *a, const void *b)
{
	return bytes_compare(((const struct mx_target *)a)->domain, ((const struct mx_target *)b)->domain);
}

/* Monitors the MX of our own domains, of all routes, and of all domains that served friends claim. */
static void set_mx_targets(const struct pass *pass)
{
	const struct settings *settings = pass->ctx->settings;
	struct routes *routes = pass->routes;
	const struct claims *claims = &routes->claims;
	uint64_t generation = pass->ctx->settings_generation + routes->generation + claims->generation;
	struct mx_target *targets, *more;
	unsigned count = routes->count;

	if (generation == routes->mx_targets_generation && !routes->has_other_domains)
		return;
	routes->mx_targets_generation = generation;
	targets = allocate(count, sizeof *targets);
	more = allocate((size_t)settings->domain_count + claims->count, sizeof *more);

	for (unsigned i = 0; i < count; i++)
		targets[i] =
		        (struct mx_target){text_bytes(routes->list[i].domain), routes->list[i].member, 0};
	for (unsigned i = 0; i < settings->domain_count; i++)
		more[i] = (struct mx_target){text_bytes(settings->domains[i].text), pass->ctx->key, 0};
	sorted_merge(&targets, &count, sizeof *more, more, settings->domain_count, by_target_domain);

	/* A domain that two friends claim is looked up in the turn of the one with the shorter list.
	 * Otherwise a friend could bury another's domain among thousands of its own. */
	for (unsigned i = 0; i < claims->count; i++) {
		const struct member *member = claims->list[i].member;

		more[i] =
		        (struct mx_target){claims->list[i].domain, member->key, member->card.domains.length};
	}
	sorted_merge(&targets, &count, sizeof *more, more, claims->count, by_target_domain);

	mx_monitor_set_domains(pass->inputs->mx, pass->ctx, targets, count);
	free(targets);
	free(more);
}

/* Returns, by owner, the route to probe with: the first that its card still claims, else the first. */
static const struct route **choose_probe_routes(const struct routes *routes)
{
	const struct route **chosen = allocate(routes->owner_count + 1, sizeof(const struct route *));

	for (unsigned i = 0; i < routes->count; i++) {
		const struct route *route = &routes->list[i];
		const struct route_owner *owner = owner_of(routes, route);
		const struct route **slot;

		if (owner == NULL || !route_state_delivers(route->state))
			continue;
		slot = &chosen[owner - routes->owners];
		if (*slot == NULL || (route->is_confirmed && !(*slot)->is_confirmed))
			*slot = route;
	}
	return chosen;
}

static void set_home_targets(const struct pass *pass)
{
	const struct routes *routes = pass->routes;
	const struct route **chosen = choose_probe_routes(routes);
	struct home_target *targets = allocate(routes->owner_count + 1, sizeof *targets);
	unsigned count = 0;

	for (unsigned i = 0; i < routes->owner_count; i++) {
		const struct route_owner *owner = &routes->owners[i];
		struct home_target *target = &targets[count];

		if (chosen[i] == NULL || owner->next_hop.home.pin_count == 0)
			continue;
		memcpy(target->member, owner->member, KEY_SIZE);
		memcpy(target->domain, chosen[i]->domain, strlen(chosen[i]->domain) + 1);
		target->next_hop = route_owner_wanted_next_hop(owner, pass->ctx, pass->inputs->members);
		count++;
	}
	home_monitor_set_targets(pass->inputs->homes, pass->ctx, targets, count);
	free(targets);
	free(chosen);
}

static void set_queue_domains(const struct pass *pass)
{
	struct routes *routes = pass->routes;
	const char **domains;

	if (!routes->has_other_domains)
		return;
	routes->has_other_domains = false;
	domains = allocate(routes->count + 1, sizeof *domains);
	for (unsigned i = 0; i < routes->count; i++)
		domains[i] = routes->list[i].domain;
	queue_monitor_set_domains(pass->inputs->queue, domains, routes->count);
	free(domains);
}

/* --- The pass --- */

static void find_served_friends(struct pass *pass)
{
	const struct members *members = pass->inputs->members;
	const struct mta_monitor *mta = pass->inputs->mta;
	struct routes *routes = pass->routes;

	free(routes->serves);
	routes->serves = allocate(members->count + 1, KEY16_SIZE);
	routes->serves_count = 0;
	for (unsigned i = 0; i < members->count && pass->served_count < CARD_SERVES_MAX; i++) {
		const struct member *member = members->list[i];

		if (route_policy_check_member(pass->ctx, mta, member) != ACCEPT_OK)
			continue;
		/* Until the MTA has listed its local domains, serve only those that our last card served. */
		if (!mta->is_known && !member_serves(members->self, member))
			continue;
		pass->served[pass->served_count++] = member;
		if (!is_served(routes, member->key)) /* a card may list a KEY16 only once */
			memcpy(routes->serves[routes->serves_count++], member->key, KEY16_SIZE);
	}
}

static void run_pass(struct routes *routes, struct context *ctx, const struct route_inputs *inputs)
{
	struct pass pass = {.routes = routes, .ctx = ctx, .inputs = inputs};

	pass.served = allocate(inputs->members->count + 1, sizeof(const struct member *));
	find_served_friends(&pass);
	claims_update(&routes->claims, pass.served, pass.served_count);
	set_mx_targets(&pass);

	count_routes(&pass);
	add_claimed_routes(&pass);
	for (unsigned i = 0; i < routes->count; i++) {
		if (!routes->list[i].is_confirmed)
			wind_down_route(&pass, &routes->list[i]);
	}
	update_owners(&pass);
	update_leased_states(&pass);

	set_home_targets(&pass);
	set_queue_domains(&pass);
	free(pass.served);
}

int64_t routes_deadline(const struct routes *routes)
{
	return routes->next_pass_ms;
}

void routes_run(struct routes *routes, struct context *ctx, const struct route_inputs *inputs)
{
	uint64_t input_generation = ctx->settings_generation + inputs->members->generation +
	                            inputs->mta->generation + inputs->mx->generation +
	                            inputs->homes->generation + inputs->queue->generation;

	if (input_generation == routes->input_generation && ctx->now.mono_ms < routes->next_pass_ms)
		return;
	routes->input_generation = input_generation;
	routes->next_pass_ms = ctx->now.mono_ms + PASS_INTERVAL_MS;
	run_pass(routes, ctx, inputs);
}
