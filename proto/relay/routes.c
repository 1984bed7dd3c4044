/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/home_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

enum {
	HOUR_S = 3600,
	LEASE_S = 48 * HOUR_S,
	RENEW_S = 36 * HOUR_S,       /* what is kept on disk is written anew when so much is left */
	LAST_S = 30 * 24 * HOUR_S,   /* since it was wanted */
	HOLD_MS = 4 * HOUR_S * 1000, /* what waits, before it goes to another member */
	PLAN_MS = 60000,
	CLOSED_MS = 600000, /* mail servers remember for a while that they took its mail, so the way out stays
	                       open longer */
	RETRY_MS = 1000,
	RETRY_LAST_MS = 60000,
};

static const uint8_t nobody[KEY_SIZE];

void routes_fini(struct routes *routes)
{
	for (unsigned i = 0; i < routes->count; i++)
		free(routes->list[i].domain);
	free(routes->list);
	free(routes->serves);
	free(routes->wishes);
	*routes = (struct routes){.count = 0};
}

struct route *routes_find(const struct routes *routes, const char *domain)
{
	return sorted_find(routes->list, routes->count, sizeof *routes->list, domain, by_name_at);
}

/* --- text ------------------------------------------------------------------------------------------------
 */

static void keep(struct context *ctx, const struct route *route)
{
	char name[DOMAIN_LENGTH_MAX + 1];
	struct writer w = {.max = 4096};

	if (route->next != ROUTE_DELETED) {
		writer_format(&w, "%s %d %lld %lld ", key_text(route->member).text,
		        route->next == ROUTE_ON_HOLD, (long long)route->until_s, (long long)route->wanted_s);
		next_hop_format(&w, &route->next_hop);
	}
	snprintf(name, sizeof name, "row %.248s", route->domain);
	context_persist(ctx, name, writer_bytes(&w));
	writer_fini(&w);
}

static struct route *add(struct routes *routes, const char *domain, const struct next_hop *next_hop)
{
	struct route *route = array_insert(&routes->list, &routes->count,
	        sorted_lower_bound(routes->list, routes->count, sizeof *routes->list, domain, by_name_at),
	        sizeof *route);

	text_set(&route->domain, text_bytes(domain));
	route->next_hop = *next_hop;
	return route;
}

void routes_restore(struct routes *routes, const char *domain, struct bytes value)
{
	struct lines lines = lines_of(value);
	uint8_t member[KEY_SIZE];
	struct next_hop home;
	struct line line;
	struct route *route;
	uint64_t is_restored, until_s, wanted_s;

	if (domain_check(domain, strlen(domain)) != RESULT_OK || !lines_next(&lines, &line) ||
	        line.count < 6 ||
	        key_parse((const char *)line.fields[0].data, line.fields[0].length, member) != RESULT_OK ||
	        !field_number(line.fields[1], true, &is_restored) ||
	        !field_number(line.fields[2], INT64_MAX, &until_s) ||
	        !field_number(line.fields[3], INT64_MAX, &wanted_s) || !next_hop_parse(&line, 4, &home) ||
	        routes_find(routes, domain) != NULL)
		return;
	route = add(routes, domain, &home);
	memcpy(route->member, member, KEY_SIZE);
	route->state = is_restored ? ROUTE_ON_HOLD : ROUTE_ACTIVE;
	route->until_s = (int64_t)until_s;
	route->wanted_s = (int64_t)wanted_s;
}

/* --- the rule: plan_row() adds a domain if both of these say ACCEPT_OK, and there is room --------------- */

bool route_policy_next_hop(const struct context *ctx, const struct member *member, struct next_hop *out)
{
	const struct friend *friend = settings_friend(ctx->settings, member->key);

	if (friend == NULL || member->card.home.port == 0 || member->card.home.pin_count == 0 ||
	        address_compare(&friend->endpoint.address, &ctx->settings->vpn.address) == 0)
		return false;
	*out = (struct next_hop){friend->endpoint.address, member->card.home};
	return true;
}

