/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/routes.h"

#include <stdlib.h>

#include "proto/relay/route_targets.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	PASS_INTERVAL_MS = 60 * 1000,
	HOLD_MS = 4 * 60 * 60 * 1000,
	/* The MTA caches accepted domains, so mail can still arrive after a route closes. */
	DELETE_DELAY_MS = 10 * 60 * 1000,
	/* How long a Postfix process may cache a valid recipient: 100 sessions, up to 100 s apart. */
	RECIPIENT_CACHE_MS = 3 * 60 * 60 * 1000,
};

/* --- Route state changes --- */

/* One recomputation of the table. */
struct pass {
	struct routes *routes;
	struct context *ctx;
	const struct route_inputs *inputs;
	bool is_full;                 /* check every claim */
	const struct member **served; /* sorted by key */
	unsigned served_count;
	unsigned mx_position, route_position; /* search cursors in the MX cache and the route table */
};

/* Advances the generation of the table, the route and its owner, so that the MTA's tables are rewritten. */
static void mark_changed(struct routes *routes, struct route *route)
{
	struct route_owner *owner = route_table_owner_of(routes, route);

	route->generation = ++routes->generation;
	if (owner != NULL)
		owner->generation = routes->generation;
}

/* Returns true if queued mail may now get through: a hold has ended, or a closed route is open again. */
static bool is_resumption(enum route_state previous, enum route_state state)
{
	if (previous == ROUTE_ON_HOLD)
		return route_state_delivers(state);
	return !route_state_is_leased(previous) && route_state_is_leased(state);
}

/* Sets the route's state, logging significant transitions with `cause`. */
static void set_state(struct pass *pass, struct route *route, enum route_state state, const char *cause)
{
	struct route_owner *owner = route_table_owner_of(pass->routes, route);
	enum route_state previous = route->state;

	if (route_state_is_leased(state))
		route->closed_ms = 0;
	else if (route->closed_ms == 0)
		route->closed_ms = max_ms(pass->ctx->now.mono_ms, 1);
	if (state == previous)
		return;

	route->state = state;
	mark_changed(pass->routes, route);
	if (owner != NULL && is_resumption(previous, state))
		owner->resumptions++;
	if (!route_state_delivers(previous) || !route_state_delivers(state))
		route_persist(pass->ctx, route);

	if (state == ROUTE_ON_HOLD)
		route_log(pass->ctx, route, EVENT_ROUTE_HELD, cause);
	else if (state == ROUTE_EXPIRED)
		route_log(pass->ctx, route, EVENT_ROUTE_EXPIRED, cause);
	else if (state == ROUTE_DELETED)
		route_log(pass->ctx, route, EVENT_ROUTE_DELETED, cause);
	else if (!route_state_is_leased(previous))
		route_log(pass->ctx, route, EVENT_ROUTE_RESUMED, NULL);
}

/* Opens a route or keeps it open, in the state that update_open_states() has chosen for its owner. */
static void open_route(struct pass *pass, struct route *route)
{
	const struct route_owner *owner = route_table_owner_of(pass->routes, route);

	set_state(pass, route, owner != NULL ? owner->open_state : ROUTE_ACTIVE, NULL);
}

/*
 * Returns true if the route closed long enough before the latest queue listing for that listing to be
 * complete.
 */
static bool is_fully_closed(const struct pass *pass, const struct route *route)
{
	return route->closed_ms != 0 && pass->inputs->queue->listed_ms >= route->closed_ms + DELETE_DELAY_MS;
}

/*
 * Returns true if deleting the route now could bounce mail. An MTA process that has cached a recipient still
 * accepts it, and without a route the mail is sent to the domain's MX. If we are a publisher, that MX can
 * resolve to us (SPEC 10.5), and the MTA bounces the mail as a loop.
 */
static bool may_loop(const struct pass *pass, const struct route *route)
{
	return pass->ctx->settings->publish && pass->ctx->now.mono_ms < route->closed_ms + RECIPIENT_CACHE_MS;
}

/* Closes a route with `state`, or deletes it if no mail is left. */
static void close_route(struct pass *pass, struct route *route, enum route_state state, const char *cause)
{
	if (is_fully_closed(pass, route) && !may_loop(pass, route) &&
	        !queue_monitor_may_have_mail(pass->inputs->queue, pass->ctx, route->domain))
		state = ROUTE_DELETED;
	set_state(pass, route, state, cause);
}

