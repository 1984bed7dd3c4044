/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/route_maps.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

enum { RETRY_FIRST_MS = 1000, RETRY_LAST_MS = 60 * 1000 };

int64_t route_maps_deadline(
        const struct route_maps *maps, const struct context *ctx, const struct routes *routes)
{
	bool has_maps = settings_has_relay_mta(ctx->settings) && !ctx->settings->observe;
	bool is_current = !maps->is_failing && !maps->names.is_unwritten &&
	                  maps->sent_generation == routes->generation &&
	                  maps->sent_settings == ctx->settings_generation;

	return !has_maps || is_current || maps->job_id != 0 ? NEVER_MS : maps->retry_ms;
}

/* Adds our host name in each pool, by which reachability probes identify this relay (SPEC 11.2). */
static void add_probe_hosts(const struct context *ctx, struct route_maps_request *request)
{
	const struct settings *settings = ctx->settings;
	char label[HOST_LABEL_BYTES];

	memcpy(request->key, ctx->key, KEY_SIZE);
	if (host_label(settings->name, strlen(settings->name), ctx->key, label) != RESULT_OK)
		return;
	for (unsigned i = 0; i < settings->pool_count; i++) {
		char host[sizeof label + sizeof settings->pools[i].text];

		snprintf(host, sizeof host, "%s.%s", label, settings->pools[i].text);
		if (domain_check(host, strlen(host)) == RESULT_OK)
			domain_list_add(&request->probe_hosts, text_bytes(host));
	}
}

/* Adds the table, which may take megabytes, in one allocation. No entry can be added afterwards. */
static void add_routes(const struct routes *routes, struct route_maps_request *request)
{
	struct route_entry *entries = allocate((size_t)request->count + routes->count, sizeof *entries);

	if (request->count > 0)
		memcpy(entries, request->routes, request->count * sizeof *entries);
	free(request->routes);
	request->routes = entries;
	for (unsigned i = 0; i < routes->count; i++) {
		const struct route *route = &routes->list[i];
		struct route_entry *entry;

		/*
		 * A route that was imported from the MTA's tables is left unchanged there, until its owner is
		 * known or it expires.
		 */
		if (!route_has_owner(route) && route->state == ROUTE_ACTIVE)
			continue;
		entry = &entries[request->count++];
		text_set(&entry->domain, text_bytes(route->domain));
		entry->state = route->state == ROUTE_PAUSED ? ROUTE_OVER_QUOTA : route->state;
		entry->next_hop = routes_next_hop(routes, route);
	}
}

void route_maps_run(struct route_maps *maps, struct context *ctx, const struct routes *routes)
{
	if (ctx->now.mono_ms < route_maps_deadline(maps, ctx, routes))
		return;

	struct job_request request = {.type = JOB_ROUTE_MAPS};

	add_probe_hosts(ctx, &request.route_maps);
	name_routes_write(&maps->names, ctx, &request.route_maps);
	add_routes(routes, &request.route_maps);
	maps->job_id = context_start_job(ctx, &request);
	maps->sent_generation = routes->generation;
	maps->sent_settings = ctx->settings_generation;
}

static void on_failure(struct route_maps *maps, struct context *ctx, const char *reason)
{
	if (!maps->is_failing)
		context_event(
		        ctx, &(struct event){.code = EVENT_MAPS_FAILED, .cause = "routes", .reason = reason});
	maps->is_failing = true;
	sanitize_text(text_bytes(reason), maps->reason);
	maps->backoff_ms = backoff_next(maps->backoff_ms, RETRY_FIRST_MS, RETRY_LAST_MS);
	maps->retry_ms = ctx->now.mono_ms + maps->backoff_ms;
}

void route_maps_on_result(
        struct route_maps *maps, struct context *ctx, struct routes *routes, const struct job_result *result)
{
	if (!claim_pending(&maps->job_id, result->id))
		return;
	if (result->error != JOB_OK) {
		on_failure(maps, ctx, result->reason);
		return;
	}
	maps->is_failing = false;
	maps->reason[0] = '\0';
	maps->backoff_ms = 0;
	maps->written_generation = maps->sent_generation;

	routes_purge(routes, maps->written_generation);
	for (unsigned i = 0; i < result->route_maps.count; i++) {
		const struct route_entry *found = &result->route_maps.unlisted[i];

		if (!name_routes_retire(&maps->names, ctx, found->domain))
			routes_import(routes, ctx, found);
	}
	routes_end_import(routes);
	context_event(
	        ctx, &(struct event){.code = EVENT_MAPS_WRITTEN, .cause = "routes", .count = routes->count});
}