/* First the member: it is a friend, has chosen this relay, and has a home. */
enum accept_status route_policy_check_member(
        const struct context *ctx, const struct mta_monitor *server, const struct member *member)
{
	const struct card *card = &member->card;
	struct bytes domains, name;

	if (!member->is_member || member->distance != 1 || card->key == NULL ||
	        !sorted_set_contains(card->friends, KEY_SIZE, ctx->key, KEY_SIZE) || !ctx->settings->relay ||
	        ctx->settings->observe ||
	        !sorted_set_contains(card->selected, KEY16_SIZE, ctx->key, KEY16_SIZE))
		return ACCEPT_MX_ELSEWHERE;
	if (!route_policy_next_hop(ctx, member, &(struct next_hop){.home.port = 0}))
		return ACCEPT_NO_HOME;
	/* Senders find this server by the member's name, for all domains of the member. So if the mailboxes
	 * of one domain are here, none is taken. */
	for (unsigned i = 0; i < server->local_count; i++) {
		if (domains_contain(card->domains, server->local[i].text))
			return ACCEPT_LOCAL_DOMAIN;
	}
	for (domains = card->domains; ctx->settings->domain_count > 0 && domains_next(&domains, &name);) {
		char text[DOMAIN_LENGTH_MAX + 1] = "";

		memcpy(text, name.data, name.length);
		if (settings_claims(ctx->settings, text))
			return ACCEPT_LOCAL_DOMAIN;
	}
	return ACCEPT_OK;
}

/* Then the domain: its MX names this member, or the operator has accepted it. */
enum accept_status route_policy_check_domain(const struct context *ctx, const struct mx_status *mx_status,
        const struct member *member, const char *domain)
{
	const uint8_t *accepted = settings_accepted(ctx->settings, domain);

	if (accepted != NULL)
		return memcmp(accepted, member->key, KEY_SIZE) == 0 ? ACCEPT_OK : ACCEPT_MX_OTHER_MEMBER;
	if (mx_status == NULL || mx_status->at_ms == 0)
		return ACCEPT_MX_UNKNOWN;
	if (mx_names_member(mx_status, member->key))
		return ACCEPT_OK;
	return mx_status->word == MX_VERDICT_MEMBER ? ACCEPT_MX_OTHER_MEMBER : ACCEPT_MX_ELSEWHERE;
}

/* --- what is wanted --------------------------------------------------------------------------------------
 */

struct wish {
	struct bytes domain;         /* as the card has it */
	const struct member *member; /* the node itself: its own domains are only looked at */
	unsigned mx_status;          /* its place among the looks */
};

