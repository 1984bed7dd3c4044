/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/name_routes.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

void name_routes_fini(struct name_routes *names)
{
	free(names->list);
	domain_list_fini(&names->obsolete);
	queue_monitor_fini(&names->queue);
	*names = (struct name_routes){.count = 0};
}

static bool has_routed_domain(const struct routes *routes, const struct member *member)
{
	struct bytes domains = member->card.domains;
	struct domain_name domain;

	while (domains_next_name(&domains, &domain)) {
		const struct route *route = routes_find_owned(routes, domain.text, member->key);

		if (route != NULL && route->is_confirmed && route_state_is_leased(route->state))
			return true;
	}
	return false;
}

/* Tests whether the mail for the friend's names and for its former domains together uses up its quota. */
static bool is_over_quota(const struct name_routes *names, const struct settings *settings,
        const uint8_t member[KEY_SIZE], const struct route_owner *owner)
{
	uint64_t messages = owner != NULL ? owner->queued_messages : 0;
	uint64_t kib = owner != NULL ? owner->queued_kib : 0;

	for (unsigned pool = 0; pool < settings->pool_count; pool++) {
		const struct queue_stats *queued =
		        queue_monitor_get(&names->queue, settings_name_in_pool(settings, pool, member).text);

		if (queued != NULL) {
			messages += queued->count;
			kib += queued->kib;
		}
	}
	return route_policy_is_over_quota(settings_queue_quota(settings, member), messages, kib);
}

/* Fills in `route` for the friend `member`. Returns false if it claims no domain, or has no next hop. */
static bool make_route(struct name_route *route, const struct name_routes *names, const struct context *ctx,
        const struct routes *routes, const struct member *member)
{
	const struct route_owner *owner = routes_find_owner(routes, member->key);
	bool may_be_alive =
	        member_is_alive(member, ctx->now.mono_ms) || ctx->now.mono_ms < ctx->started_ms + ALIVE_MS;

	if (member->card.domains.length == 0 || !route_policy_next_hop(ctx, member, &route->next_hop))
		return false;
	/* An MTA has one TLS policy for each next hop, so all routes of a friend must agree. */
	if (owner != NULL && owner->next_hop.home.pin_count > 0)
		route->next_hop = owner->next_hop;
	memcpy(route->member, member->key, KEY_SIZE);
	if (!may_be_alive || has_routed_domain(routes, member))
		route->state = ROUTE_EXPIRED;
	else if (names->queue.is_blind || is_over_quota(names, ctx->settings, member->key, owner))
		route->state = ROUTE_OVER_QUOTA;
	else
		route->state = ROUTE_ACTIVE;
	return true;
}

static bool is_same_route(const struct name_route *a, const struct name_route *b)
{
	return memcmp(a->member, b->member, KEY_SIZE) == 0 && next_hop_equal(&a->next_hop, &b->next_hop) &&
	       a->state == b->state;
}

static void update_routes(struct name_routes *names, const struct context *ctx, const struct members *members,
        const struct routes *routes)
{
	struct name_route *list;
	uint64_t input_generation = routes->input_generation + names->queue.generation;
	unsigned count = 0;

	if (names->input_generation == input_generation && names->next_pass_ms == routes->next_pass_ms)
		return;
	names->input_generation = input_generation;
	names->next_pass_ms = routes->next_pass_ms;
	names->is_any_needed = false;

	list = allocate(routes->serves_count + 1, sizeof *list);
	for (unsigned i = 0; i < routes->serves_count; i++) {
		const struct member *member = members_find16(members, routes->serves[i]);

		if (member == NULL || !make_route(&list[count], names, ctx, routes, member))
			continue;
		names->is_unwritten |=
		        count >= names->count || !is_same_route(&list[count], &names->list[count]);
		names->is_any_needed |= route_state_is_leased(list[count].state);
		count++;
	}
	names->is_unwritten |= count != names->count;
	free(names->list);
	names->list = list;
	names->count = count;
}

static int by_names(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Makes the queue monitor watch KEY16.POOL of every friend in every pool, if the settings have changed. */
static void watch_names(struct name_routes *names, const struct context *ctx)
{
	const struct settings *settings = ctx->settings;
	struct domain_list list = {.count = 0};

	if (names->settings_generation == ctx->settings_generation)
		return;
	names->settings_generation = ctx->settings_generation;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		for (unsigned pool = 0; pool < settings->pool_count; pool++) {
			struct domain_name name =
			        settings_name_in_pool(settings, pool, settings->friends[i].key);

			if (name.text[0] != '\0')
				domain_list_add(&list, text_bytes(name.text));
		}
	}
	sorted_sort(list.names, list.count, sizeof *list.names, by_names);
	queue_monitor_set_domains(&names->queue, (const char *const *)list.names, list.count);
	domain_list_fini(&list);
}

int64_t name_routes_deadline(const struct name_routes *names)
{
	return names->is_any_needed ? queue_monitor_deadline(&names->queue) : NEVER_MS;
}

void name_routes_run(struct name_routes *names, struct context *ctx, const struct members *members,
        const struct routes *routes)
{
	update_routes(names, ctx, members, routes);
	if (!names->is_any_needed)
		return;
	watch_names(names, ctx);
	queue_monitor_run(&names->queue, ctx);
}

static void add_entry(struct route_maps_request *request, const char *name, enum route_state state,
        const struct next_hop *next_hop)
{
	struct route_entry *entry = array_add(&request->routes, &request->count, sizeof *entry);

	text_set(&entry->domain, text_bytes(name));
	entry->state = state;
	entry->next_hop = *next_hop;
}

void name_routes_write(
        struct name_routes *names, const struct context *ctx, struct route_maps_request *request)
{
	/* Deletions come first, so that a name which is needed again keeps its route. */
	for (unsigned i = 0; i < names->obsolete.count; i++)
		add_entry(
		        request, names->obsolete.names[i], ROUTE_DELETED, &(struct next_hop){.home.port = 0});
	domain_list_fini(&names->obsolete);

	for (unsigned i = 0; i < names->count; i++) {
		const struct name_route *route = &names->list[i];

		for (unsigned pool = 0; pool < ctx->settings->pool_count; pool++) {
			struct domain_name name = settings_name_in_pool(ctx->settings, pool, route->member);

			if (name.text[0] != '\0')
				add_entry(request, name.text, route->state, &route->next_hop);
		}
	}
	names->is_unwritten = false;
}

bool name_routes_retire(struct name_routes *names, const struct context *ctx, const char *domain)
{
	uint8_t key16[KEY16_SIZE];

	if (!settings_member_name(ctx->settings, domain, key16))
		return false;
	domain_list_add(&names->obsolete, text_bytes(domain));
	names->is_unwritten = true;
	return true;
}
