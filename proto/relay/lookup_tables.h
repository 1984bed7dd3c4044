/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides what the relay's lookup tables contain. Used by the job worker, not the core: it merges each
 * request from route_maps.h into the stored routes, and derives the tables from those and the recipient
 * lists. store/state/relay_tables.h has the files.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/jobs.h"
#include "proto/util/buffer.h"

/* Every route that the relay knows, including those that meshd has forgotten. Zero-initialize before use. */
struct stored_routes {
	/*
	 * Sorted by domain, without duplicates. A route is either on hold or has a complete next hop. The
	 * domains are borrowed from the parsed text or the merged request.
	 */
	struct route_entry *list;
	unsigned count;
	struct domain_list probe_hosts; /* with `key`, as in struct route_maps_request */
	uint8_t key[KEY_SIZE];
};

/* One of Postfix's tables. Owns its strings. */
struct lookup_table {
	struct lookup_entry {
		char *key, *value;
	} *entries; /* sorted by key */
	unsigned count;
};

struct lookup_tables {
	struct lookup_table relay_domains; /* DOMAIN relayed, or DOMAIN closed if it accepts no new mail */
	/* DOMAIN mesh:[ADDRESS]:PORT, and the TLS policy: [ADDRESS]:PORT fingerprint match=... */
	struct lookup_table transport;
	struct lookup_table probe; /* the reply to the reachability probe (SPEC 11.2) */
	char *milter;              /* owned; see agent/milter/route_file.h */
};

/* Returns the route for `domain`, or NULL. */
struct route_entry *stored_routes_find(const struct stored_routes *routes, const char *domain);

/* Appends a route, borrowing its domain. After the last one, call stored_routes_sort(). */
void stored_routes_add(struct stored_routes *routes, const struct route_entry *route);

/* Sorts the routes, and keeps only one for each domain. */
void stored_routes_sort(struct stored_routes *routes);

/*
 * Applies `request`, which must outlive `routes`. A stored route keeps its next hop if the request omits it
 * or has no usable next hop for it, and is then copied to the empty `result`.
 */
void stored_routes_merge(struct stored_routes *routes, const struct route_maps_request *request,
        struct route_maps_result *result);

void stored_routes_fini(struct stored_routes *routes);

/* Appends " ADDRESS PORT PIN[,PIN...] [SIZE_LIMIT]" for a route that is not on hold. */
void route_entry_append_next_hop(struct buffer *out, const struct route_entry *route);

/* Returns the tables for these routes and recipient lists. Free them with lookup_tables_fini(). */
struct lookup_tables lookup_tables_derive(
        const struct stored_routes *routes, const struct recipient_lists *lists);

void lookup_tables_fini(struct lookup_tables *tables);
