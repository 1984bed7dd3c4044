/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/pin_conflicts.h"

#include <stdlib.h>

#include "proto/util/sorted.h"

struct chosen_hop {
	struct next_hop next_hop; /* must be first, for by_address_and_port() */
	bool is_current;          /* the route's owner currently holds this address */
};

int by_address_and_port(const void *a, const void *b)
{
	const struct next_hop *left = a, *right = b;
	int order = address_compare(&left->address, &right->address);

	return order != 0 ? order : left->home.port - right->home.port;
}

static bool owner_has_address(
        const struct context *ctx, const struct route *route, const struct address *address)
{
	const struct friend *friend = settings_friend(ctx->settings, route->member);

	return friend != NULL && address_compare(&friend->endpoint.address, address) == 0;
}

/* Selects `candidate` unless its address and port already have an equally good next hop. */
static void select_if_better(struct pin_conflicts *conflicts, const struct chosen_hop *candidate)
{
	size_t size = sizeof *candidate;
	struct chosen_hop *chosen =
	        sorted_find(conflicts->list, conflicts->count, size, candidate, by_address_and_port);

	if (chosen == NULL) {
		chosen = sorted_insert(
		        &conflicts->list, &conflicts->count, size, candidate, by_address_and_port);
		*chosen = *candidate;
	} else if (candidate->is_current && !chosen->is_current) {
		*chosen = *candidate;
	}
}

void pin_conflicts_init(
        struct pin_conflicts *conflicts, const struct context *ctx, const struct routes *routes)
{
	*conflicts = (struct pin_conflicts){.count = 0};
	for (unsigned i = 0; i < routes->count; i++) {
		const struct route *route = &routes->list[i];
		struct chosen_hop candidate = {.next_hop = routes_next_hop(routes, route)};

		if (!route_state_delivers(route->state) || candidate.next_hop.home.pin_count == 0)
			continue;
		candidate.is_current = route_is_owned_by(route, ctx->key) ||
		                       owner_has_address(ctx, route, &candidate.next_hop.address);
		select_if_better(conflicts, &candidate);
	}
}

void pin_conflicts_fini(struct pin_conflicts *conflicts)
{
	free(conflicts->list);
}

bool pin_conflicts_exclude(const struct pin_conflicts *conflicts, const struct next_hop *next_hop)
{
	const struct chosen_hop *chosen =
	        sorted_find(conflicts->list, conflicts->count, sizeof *chosen, next_hop, by_address_and_port);

	return chosen != NULL && !next_hop_equal(&chosen->next_hop, next_hop);
}