static void renew_route(struct pass *pass, struct route *route, bool is_confirmed)
{
	if (lease_renew(&route->lease, pass->ctx->now.wall_ms / 1000, is_confirmed))
		route_persist(pass->ctx, route);
}

static void end_hold(struct pass *pass, struct route *route)
{
	if (route->hold.until_s == 0)
		return;
	route->hold = (struct hold){.until_s = 0};
	route_persist(pass->ctx, route);
}

/* Assigns the route to `member`, opens it and renews its lease. */
static void assign_route(struct pass *pass, struct route *route, const struct member *member)
{
	if (!route_is_owned_by(route, member->key)) {
		enum event_code code = route_has_owner(route) ? EVENT_ROUTE_MOVED : EVENT_ROUTE_ADDED;
		struct route_owner *owner = route_table_get_or_add_owner(pass->routes, member->key);

		/*
		 * Recount: the old owner may have no route left, and inserting a new owner shifts the indexes
		 * of the others.
		 */
		if (route_has_owner(route) || owner->route_count == 0)
			pass->routes->is_counted = false;
		owner->route_count++;
		route->owner_index = (unsigned)(owner - pass->routes->owners);
		memcpy(route->member, member->key, KEY_SIZE);
		route->lease.expires_s = 0; /* force a renewal, which persists the new owner */
		mark_changed(pass->routes, route);
		route_log(pass->ctx, route, code, NULL);
	}
	end_hold(pass, route);
	open_route(pass, route);
	renew_route(pass, route, true);
}

/* Returns true if the operator has blocked the route's owner, but has released its queued mail. */
static bool is_released(const struct pass *pass, const struct route *route)
{
	const struct blocked *blocked = settings_blocked(pass->ctx->settings, route->member);

	return blocked != NULL && blocked->is_released;
}

/*
 * Starts or continues holding queued mail before it goes to `successor`, the member that the MX now points to
 * (SPEC 8.6). Returns true while the hold lasts.
 */
static bool hold_for_successor(struct pass *pass, struct route *route, const uint8_t successor[KEY16_SIZE])
{
	struct timestamp now = pass->ctx->now;
	struct hold *hold = &route->hold;

	if (!route_has_owner(route) || is_released(pass, route) ||
	        !queue_monitor_may_have_mail(pass->inputs->queue, pass->ctx, route->domain))
		return false;
	/* The hold protects against a forged MX. A static route is set by the operator, so it needs none. */
	if (settings_static_route(pass->ctx->settings, route->domain) != NULL)
		return false;
	/* Restart the hold for each new successor, so that an attacker gains nothing from an earlier one. */
	if (hold->until_s == 0 || memcmp(hold->successor, successor, KEY16_SIZE) != 0) {
		memcpy(hold->successor, successor, KEY16_SIZE);
		hold->until_s = (max_ms(now.wall_ms, 0) + HOLD_MS) / 1000;
		hold->until_ms = now.mono_ms + HOLD_MS;
		route_persist(pass->ctx, route);
	} else if (hold->until_ms == 0) {
		/* Restored after a restart. Cap the remaining time in case the clock was set back. */
		int64_t left_ms = min_ms(hold->until_s * 1000 - now.wall_ms, HOLD_MS);

		hold->until_ms = max_ms(now.mono_ms + left_ms, 1);
	}
	return now.mono_ms < hold->until_ms;
}

/* --- Claimed domains --- */

/* Confirms `member` as the route's owner. Mail queued for a previous owner is put on hold first. */
static void confirm_route(struct pass *pass, struct route *route, const struct member *member)
{
	route->is_confirmed = true;
	if (!route_is_owned_by(route, member->key) && hold_for_successor(pass, route, member->key))
		set_state(pass, route, ROUTE_ON_HOLD, "mx-moved");
	else
		assign_route(pass, route, member);
}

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
		const struct route_owner *owner = routes_find_owner(pass->routes, member->key);

		if (owner != NULL && owner->route_count >= route_policy_route_limit(pass->ctx->settings))
			return;
		route = route_table_insert(pass->routes, domain);
	} else if (route->is_confirmed) {
		return; /* two friends have the same KEY16; the one with the lower key got the route */
	}
	confirm_route(pass, route, member);
}

static void add_claimed_routes(struct pass *pass)
{
	for (unsigned i = 0; i < pass->routes->claims.count; i++) {
		struct claim *claim = &pass->routes->claims.list[i];

		if (pass->is_full || claim->is_pending)
			add_claimed_route(pass, claim->member, domain_name_of(claim->domain).text);
		claim->is_pending = false;
	}
}

