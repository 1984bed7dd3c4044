/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/address_finder.h"

#include <stdlib.h>

#include <sodium.h>

#include "agent/ingress/upstream/upstream.h"
#include "proto/util/alloc.h"
#include "store/os/local_addresses.h"

struct address_finder {
	struct ingress *ingress;
	enum upstream_family family;
	address_finder_done_fn *done;
	struct home_server server; /* the `home` setting when the search began */
	struct upstream_addr_search search;
	struct upstream_route route; /* current candidate */
};

static void on_result(void *context, const struct exchange_result *result);

static void try_next(struct address_finder *finder)
{
	struct ingress *ingress = finder->ingress;
	struct upstream_addr *upstream_addr = &ingress->upstream_addrs[finder->family];
	struct address external = upstream_probe_source(finder->family, randombytes_random());
	bool is_current = settings_home_equal(&finder->server, &ingress->settings->home_server);

	if (is_current && upstream_addr_search_next(&finder->search, &external, &finder->route)) {
		struct upstream_request request = {.plan.is_greeting_only = true,
		        .client = finder->route.source,
		        .server = finder->route.server};

		/* The greeting can take many seconds, so use this candidate until a result is in. */
		if (upstream_addr->state == UPSTREAM_ADDR_UNTESTED)
			upstream_addr->address = request.server;
		upstream_start(ingress, &request, on_result, finder);
		return;
	}
	if (is_current)
		*upstream_addr = finder->search.best;
	if (finder->done != NULL)
		finder->done(ingress);
	upstream_addr_search_fini(&finder->search);
	free(finder);
}

static void on_result(void *context, const struct exchange_result *result)
{
	struct address_finder *finder = context;

	/* Only an IPv4 search is followed by a postmaster probe, which ends the count if it gets a reply. */
	if (result->timed_out && finder->family == UPSTREAM_IPV4)
		silence_on_timeout(&finder->ingress->silence, result->connected_ms);
	upstream_addr_search_record(&finder->search, &finder->route, result);
	try_next(finder);
}

void address_finder_start(struct ingress *ingress, enum upstream_family family, address_finder_done_fn *done)
{
	struct address_finder *finder = allocate(1, sizeof *finder);
	struct local_networks networks = local_networks_read();

	*finder = (struct address_finder){
	        .ingress = ingress, .family = family, .done = done, .server = ingress->settings->home_server};
	upstream_addr_search_init(
	        &finder->search, &ingress->upstream_addrs[family], family, ingress->settings, networks);
	free(unconst(networks.prefixes));
	try_next(finder);
}

void address_finder_run(struct ingress *ingress, enum upstream_family family)
{
	address_finder_start(ingress, family, NULL);
	uv_run(&ingress->loop, UV_RUN_DEFAULT);
}
