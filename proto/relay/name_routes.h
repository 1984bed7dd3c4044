/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Name routes: each friend that we serve gets a route for its DNS name, KEY16.POOL, as a mail domain
 * (SPEC 8.20). Canaries (test messages) sent to that name test the whole path before any MX points to the
 * friend.
 *
 * The name contains its owner's key and has no mailboxes, so these routes have no lease (expiry time) and no
 * record on disk. Instead they accept mail only while they are needed: the friend is alive, and none of its
 * domains is routed here. At other times they only deliver what is queued.
 *
 * Anybody can send mail to the name, so that mail counts against the friend's quota (SPEC 8.12). To count it,
 * the MTA's queue is listed, but only while a route is needed. The listing covers the names of all friends,
 * served or not, so that a friend cannot hide its queued mail from the quota by changing its card.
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
	struct domain_list obsolete; /* names to be deleted from the MTA's lookup tables */
	bool is_unwritten;           /* `list` or `obsolete` has changed since name_routes_write() */

	struct queue_monitor queue;   /* counts the queued mail for the names of all friends */
	unsigned settings_generation; /* of the settings that the domains of `queue` were taken from */
	bool is_any_needed;

	/*
	 * The inputs' generations and the route table's `next_pass_ms` when `list` was computed. It is
	 * recomputed when either differs.
	 */
	uint64_t input_generation;
	int64_t next_pass_ms;
};

/* Frees the lists. */
void name_routes_fini(struct name_routes *names);

/*
 * Recomputes the routes if the route table or the queue listing has changed, and starts a listing if one is
 * due.
 */
void name_routes_run(struct name_routes *names, struct context *ctx, const struct members *members,
        const struct routes *routes);

/* Returns the monotonic time (ms) of the next listing, or NEVER_MS. */
int64_t name_routes_deadline(const struct name_routes *names);

/* Adds the routes, and the deletion of obsolete ones, to a request to write the MTA's lookup tables. */
void name_routes_write(
        struct name_routes *names, const struct context *ctx, struct route_maps_request *request);

/* Schedules a leftover `domain` for deletion from the MTA's maps. Returns false unless it is a KEY16.POOL. */
bool name_routes_retire(struct name_routes *names, const struct context *ctx, const char *domain);