static bool is_claimed_by_a_served_friend(const struct pass *pass, const char *domain)
{
	for (unsigned i = 0; i < pass->served_count; i++) {
		if (domains_contain(pass->served[i]->card.domains, domain))
			return true;
	}
	return false;
}

/*
 * Decides whether local `domain` gets its `route`, which may be NULL (SPEC 8.2). Taking over another member's
 * route requires the MX, so that adding a domain by mistake cannot divert a friend's mail to our mailboxes.
 */
static bool is_local_claim_valid(const struct pass *pass, const struct route *route, const char *domain)
{
	const struct mx_status *mx = mx_monitor_get(pass->inputs->mx, domain);
	enum mx_verdict verdict = mx != NULL ? mx->verdict : MX_VERDICT_UNKNOWN;

	if (verdict == MX_VERDICT_MEMBER && mx_points_to_member(mx, pass->ctx->key))
		return true;
	/* An unknown key is probably a typo, and must not stop mail arriving through the old MX. */
	if (verdict == MX_VERDICT_MEMBER && members_find16(pass->inputs->members, mx->owner) != NULL)
		return false;
	/* Before adding a route, rule out an existing MTA table entry and a friend's valid claim. */
	if (route == NULL)
		return pass->routes->has_imported &&
		       (verdict != MX_VERDICT_UNKNOWN || !is_claimed_by_a_served_friend(pass, domain));
	if (!route_is_owned_by(route, pass->ctx->key))
		return false;
	return verdict != MX_VERDICT_UNKNOWN || route->state != ROUTE_ON_HOLD; /* holds survive a restart */
}

/* Adds or confirms the routes to the local ingress. They come from the settings, not from our card. */
static void add_local_routes(struct pass *pass)
{
	const struct settings *settings = pass->ctx->settings;

	if (!settings_has_relay_mta(settings) || settings->observe || settings->ingress.pin_count == 0)
		return;
	for (unsigned i = 0; i < settings->domain_count; i++) {
		const char *domain = settings->domains[i].text;
		struct route *route = route_table_find(pass->routes, domain);

		if ((route != NULL && route->is_confirmed) || !is_local_claim_valid(pass, route, domain))
			continue;
		if (route == NULL)
			route = route_table_insert(pass->routes, domain);
		confirm_route(pass, route, pass->inputs->members->self);
	}
}

/* Marks the claims to `domain` for rechecking, and `route` (which may be NULL) as unconfirmed. */
static void invalidate_domain(struct routes *routes, struct route *route, const char *domain)
{
	if (route != NULL)
		route->is_confirmed = false;
	claims_mark_pending(&routes->claims, domain);
}

/* Invalidates each route that is closed or unconfirmed, or whose owner's claims have changed. */
static void invalidate_unsettled_routes(struct routes *routes)
{
	bool *has_same_claims = allocate(routes->owner_count, sizeof *has_same_claims);

	for (unsigned i = 0; i < routes->owner_count; i++)
		has_same_claims[i] = claims_are_unchanged(&routes->claims, routes->owners[i].member);
	for (unsigned i = 0; i < routes->count; i++) {
		struct route *route = &routes->list[i];
		const struct route_owner *owner = route_table_owner_of(routes, route);

		if (!route->is_confirmed || !route_state_is_leased(route->state) || owner == NULL ||
		        !has_same_claims[owner - routes->owners])
			invalidate_domain(routes, route, route->domain);
	}
	free(has_same_claims);
}

