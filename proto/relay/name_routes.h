/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Name routes: a route for the name in the pool, KEY16.POOL, of each friend that we serve (SPEC 8.20). By it
 * canaries test the whole path before any MX names the friend.
 *
 * The name proves its owner by itself and has no mailboxes, so these routes have no lease, no quota and no
 * record on disk. Instead they accept mail only while they are needed: the friend is alive, and none of its
 * domains is routed here. At other times they only deliver what is queued.
 *
 * No effects. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"

/* All zeroes has no routes. */
struct name_routes {
	struct name_route {
		uint8_t member[KEY_SIZE];
		struct next_hop next_hop;
		bool is_open; /* it accepts new mail */
	} *list;
	unsigned count;
	struct domain_list obsolete; /* names that the maps have, and should not */
	bool is_unwritten;           /* any of this has changed since name_routes_write() */

	uint64_t input_generation; /* with `next_pass_ms`: the pass of the route table that `list` follows */
	int64_t next_pass_ms;
};

/* Frees the lists. */
void name_routes_fini(struct name_routes *names);

/* Recomputes the routes, if the route table has had a new pass. */
void name_routes_update(struct name_routes *names, const struct context *ctx, const struct members *members,
        const struct routes *routes);

/* Adds the routes, and the deletion of obsolete ones, to a request for the maps. */
void name_routes_write(
        struct name_routes *names, const struct context *ctx, struct route_maps_request *request);

/* Takes a domain that the maps have but no request named. Returns false if it is no name in the pool. */
bool name_routes_retire(struct name_routes *names, const struct context *ctx, const char *domain);