static int by_bytes(const void *a, const void *b)
{
	return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* What a friend uses here, with all whom he has brought. */
struct share {
	uint8_t friend[KEY_SIZE];
	uint64_t count, kib;
};

struct plan {
	struct routes *routes;
	struct context *ctx;
	const struct members *members;
	const struct mta_monitor *server;
	struct mx_monitor *mx_monitor;
	const struct queue *queue;
	const struct home_monitor *home_monitor;
	struct share *shares; /* how many rows, of friends who get a new one */
	unsigned share_count;
	int64_t now_s;
	bool is_all; /* else only cards and looks have changed */
	bool changed;
};

static void wish(struct routes *routes, struct bytes domain, const struct member *member)
{
	buffer_reserve(
	        &routes->wishes, &routes->wish_bytes, (routes->wish_count + 1) * sizeof *routes->wishes);
	routes->wishes[routes->wish_count++] = (struct wish){domain, member, 0};
}

static void collect(struct plan *plan)
{
	const struct settings *settings = plan->ctx->settings;
	struct bytes served = plan->members->self->card.serves;
	struct routes *routes = plan->routes;

	routes->wish_count = 0;
	for (unsigned i = 0; i < settings->domain_count; i++)
		wish(routes, text_bytes(settings->domains[i].text), plan->members->self);
	free(routes->serves);
	routes->serves = allocate(plan->members->count + 1, KEY16_SIZE);
	routes->serves_count = 0;
	for (unsigned i = 0; i < plan->members->count; i++) {
		const struct member *member = plan->members->list[i];
		struct bytes domains = member->card.domains, name;

		/* Before this mail server has said whose mailboxes it has, only those are served who were
		 * before the start. */
		if (route_policy_check_member(plan->ctx, plan->server, member) != ACCEPT_OK ||
		        routes->serves_count == CARD_SERVES_MAX ||
		        (!plan->server->is_known &&
		                !sorted_set_contains(served, KEY16_SIZE, member->key, KEY16_SIZE)))
			continue;
		memcpy(routes->serves[routes->serves_count++], member->key, KEY16_SIZE);
		while (domains_next(&domains, &name))
			wish(routes, name, member);
	}
	sorted_sort(routes->wishes, routes->wish_count, sizeof *routes->wishes, by_bytes);
}

/* Public DNS is looked at for what is wanted, for what is in the tables, and for this node's own domains. */
static void settle_looks(const struct plan *plan)
{
	const struct routes *routes = plan->routes;
	struct wish *wishes = routes->wishes;
	struct bytes *names = allocate(routes->wish_count + routes->count, sizeof *names);
	unsigned count = 0;

	for (unsigned wish = 0, route = 0; wish < routes->wish_count || route < routes->count;) {
		struct bytes in_rows =
		        route < routes->count ? text_bytes(routes->list[route].domain) : wishes[wish].domain;
		int order = wish < routes->wish_count ? bytes_compare(wishes[wish].domain, in_rows) : 1;

		names[count] = order <= 0 ? wishes[wish].domain : in_rows;
		count += count == 0 || !bytes_equal(names[count], names[count - 1]);
		if (order <= 0)
			wishes[wish++].mx_status = count - 1;
		if (order >= 0 && route < routes->count)
			routes->list[route++].mx_status = count - 1;
	}
	mx_monitor_set_domains(plan->mx_monitor, plan->ctx, names, count);
	free(names);
}

/* --- one row ---------------------------------------------------------------------------------------------
 */

/* Whether mail waits for it. If the mail server hasn't told its queue lately, that has to be assumed. */
static bool waits_for(const struct plan *plan, const char *domain)
{
	return plan->queue->listed_ms == 0 || plan->ctx->now.mono_ms > plan->queue->listed_ms + CLOSED_MS ||
	       queue_find(plan->queue, domain) != NULL;
}

static void renew(struct plan *plan, struct route *route, bool is_wanted)
{
	int64_t until_s = plan->now_s + LEASE_S;
	/* A clock that was ahead can have been set back. */
	bool is_due = route->until_s < plan->now_s + RENEW_S || route->until_s > until_s;

	if (is_wanted || route->wanted_s > plan->now_s)
		route->wanted_s = plan->now_s;
	else
		until_s = until_s < route->wanted_s + LAST_S ? until_s : route->wanted_s + LAST_S;
	if (!is_due || until_s == route->until_s)
		return;
	route->until_s = until_s;
	keep(plan->ctx, route);
}

struct next_hop routes_wanted_next_hop(
        const struct context *ctx, const struct route *route, const struct member *member)
{
	struct next_hop wanted = route->next_hop;

	if (member != NULL && !route_policy_next_hop(ctx, member, &wanted) && member->card.home.pin_count > 0)
		wanted.home = member->card.home;
	return wanted;
}

/* Its mail follows its member's home: to a new place once that has answered, since a firewall may shut it.
 * Returns ROUTE_UNVERIFIED while it is away. */
static enum route_state follow(struct plan *plan, struct route *route, const struct member *member)
{
	struct next_hop wanted = routes_wanted_next_hop(plan->ctx, route, member);
	const struct home_state *state = home_monitor_for_route(plan->home_monitor, route);

	route->home_at = state != NULL ? (unsigned)(state - plan->home_monitor->list) : 0;
	if (!next_hop_equal(&route->next_hop, &wanted) && state != NULL &&
	        next_hop_equal(&state->answered, &wanted)) {
		route->next_hop = wanted;
		route->next = ROUTE_ACTIVE;
		keep(plan->ctx, route);
		plan->changed = true;
	}
	return state != NULL && state->is_away ? ROUTE_UNVERIFIED : ROUTE_ACTIVE;
}

/* Mail for the row's domain goes to this member now. */
static void give(struct plan *plan, struct route *route, const struct member *member)
{
	if (memcmp(route->member, member->key, KEY_SIZE) != 0) {
		memcpy(route->member, member->key, KEY_SIZE);
		route_policy_next_hop(plan->ctx, member, &route->next_hop);
		route->until_s = 0;
		plan->changed = true;
	}
	route->card_counter = member->card_counter;
	route->moved_ms = route->closed_ms = 0;
	route->next = follow(plan, route, member);
	renew(plan, route, true);
}

/* Another member is to have it. What waits here is held for a while, anew for each, unless the operator has
 * let it go. */
static bool is_held(struct plan *plan, struct route *route, const uint8_t new_owner[KEY16_SIZE])
{
	const struct denied *denied = settings_denied(plan->ctx->settings, route->member);

	if (memcmp(route->member, nobody, KEY_SIZE) == 0 || !waits_for(plan, route->domain) ||
	        (denied != NULL && denied->is_released))
		return false;
	if (route->moved_ms == 0 || memcmp(route->new_owner, new_owner, KEY16_SIZE) != 0)
		route->moved_ms = max_ms(plan->ctx->now.mono_ms, 1);
	memcpy(route->new_owner, new_owner, KEY16_SIZE);
	return !context_is_time(plan->ctx, route->moved_ms + HOLD_MS);
}

/* The member whom the MX names, if it claims the domain and has a home, though it doesn't want this relay. */
static const struct member *find_heir(
        const struct plan *plan, const struct route *route, const struct mx_status *mx_status)
{
	const struct member *new_owner = mx_status->word == MX_VERDICT_MEMBER
	                                         ? members_find16(plan->members, mx_status->member)
	                                         : NULL;

	return new_owner != NULL && new_owner->is_member && new_owner->distance > 0 &&
	                       new_owner->card.key != NULL &&
	                       route_policy_next_hop(
	                               plan->ctx, new_owner, &(struct next_hop){.home.port = 0}) &&
	                       domains_contain(new_owner->card.domains, route->domain)
	               ? new_owner
	               : NULL;
}

/* Nobody wants new mail for it to be taken here. */
static void let_go(struct plan *plan, struct route *route, const struct mx_status *mx_status)
{
	bool is_nobodys = memcmp(route->member, nobody, KEY_SIZE) == 0;
	bool is_served =
	        sorted_set_contains(bytes_of(plan->routes->serves, plan->routes->serves_count * KEY16_SIZE),
	                KEY16_SIZE, route->member, KEY16_SIZE);
	bool is_unknown = mx_status->at_ms == 0; /* since the start: what was kept stays kept */
	bool is_moved = is_unknown ? route->state == ROUTE_ON_HOLD
	                           : !is_nobodys && mx_status->word == MX_VERDICT_MEMBER &&
	                                     !mx_names_member(mx_status, route->member);
	const struct member *new_owner = is_moved || is_nobodys ? find_heir(plan, route, mx_status) : NULL;
	const struct denied *denied = settings_denied(plan->ctx->settings, route->member);
	bool is_released = denied != NULL && denied->is_released,
	     is_waiting = is_moved && is_held(plan, route, mx_status->member);
	bool is_own = settings_claims(plan->ctx->settings, route->domain);

	if (new_owner != NULL && !is_waiting && !is_own) {
		give(plan, route, new_owner);
		return;
	}
	if (!is_moved)
		route->moved_ms = 0;
	if (is_own || is_moved || (denied != NULL && !is_released)) {
		/* Its mailboxes are here now, so what waits is delivered here. Before they are, the mail
		 * server would send it back. */
		route->next =
		        is_own && mta_has_domain(plan->server, route->domain) ? ROUTE_DELETED : ROUTE_ON_HOLD;
	} else {
		enum route_state taken = follow(plan, route, members_find(plan->members, route->member));

		if (is_unknown || (is_served && mx_names_member(mx_status, route->member)))
			renew(plan, route, false);
		route->next =
		        !is_released && (is_unknown || plan->now_s < route->until_s) ? taken : ROUTE_EXPIRED;
	}
	if (route->next <= ROUTE_UNVERIFIED)
		route->closed_ms = 0;
	else if (route->closed_ms == 0)
		route->closed_ms = max_ms(plan->ctx->now.mono_ms, 1);
	if (route->next > ROUTE_UNVERIFIED && plan->queue->listed_ms >= route->closed_ms + CLOSED_MS &&
	        !waits_for(plan, route->domain))
		route->next = ROUTE_DELETED;
}

/* A row stays for its lease. So who claims other domains again and again could fill the tables. */
static bool has_room(struct plan *plan, const struct member *member)
{
	const struct routes *routes = plan->routes;
	struct share *share =
	        sorted_get_or_insert(&plan->shares, &plan->share_count, sizeof *share, member->key);
	bool is_counted = share->count > 0; /* in this plan */

	for (unsigned i = 0; i < routes->count && !is_counted; i++)
		share->count += memcmp(routes->list[i].member, member->key, KEY_SIZE) == 0;
	return share->count++ < DOMAINS_MAX / (plan->ctx->settings->friend_count + 1);
}

/* So it is with nearly all rows. Whether one is still full depends on the others. */
static bool is_as_before(
        const struct route *route, const struct mx_status *mx_status, const struct member *member)
{
	return route->card_counter == member->card_counter && mx_names_member(mx_status, route->member) &&
	       route->state != ROUTE_OVER_QUOTA;
}

/* One domain, with the wishes for it. Here it enters the tables, or is let go. */
static void plan_row(
        struct plan *plan, unsigned endpoint, struct route *route, const struct wish *wishes, unsigned count)
{
	const struct mx_status *mx_status = &plan->mx_monitor->list[endpoint];
	const struct wish *owner = NULL;

	if (route != NULL && count == 1 && !plan->is_all && is_as_before(route, mx_status, wishes->member))
		return;
	if (route != NULL)
		route->card_counter = 0;
	for (unsigned i = 0; i < count && owner == NULL; i++) {
		if (wishes[i].member->distance > 0 &&
		        route_policy_check_domain(
		                plan->ctx, mx_status, wishes[i].member, mx_status->domain) == ACCEPT_OK)
			owner = &wishes[i];
	}
	if (owner == NULL && route == NULL)
		return;
	if (owner == NULL) {
		const uint8_t *accepted = settings_accepted(plan->ctx->settings, mx_status->domain);
		struct mx_status said = {.word = MX_VERDICT_MEMBER, .at_ms = 1}; /* by the operator */

		memcpy(said.member, accepted != NULL ? accepted : mx_status->member, KEY16_SIZE);
		let_go(plan, route, accepted != NULL ? &said : mx_status);
		return;
	}
	if (route == NULL && !has_room(plan, owner->member))
		return;
	route = route != NULL ? route
	                      : add(plan->routes, mx_status->domain, &(struct next_hop){.home.port = 0});
	route->mx_status = endpoint;
	if (memcmp(route->member, owner->member->key, KEY_SIZE) != 0 &&
	        is_held(plan, route, owner->member->key))
		route->next = ROUTE_ON_HOLD;
	else
		give(plan, route, owner->member);
}

/* --- how much may wait -----------------------------------------------------------------------------------
 */

static bool is_over_quota(const struct plan *plan, const struct share *share)
{
	struct queue_quota quota = settings_queue_quota(plan->ctx->settings, share->friend);

	return share->count >= quota.messages || share->kib >= (uint64_t)quota.mib * 1024;
}

/* Each friend has a quota of its own. */
static void bound_waiting(struct plan *plan)
{
	struct share *shares = NULL;
	unsigned share_count = 0;
	bool is_full = false;

	for (unsigned i = 0; i < plan->queue->count; i++) {
		const struct queue_stats *waiting = &plan->queue->list[i];
		const struct route *route = routes_find(plan->routes, waiting->domain);
		struct share *share;

		if (route == NULL || memcmp(route->member, nobody, KEY_SIZE) == 0)
			continue;
		share = sorted_get_or_insert(&shares, &share_count, sizeof *share, route->member);
		share->count += waiting->count;
		share->kib += waiting->kib;
		is_full |= is_over_quota(plan, share);
	}
	for (unsigned i = 0; is_full && i < plan->routes->count; i++) {
		struct route *route = &plan->routes->list[i];
		const struct share *share =
		        sorted_find(shares, share_count, sizeof *share, route->member, by_key);

		if (route->next <= ROUTE_UNVERIFIED && share != NULL && is_over_quota(plan, share))
			route->next = ROUTE_OVER_QUOTA;
	}
	free(shares);
}

/* --- all of them -----------------------------------------------------------------------------------------
 */

static void plan_rows(struct plan *plan)
{
	struct routes *routes = plan->routes;
	unsigned at = 0, wish = 0, count;

	/* Rows and wishes are both in order; looks are for all of them. */
	for (unsigned i = 0; i < plan->mx_monitor->count; i++, wish += count) {
		while (at < routes->count && routes->list[at].mx_status < i)
			at++;
		for (count = 0;
		        wish + count < routes->wish_count && routes->wishes[wish + count].mx_status == i;)
			count++;
		plan_row(plan, i,
		        at < routes->count && routes->list[at].mx_status == i ? &routes->list[at] : NULL,
		        &routes->wishes[wish], count);
	}
	bound_waiting(plan);
	for (unsigned i = 0; i < plan->routes->count; i++) {
		struct route *route = &plan->routes->list[i];

		if (route->state == route->next)
			continue;
		if (route->state >= ROUTE_ON_HOLD || route->next >= ROUTE_ON_HOLD)
			keep(plan->ctx, route);
		plan->changed = true;
		route->state = route->next;
	}
	free(plan->shares);
}

/* Its own name in each pool, at which strangers' tests know this relay. */
static void put_probes(const struct context *ctx, struct route_maps_request *maps)
{
	char label[HOST_LABEL_BYTES];

	if (host_label(ctx->settings->name, strlen(ctx->settings->name), ctx->key, label) != RESULT_OK)
		return;
	memcpy(maps->key, ctx->key, KEY_SIZE);
	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		char host[DOMAIN_LENGTH_MAX + 1];

		if (snprintf(host, sizeof host, "%s.%s", label, ctx->settings->pools[i].text) <=
		        DOMAIN_LENGTH_MAX)
			domain_list_add(&maps->probe_hosts, text_bytes(host));
	}
}