/* Clears `is_confirmed` in each route whose claims this pass has to check again. */
static void invalidate_routes(struct pass *pass)
{
	struct routes *routes = pass->routes;
	const struct mx_monitor *mx = pass->inputs->mx;

	if (pass->is_full) {
		for (unsigned i = 0; i < routes->count; i++)
			routes->list[i].is_confirmed = false;
		return;
	}
	invalidate_unsettled_routes(routes);
	for (unsigned i = 0; i < mx->count && mx->generation != routes->mx_generation; i++) {
		if (mx->list[i].generation > routes->mx_generation)
			invalidate_domain(
			        routes, route_table_find(routes, mx->list[i].domain), mx->list[i].domain);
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

/* Handles a route whose MX points to `successor`, a member we don't serve for this domain (SPEC 8.6). */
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

/*
 * Keeps the route open until its lease expires (SPEC 8.5), or for as long as the MX is unknown. The lease is
 * renewed while the MX is unknown or points to an owner that we still serve.
 */
static void apply_lease(struct pass *pass, struct route *route, const struct mx_status *mx)
{
	bool is_unknown = mx->verdict == MX_VERDICT_UNKNOWN;

	if (is_unknown || (is_served(pass->routes, route->member) && mx_points_to_member(mx, route->member)))
		renew_route(pass, route, false);
	if (is_unknown || pass->ctx->now.wall_ms / 1000 < route->lease.expires_s)
		open_route(pass, route);
	else
		close_route(pass, route, ROUTE_EXPIRED, "lease-over");
}

/* Returns the domain's MX verdict and owner. A static route overrides both. */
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

/*
 * Assigns an imported route that has no owner to the friend at its next hop, once that friendship has ended.
 * No claim will identify the owner after that, and removing or blocking a friend must still affect the route.
 */
static void identify_former_owner(struct pass *pass, struct route *route)
{
	const struct friend *friend;

	if (route_has_owner(route) || route->imported_next_hop == NULL)
		return;
	friend = route_friend_at(pass->ctx->settings, &route->imported_next_hop->address);
	if (friend == NULL ||
	        !route_policy_is_former_friend(pass->ctx, members_find(pass->inputs->members, friend->key)))
		return;
	memcpy(route->member, friend->key, KEY_SIZE);
	pass->routes->is_counted = false;
	route_persist(pass->ctx, route);
}

/* Returns true if the route points to a former friend, and so has no lease (SPEC 7.6). */
static bool is_owner_former_friend(const struct pass *pass, const struct route *route)
{
	if (!route_has_owner(route))
		return route->imported_next_hop != NULL &&
		       route_friend_at(pass->ctx->settings, &route->imported_next_hop->address) == NULL;
	return !route_is_owned_by(route, pass->ctx->key) &&
	       route_policy_is_former_friend(pass->ctx, members_find(pass->inputs->members, route->member));
}

/* Returns true if the operator chose to deliver this former friend's queued mail by MX lookup. */
static bool is_forwarded(const struct pass *pass, const struct route *route)
{
	const struct former_friend *former = settings_former(pass->ctx->settings, route->member);

	return former != NULL && former->is_forwarded;
}

/* Handles a route for which no friend that we serve has a valid claim. */
static void wind_down_route(struct pass *pass, struct route *route)
{
	const struct settings *settings = pass->ctx->settings;
	struct mx_status mx = effective_mx(pass, route->domain);
	bool names_other = mx.verdict == MX_VERDICT_MEMBER && !mx_points_to_member(&mx, route->member);
	const struct member *friend = names_other ? find_friend_for(pass, mx.owner, route->domain) : NULL;

	if (!names_other && mx.verdict != MX_VERDICT_UNKNOWN)
		end_hold(pass, route);

	if (!settings_has_relay_mta(settings)) {
		set_state(pass, route, ROUTE_DELETED, "no-relay"); /* the relay's queue is gone too */
	} else if (is_forwarded(pass, route)) {
		set_state(pass, route, ROUTE_DELETED, "delivered-by-mx");
	} else if (names_other && route_has_owner(route)) {
		follow_mx(pass, route, mx.owner);
	} else if (friend != NULL) {
		assign_route(pass, route, friend); /* it was imported without an owner */
	} else if (mx.verdict == MX_VERDICT_UNKNOWN && route->state == ROUTE_ON_HOLD) {
		close_route(pass, route, ROUTE_ON_HOLD, "mx-unknown"); /* a restart must not end a hold */
	} else if (route_is_owned_by(route, pass->ctx->key) && !settings_claims(settings, route->domain)) {
		close_route(pass, route, ROUTE_EXPIRED, "not-claimed"); /* our ingress would defer its mail */
	} else if (is_released(pass, route)) {
		close_route(pass, route, ROUTE_EXPIRED, "blocked");
	} else if (settings_blocked(settings, route->member) != NULL) {
		close_route(pass, route, ROUTE_ON_HOLD, "blocked");
	} else if (is_owner_former_friend(pass, route)) {
		close_route(pass, route, ROUTE_EXPIRED, "not-a-friend");
	} else if (!settings->relay && !route_is_owned_by(route, pass->ctx->key)) {
		close_route(pass, route, ROUTE_EXPIRED, "not-relaying"); /* so that the queue can empty */
	} else {
		apply_lease(pass, route, &mx);
	}
}

/* --- Owners --- */

static void update_owners(struct pass *pass)
{
	struct routes *routes = pass->routes;

	route_table_count_routes(routes, pass->ctx);
	route_table_count_queued(routes, pass->inputs->queue);
	for (unsigned i = 0; i < routes->owner_count; i++) {
		struct route_owner *owner = &routes->owners[i];

		route_owner_update_quota(owner, pass->ctx);
		if (route_owner_update_next_hop(owner, pass->ctx, pass->inputs->members, pass->inputs->homes))
			owner->generation = ++routes->generation;
		if (route_owner_update_size_limit(owner, pass->ctx, pass->inputs->homes))
			owner->generation = ++routes->generation;
	}
}

/* Sets the state of each open route from its owner's quota (SPEC 8.12). */
static void update_open_states(struct pass *pass)
{
	const struct routes *routes = pass->routes;
	bool has_changed = false;

	for (unsigned i = 0; i < routes->owner_count; i++) {
		struct route_owner *owner = &routes->owners[i];
		enum route_state state = ROUTE_ACTIVE;

		if (owner->is_over_quota)
			state = ROUTE_OVER_QUOTA;
		else if (pass->inputs->queue->is_unavailable)
			state = ROUTE_PAUSED;
		has_changed |= state != owner->open_state;
		owner->open_state = state;
	}
	for (unsigned i = 0; i < routes->count && has_changed; i++) {
		if (route_state_is_leased(routes->list[i].state))
			open_route(pass, &routes->list[i]);
	}
}

/* --- The pass --- */

/* Lists the friends that we relay mail for (SPEC 8.1), in `pass->served` and in `routes->serves`. */
static void find_served_friends(struct pass *pass)
{
	const struct members *members = pass->inputs->members;
	struct routes *routes = pass->routes;

	free(routes->serves);
	routes->serves = allocate(members->count + 1, KEY16_SIZE);
	routes->serves_count = 0;
	for (unsigned i = 0; i < members->count && pass->served_count < CARD_SERVES_MAX; i++) {
		const struct member *member = members->list[i];

		if (route_policy_check_member(pass->ctx, member) != ACCEPT_OK)
			continue;
		pass->served[pass->served_count++] = member;
		if (!is_served(routes, member->key)) /* a card may list a KEY16 only once */
			memcpy(routes->serves[routes->serves_count++], member->key, KEY16_SIZE);
	}
}

static void run_pass(
        struct routes *routes, struct context *ctx, const struct route_inputs *inputs, bool is_full)
{
	struct pass pass = {.routes = routes, .ctx = ctx, .inputs = inputs, .is_full = is_full};
	unsigned claims_before = routes->claims.count;

	pass.served = allocate(inputs->members->count + 1, sizeof(const struct member *));
	find_served_friends(&pass);
	claims_update(&routes->claims, pass.served, pass.served_count);
	route_targets_set_mx(routes, ctx, inputs->mx, is_full || routes->claims.count < claims_before);

	route_table_count_routes(routes, ctx);
	invalidate_routes(&pass);
	add_claimed_routes(&pass);
	add_local_routes(&pass);
	for (unsigned i = 0; i < routes->count; i++) {
		identify_former_owner(&pass, &routes->list[i]);
		if (!routes->list[i].is_confirmed)
			wind_down_route(&pass, &routes->list[i]);
	}
	if (!settings_has_relay_mta(ctx->settings)) {
		routes_purge(routes, routes->generation); /* there is no table write to wait for */
		routes->has_imported = false;
	}
	update_owners(&pass);
	update_open_states(&pass);

	route_targets_set_homes(routes, ctx, inputs->members, inputs->homes);
	route_targets_set_queue(routes, ctx, inputs->queue);
	free(pass.served);
}

int64_t routes_deadline(const struct routes *routes)
{
	return routes->next_pass_ms;
}

void routes_run(struct routes *routes, struct context *ctx, const struct route_inputs *inputs)
{
	uint64_t input_generation = ctx->settings_generation + inputs->members->generation +
	                            inputs->mx->generation + inputs->homes->generation +
	                            inputs->queue->generation;
	bool is_full = ctx->now.mono_ms >= routes->next_pass_ms ||
	               ctx->settings_generation != routes->settings_generation;

	if (input_generation == routes->input_generation && !is_full)
		return;
	if (is_full)
		routes->next_pass_ms = ctx->now.mono_ms + PASS_INTERVAL_MS;
	run_pass(routes, ctx, inputs, is_full);
	routes->input_generation = input_generation;
	routes->settings_generation = ctx->settings_generation;
	routes->mx_generation = inputs->mx->generation;
}
