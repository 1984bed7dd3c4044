/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Name routes: a route for the name in the pool, KEY16.POOL, of each friend that we serve (SPEC 8.20). By it
 * canaries test the whole path before any MX names the friend.
 *
 * The name proves its owner by itself and has no mailboxes, so these routes have no lease and no record on
 * disk. Instead they accept mail only while they are needed: the friend is alive, and none of its domains is
 * routed here. At other times they only deliver what is queued.
 *
 * Anybody can write to the name, so its mail counts against the friend's quota (SPEC 8.12). The queue is
 * listed for that only while a route is needed. The listing covers all friends, so that none can make us
 * forget its mail by changing its card.
 *
 * Effects: JOB_QUEUE. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"

/* All zeroes has no routes. */
struct name_routes {
	struct name_route {
		uint8_t member[KEY_SIZE];
		struct next_hop next_hop;
		enum route_state state; /* ROUTE_ACTIVE, ROUTE_OVER_QUOTA or ROUTE_EXPIRED */
	} *list;
	unsigned count;
	struct domain_list obsolete; /* names that the maps have, and should not */
	bool is_unwritten;           /* any of this has changed since name_routes_write() */

	struct queue_monitor queue;   /* of the names of all friends */
	unsigned settings_generation; /* that its domains follow */
	bool is_any_needed;

	uint64_t input_generation; /* with `next_pass_ms`: of the inputs that `list` follows */
	int64_t next_pass_ms;
};

/* Frees the lists. */
void name_routes_fini(struct name_routes *names);

/* Recomputes the routes if the route table or the listing is new, and starts a listing if one is due. */
void name_routes_run(struct name_routes *names, struct context *ctx, const struct members *members,
        const struct routes *routes);

/* Returns the monotonic time (ms) of the next listing, or NEVER_MS. */
int64_t name_routes_deadline(const struct name_routes *names);

/* Adds the routes, and the deletion of obsolete ones, to a request for the maps. */
void name_routes_write(
        struct name_routes *names, const struct context *ctx, struct route_maps_request *request);

/* Schedules a leftover `domain` for deletion from the MTA's maps. Returns false unless it is a KEY16.POOL. */
bool name_routes_retire(struct name_routes *names, const struct context *ctx, const char *domain);