static void write_rows(struct routes *routes, struct context *ctx)
{
	struct job_request request = {.type = JOB_ROUTE_MAPS};
	struct route_maps_request *maps = &request.route_maps;

	put_probes(ctx, maps);
	for (unsigned i = 0; i < routes->count; i++) {
		const struct route *route = &routes->list[i];
		struct route_entry *entry;

		__builtin_prefetch(routes->list[i + 8 < routes->count ? i + 8 : i]
		                           .domain); /* names lie all over the memory */
		/* One that was found stays as it is, until it is known whose it is. */
		if (memcmp(route->member, nobody, KEY_SIZE) == 0 && route->state == ROUTE_ACTIVE)
			continue;
		entry = array_add(&maps->routes, &maps->count, sizeof *entry);
		text_set(&entry->domain, text_bytes(route->domain));
		entry->state = route->state;
		entry->next_hop = route->next_hop;
	}
	routes->writing = context_start_job(ctx, &request);
	routes->sent = routes->generation;
}

void routes_run(struct routes *routes, struct context *ctx, const struct members *members,
        const struct mta_monitor *server, struct mx_monitor *mx_monitor, const struct queue *queue,
        const struct home_monitor *home_monitor)
{
	struct plan plan = {.routes = routes,
	        .ctx = ctx,
	        .members = members,
	        .server = server,
	        .mx_monitor = mx_monitor,
	        .queue = queue,
	        .home_monitor = home_monitor,
	        .now_s = ctx->now.wall_ms / 1000};
	uint64_t wished =
	        members->generation + members->card_counter + ctx->settings_generation + server->generation;
	uint64_t seen =
	        ctx->settings_generation + server->generation + queue->generation + home_monitor->generation;

	plan.is_all = routes->seen != seen || context_is_time(ctx, routes->plan_ms);
	if (plan.is_all)
		routes->plan_ms = ctx->now.mono_ms + PLAN_MS;
	if (routes->wished != wished) {
		collect(&plan);
		settle_looks(&plan);
	}
	if (plan.is_all || routes->wished != wished || routes->looked != mx_monitor->generation)
		plan_rows(&plan);
	routes->generation += plan.changed;
	routes->seen = seen;
	routes->wished = wished;
	routes->looked = mx_monitor->generation;
	/* Who relays for nobody, and never has, leaves the mail server alone. */
	if (routes->writing == 0 && !ctx->settings->observe && (routes->count > 0 || ctx->settings->relay) &&
	        (routes->written != routes->generation + 1) && context_is_time(ctx, routes->retry_ms))
		write_rows(routes, ctx);
}

