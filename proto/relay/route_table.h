/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route table: storage, lookup and persistence for routes and their owners. routes.c decides what goes in it.
 *
 * Effects: EFFECT_PERSIST. No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/mta/queue_monitor.h"
#include "proto/relay/claims.h"
#include "proto/relay/route_owner.h"

/* Delay before queued mail is handed to a domain's new owner (SPEC 8.6). All zeroes if there is no hold. */
struct hold {
	uint8_t successor[KEY16_SIZE];
	int64_t until_s;  /* end of the hold as Unix time, which survives a restart */
	int64_t until_ms; /* the same on the monotonic clock; 0 until recomputed after a restart */
};

struct route {
	char *domain;
	uint8_t member[KEY_SIZE]; /* the owner; all zeroes if unknown (imported route) */
	unsigned owner_index;     /* cached index of the owner in `routes.owners`; may be stale */
	enum route_state state;
	struct lease lease;
	struct next_hop *imported_next_hop; /* owned; fallback read from the MTA's tables, or NULL */
	uint64_t generation;                /* table generation when the owner or state last changed */

	int64_t closed_ms; /* when it began to defer new mail (monotonic); 0 while open */
	struct hold hold;
	bool is_confirmed; /* at the last check, we or a friend we serve had a valid claim to it */
};

/* Zero-initialize before use. */
struct routes {
	struct route *list; /* sorted by domain */
	unsigned count;
	struct route_owner *owners; /* members that have routes, sorted by key */
	unsigned owner_count;
	uint8_t (*serves)[KEY16_SIZE]; /* sorted: the friends that we serve, for our card (SPEC 8.1) */
	unsigned serves_count;
	uint64_t generation; /* changes whenever the MTA's lookup tables must be rewritten */

	uint64_t input_generation; /* sum of the inputs' generations in the latest pass */
	struct claims claims;      /* domains claimed by the friends we serve */
	/* Sum of the inputs' generations when the MX monitor's domains were last replaced. */
	uint64_t mx_targets_generation;
	unsigned mx_additions;        /* domains added to the MX monitor one by one since then */
	uint64_t mx_generation;       /* MX monitor generation in the latest pass */
	unsigned settings_generation; /* settings generation in the latest pass */
	int64_t next_pass_ms;         /* when the next full pass over the routes is due */
	bool is_counted;              /* `owners` and their route counts agree with `list` */
	bool have_domains_changed;    /* routes were added or removed since the queue monitor's last update */
	bool has_imported;            /* routes found only in the MTA's tables have been imported */
};

/* Frees the table and leaves it empty. */
void routes_fini(struct routes *routes);

/* Each returns NULL if there is no such entry. The pointer is valid until the next non-const call. */
const struct route *routes_find(const struct routes *routes, const char *domain);
const struct route_owner *routes_find_owner(const struct routes *routes, const uint8_t member[KEY_SIZE]);

/* Returns the route for `domain` if `member` owns it, else NULL. */
const struct route *routes_find_owned(
        const struct routes *routes, const char *domain, const uint8_t member[KEY_SIZE]);

/* Returns the owner's next hop, falling back to the imported one, or a zeroed struct. */
struct next_hop routes_next_hop(const struct routes *routes, const struct route *route);

/* Returns the size limit of the route's home, in bytes; 0 if it is not known. */
uint32_t routes_size_limit(const struct routes *routes, const struct route *route);

/* Returns false for an imported route whose owner is not known yet. */
bool route_has_owner(const struct route *route);

/* Returns true if a route in this state is open: not expired, held or deleted. It may defer mail. */
static inline bool route_state_is_leased(enum route_state state)
{
	return state == ROUTE_ACTIVE || state == ROUTE_OVER_QUOTA || state == ROUTE_PAUSED;
}

/* Returns true in the states in which the MTA delivers queued mail to the next hop. */
static inline bool route_state_delivers(enum route_state state)
{
	return route_state_is_leased(state) || state == ROUTE_EXPIRED;
}

/* Restore PERSIST_ROUTE and PERSIST_NEXT_HOP records, in any order. Invalid records are ignored. */
void routes_restore_route(struct routes *routes, struct bytes value);
void routes_restore_next_hop(struct routes *routes, struct bytes value);

/*
 * Adds a route found in the MTA's lookup tables, for example after the state DB was lost. It has no owner
 * unless it points to the local ingress or a former friend. If the route already exists, only records the
 * next hop.
 */
void routes_import(struct routes *routes, struct context *ctx, const struct route_entry *found);

/* Returns the friend with this VPN address, or else the former friend, or else NULL. */
const struct friend *route_friend_at(const struct settings *settings, const struct address *address);

/* Returns true if the MTA's tables may have a route to `member` whose owner we don't know. */
bool routes_may_have_ownerless(
        const struct routes *routes, const struct settings *settings, const uint8_t member[KEY_SIZE]);

/* Records that every route in the MTA's tables has been imported. */
void routes_end_import(struct routes *routes);

/* Frees the routes that were deleted up to `written_generation`, which the MTA's tables now reflect. */
void routes_purge(struct routes *routes, uint64_t written_generation);

/* Returns true if `member` is the owner of `route`. */
static inline bool route_is_owned_by(const struct route *route, const uint8_t member[KEY_SIZE])
{
	return memcmp(route->member, member, KEY_SIZE) == 0;
}

/* --- For routes.c, which changes the table --- */

/* Like routes_find(), but returns a route that may be modified. */
struct route *route_table_find(const struct routes *routes, const char *domain);

/* Returns the owner of `route`, or NULL. Tries the cached `owner_index` before it searches. */
struct route_owner *route_table_owner_of(const struct routes *routes, const struct route *route);

/* Returns the entry of `member`, which is zeroed if it is new. Invalidates pointers to other owners. */
struct route_owner *route_table_get_or_add_owner(struct routes *routes, const uint8_t member[KEY_SIZE]);

/* Inserts an active route without an owner or a lease. Invalidates pointers to other routes. */
struct route *route_table_insert(struct routes *routes, const char *domain);

/* Logs one of EVENT_ROUTE_*. `cause` may be NULL. */
void route_log(struct context *ctx, const struct route *route, enum event_code code, const char *cause);

/* Stores the route, or deletes its record if it is ROUTE_DELETED. */
void route_persist(struct context *ctx, const struct route *route);

/* Counts each owner's routes, and drops the owners that have none. Invalidates pointers to owners. */
void route_table_count_routes(struct routes *routes, struct context *ctx);

/* Sets each owner's `queued_messages` and `queued_kib` from the latest listing. */
void route_table_count_queued(struct routes *routes, const struct queue_monitor *queue);
