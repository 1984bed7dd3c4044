/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/route_maps.h"

#include "proto/relay/pin_conflicts.h"
#include "proto/util/alloc.h"

void route_maps_run(const struct route_maps *maps, const struct context *ctx, const struct routes *routes)
{
	if (maps->sent_generation != routes->generation || maps->sent_settings != ctx->settings_generation)
		task_want(ctx, JOB_ROUTE_MAPS, NO_SUBJECT);
}

/* Adds our host name in each pool (or NO_POOL). Reachability probes use it to identify us (SPEC 11.2). */
static void add_probe_hosts(const struct context *ctx, struct route_maps_request *request)
{
	const struct settings *settings = ctx->settings;

	memcpy(request->key, ctx->key, KEY_SIZE);
	for (unsigned i = 0; i == 0 || i < settings->pool_count; i++) {
		const char *pool = settings->pool_count > 0 ? settings->pools[i].text : NO_POOL;
		struct domain_name host = host_in_pool(settings->name, ctx->key, pool);

		if (domain_check(host.text, strlen(host.text)) == RESULT_OK)
			domain_list_add(&request->probe_hosts, text_bytes(host.text));
	}
}

/* Copies the route table into `request`. It can be megabytes, so the array is allocated up front. */
static void add_routes(
        const struct context *ctx, const struct routes *routes, struct route_maps_request *request)
{
	struct route_entry *entries = allocate(routes->count, sizeof *entries);
	struct pin_conflicts conflicts;

	pin_conflicts_init(&conflicts, ctx, routes);
	request->routes = entries;
	for (unsigned i = 0; i < routes->count; i++) {
		const struct route *route = &routes->list[i];
		struct route_entry entry = {
		        .state = route->state == ROUTE_PAUSED ? ROUTE_OVER_QUOTA : route->state,
		        .next_hop = routes_next_hop(routes, route),
		        .size_limit = routes_size_limit(routes, route)};

		if (route_state_delivers(entry.state) && pin_conflicts_exclude(&conflicts, &entry.next_hop))
			entry.state = ROUTE_ON_HOLD;
		/* Leave an imported route untouched in the MTA's tables until it gets an owner or closes. */
		if (!route_has_owner(route) && entry.state == ROUTE_ACTIVE)
			continue;
		text_set(&entry.domain, text_bytes(route->domain));
		entries[request->count++] = entry;
	}
	pin_conflicts_fini(&conflicts);
}

bool route_maps_prepare(struct route_maps *maps, const struct context *ctx, const struct routes *routes,
        struct job_request *request)
{
	if (!settings_has_relay_mta(ctx->settings) || ctx->settings->observe)
		return false;
	add_probe_hosts(ctx, &request->route_maps);
	add_routes(ctx, routes, &request->route_maps);
	maps->sent_generation = routes->generation;
	maps->sent_settings = ctx->settings_generation;
	return true;
}

bool route_maps_on_result(struct route_maps *maps, struct context *ctx, struct routes *routes,
        const struct observation *seen, const struct job_result *result)
{
	if (seen->failures == 1)
		context_event(
		        ctx, &(struct event){
		                     .code = EVENT_MAPS_FAILED, .cause = "routes", .reason = *seen->reason});
	if (seen->failures > 0)
		return false;
	bool has_changed = maps->written_generation != maps->sent_generation;

	maps->written_generation = maps->sent_generation;
	routes_purge(routes, maps->written_generation);
	for (unsigned i = 0; i < result->route_maps.count; i++)
		routes_import(routes, ctx, &result->route_maps.unlisted[i]);
	routes_end_import(routes);
	if (has_changed)
		context_event(
		        ctx, &(struct event){
		                     .code = EVENT_MAPS_WRITTEN, .cause = "routes", .count = routes->count});
	return true;
}
