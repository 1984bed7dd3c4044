/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/way_finder.h"

#include <stdlib.h>

#include <sodium.h>

#include "agent/ingress/upstream/transparent.h"
#include "agent/ingress/upstream/upstream.h"
#include "proto/util/alloc.h"

struct way_finder {
	struct ingress *ingress;
	enum way_family family;
	way_finder_done_fn *done;
	struct home_server server; /* the setting when the search began */
	struct way_search search;
	struct way_route route; /* being tried */
};

static void on_result(void *context, const struct exchange_result *result);

static void try_next(struct way_finder *finder)
{
	struct ingress *ingress = finder->ingress;
	struct way *way = &ingress->ways[finder->family];
	struct address stranger = way_stranger(finder->family, randombytes_random());
	bool is_current = settings_home_equal(&finder->server, &ingress->settings->home_server);

	if (is_current && way_search_next(&finder->search, &stranger, &finder->route)) {
		struct upstream_request request = {.plan.is_greeting_only = true,
		        .client = finder->route.source,
		        .server = finder->route.server};

		/* A greeting can take many seconds. Until the first result, this is the best guess. */
		if (way->state == WAY_UNTESTED)
			way->address = request.server;
		upstream_start(ingress, &request, on_result, finder);
		return;
	}
	if (is_current)
		*way = finder->search.way;
	if (finder->done != NULL)
		finder->done(ingress);
	way_search_fini(&finder->search);
	free(finder);
}

static void on_result(void *context, const struct exchange_result *result)
{
	struct way_finder *finder = context;

	way_search_record(&finder->search, &finder->route, result);
	try_next(finder);
}

void way_finder_start(struct ingress *ingress, enum way_family family, way_finder_done_fn *done)
{
	struct way_finder *finder = allocate(1, sizeof *finder);
	struct local_networks networks = local_networks_read();

	*finder = (struct way_finder){
	        .ingress = ingress, .family = family, .done = done, .server = ingress->settings->home_server};
	way_search_init(&finder->search, &ingress->ways[family], family, ingress->settings, networks);
	free(unconst(networks.prefixes));
	try_next(finder);
}

void way_finder_run(struct ingress *ingress, enum way_family family)
{
	way_finder_start(ingress, family, NULL);
	uv_run(&ingress->loop, UV_RUN_DEFAULT);
}