/* --- answers ---------------------------------------------------------------------------------------------
 */

static void adopt(struct routes *routes, const struct context *ctx, const struct route_entry *entry)
{
	struct route *route;

	if (routes_find(routes, entry->domain) != NULL)
		return;
	route = add(routes, entry->domain, &entry->next_hop);
	route->wanted_s = ctx->now.wall_ms / 1000;
	route->until_s = route->wanted_s + LEASE_S;
	routes->wished = 0;
}

void routes_on_maps_written(struct routes *routes, struct context *ctx, const struct job_result *result)
{
	unsigned kept = 0;

	if (!claim_pending(&routes->writing, result->id))
		return;
	if (result->error != JOB_OK) {
		routes->retry_wait_ms = backoff_next(routes->retry_wait_ms, RETRY_MS, RETRY_LAST_MS);
		routes->retry_ms = ctx->now.mono_ms + routes->retry_wait_ms;
		memcpy(routes->reason, result->reason, sizeof routes->reason);
		return;
	}
	routes->reason[0] = '\0';
	routes->retry_wait_ms = 0;
	routes->written = routes->sent + 1;
	for (unsigned i = 0; i < routes->count && routes->sent == routes->generation; i++) {
		if (routes->list[i].state == ROUTE_DELETED) {
			free(routes->list[i].domain);
			routes->wished = 0;
		} else if (kept++ != i) {
			routes->list[kept - 1] = routes->list[i];
		}
	}
	routes->count = routes->sent == routes->generation ? kept : routes->count;
	for (unsigned i = 0; i < result->route_maps.count; i++)
		adopt(routes, ctx, &result->route_maps.unlisted[i]);
}
