/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/route_table.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

static void route_fini(struct route *route)
{
	free(route->domain);
	free(route->imported_next_hop);
}

void routes_fini(struct routes *routes)
{
	for (unsigned i = 0; i < routes->count; i++)
		route_fini(&routes->list[i]);
	free(routes->list);
	free(routes->owners);
	free(routes->serves);
	claims_fini(&routes->claims);
	*routes = (struct routes){.count = 0};
}

struct route *route_table_find(const struct routes *routes, const char *domain)
{
	return sorted_find(routes->list, routes->count, sizeof *routes->list, domain, by_name_at);
}

static struct route_owner *find_owner(const struct routes *routes, const uint8_t member[KEY_SIZE])
{
	return sorted_find(routes->owners, routes->owner_count, sizeof *routes->owners, member, by_key);
}

struct route_owner *route_table_get_or_add_owner(struct routes *routes, const uint8_t member[KEY_SIZE])
{
	return sorted_get_or_insert(&routes->owners, &routes->owner_count, sizeof *routes->owners, member);
}

struct route_owner *route_table_owner_of(const struct routes *routes, const struct route *route)
{
	if (route->owner_index < routes->owner_count &&
	        route_is_owned_by(route, routes->owners[route->owner_index].member))
		return &routes->owners[route->owner_index];
	return find_owner(routes, route->member);
}

const struct route *routes_find(const struct routes *routes, const char *domain)
{
	return route_table_find(routes, domain);
}

const struct route_owner *routes_find_owner(const struct routes *routes, const uint8_t member[KEY_SIZE])
{
	return find_owner(routes, member);
}

const struct route *routes_find_owned(
        const struct routes *routes, const char *domain, const uint8_t member[KEY_SIZE])
{
	const struct route *route = route_table_find(routes, domain);

	return route != NULL && route_is_owned_by(route, member) ? route : NULL;
}

struct next_hop routes_next_hop(const struct routes *routes, const struct route *route)
{
	const struct route_owner *owner = route_table_owner_of(routes, route);

	if (owner != NULL && owner->next_hop.home.pin_count > 0)
		return owner->next_hop;
	return route->imported_next_hop != NULL ? *route->imported_next_hop
	                                        : (struct next_hop){.home.port = 0};
}

uint32_t routes_size_limit(const struct routes *routes, const struct route *route)
{
	const struct route_owner *owner = route_table_owner_of(routes, route);

	return owner != NULL ? owner->size_limit : 0;
}

bool route_has_owner(const struct route *route)
{
	static const uint8_t no_owner[KEY_SIZE];

	return !route_is_owned_by(route, no_owner);
}

struct route *route_table_insert(struct routes *routes, const char *domain)
{
	struct route *route =
	        sorted_insert(&routes->list, &routes->count, sizeof *routes->list, domain, by_name_at);

	text_set(&route->domain, text_bytes(domain));
	route->state = ROUTE_ACTIVE;
	routes->have_domains_changed = true;
	return route;
}

void route_log(struct context *ctx, const struct route *route, enum event_code code, const char *cause)
{
	context_event(ctx, &(struct event){.code = code,
	                           .member = route_has_owner(route) ? route->member : NULL,
	                           .domain = route->domain,
	                           .cause = cause});
}

const struct friend *route_friend_at(const struct settings *settings, const struct address *address)
{
	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (address_compare(&settings->friends[i].endpoint.address, address) == 0)
			return &settings->friends[i];
	}
	for (unsigned i = 0; i < settings->former_count; i++) {
		if (address_compare(&settings->former[i].friend.endpoint.address, address) == 0)
			return &settings->former[i].friend;
	}
	return NULL;
}

/* Returns our key if `address` is loopback, or the key of the former friend at `address`, or NULL. */
static const uint8_t *owner_at(const struct context *ctx, const struct address *address)
{
	const struct friend *friend = route_friend_at(ctx->settings, address);

	if (address_is_loopback(address))
		return ctx->key;
	return friend != NULL && settings_friend(ctx->settings, friend->key) == NULL ? friend->key : NULL;
}

static struct route *add_imported_route(
        struct routes *routes, struct context *ctx, const struct route_entry *found)
{
	const uint8_t *owner = owner_at(ctx, &found->next_hop.address);
	struct route *route = route_table_insert(routes, found->domain);

	lease_renew(&route->lease, ctx->now.wall_ms / 1000, true);
	if (owner != NULL) {
		memcpy(route->member, owner, KEY_SIZE);
		route_persist(ctx, route);
		routes->is_counted = false;
	}
	route_log(ctx, route, EVENT_ROUTE_ADDED, "found-in-maps");
	routes->next_pass_ms = 0;
	return route;
}

void routes_import(struct routes *routes, struct context *ctx, const struct route_entry *found)
{
	struct route *route = route_table_find(routes, found->domain);

	if (route == NULL)
		route = add_imported_route(routes, ctx, found);
	if (route->imported_next_hop == NULL && found->next_hop.home.pin_count > 0) {
		route->imported_next_hop = array_copy(&found->next_hop, 1, sizeof found->next_hop);
		routes->generation++; /* its pins may conflict with those of another route */
	}
}

bool routes_may_have_ownerless(
        const struct routes *routes, const struct settings *settings, const uint8_t member[KEY_SIZE])
{
	const struct friend *friend = settings_friend_or_former(settings, member);

	if (!routes->has_imported)
		return settings_has_relay_mta(settings) && !settings->observe;
	for (unsigned i = 0; i < routes->count; i++) {
		const struct next_hop *next_hop = routes->list[i].imported_next_hop;

		if (route_has_owner(&routes->list[i]))
			continue;
		if (next_hop == NULL || friend == NULL ||
		        address_compare(&next_hop->address, &friend->endpoint.address) == 0)
			return true;
	}
	return false;
}

void routes_end_import(struct routes *routes)
{
	if (!routes->has_imported)
		routes->next_pass_ms = 0;
	routes->has_imported = true;
}

void routes_purge(struct routes *routes, uint64_t written_generation)
{
	unsigned count = 0;

	for (unsigned i = 0; i < routes->count; i++) {
		struct route *route = &routes->list[i];

		if (route->state == ROUTE_DELETED && route->generation <= written_generation)
			route_fini(route);
		else if (count++ != i)
			routes->list[count - 1] = *route;
	}
	if (count == routes->count)
		return;
	routes->count = count;
	routes->have_domains_changed = true;
	routes->is_counted = false;
	routes->next_pass_ms = 0;
}

/* --- Persistence --- */

struct stored_route {
	struct bytes domain;
	uint8_t member[KEY_SIZE];
	bool is_on_hold;
	struct lease lease;
	int64_t hold_until_s;
	struct bytes successor; /* a KEY16, or empty if there is no hold */
};

static const struct field route_fields[] = {
        FIELD(FIELD_DOMAIN, struct stored_route, domain, 0),
        FIELD(FIELD_COPY, struct stored_route, member, 0),
        FIELD(FIELD_FLAG, struct stored_route, is_on_hold, 0),
        FIELD(FIELD_UINT, struct stored_route, lease.expires_s, INT64_MAX),
        FIELD(FIELD_UINT, struct stored_route, lease.confirmed_s, INT64_MAX),
        FIELD(FIELD_UINT, struct stored_route, hold_until_s, INT64_MAX / 1000, .is_appended = true),
        FIELD(FIELD_BIN, struct stored_route, successor, KEY16_SIZE, .is_appended = true),
};
static const struct schema route_schema = {SCHEMA(struct stored_route, route_fields)};

void route_persist(struct context *ctx, const struct route *route)
{
	struct stored_route stored = {.domain = text_bytes(route->domain),
	        .is_on_hold = route->state == ROUTE_ON_HOLD,
	        .lease = route->lease,
	        .hold_until_s = route->hold.until_s,
	        .successor = bytes_of(route->hold.successor, route->hold.until_s != 0 ? KEY16_SIZE : 0)};

	memcpy(stored.member, route->member, KEY_SIZE);
	if (route->state == ROUTE_DELETED)
		persist_delete(ctx, PERSIST_ROUTE, stored.domain);
	else
		persist_put(ctx, PERSIST_ROUTE, stored.domain, &route_schema, &stored);
}

void routes_restore_route(struct routes *routes, struct bytes value)
{
	struct stored_route stored;
	struct domain_name domain;
	struct route *route;

	if (!persist_decode(value, &route_schema, &stored))
		return;
	domain = domain_name_of(stored.domain);
	if (route_table_find(routes, domain.text) != NULL)
		return;
	route = route_table_insert(routes, domain.text);
	memcpy(route->member, stored.member, KEY_SIZE);
	route->state = stored.is_on_hold ? ROUTE_ON_HOLD : ROUTE_ACTIVE;
	route->lease = stored.lease;
	if (stored.successor.length == KEY16_SIZE) {
		memcpy(route->hold.successor, stored.successor.data, KEY16_SIZE);
		route->hold.until_s = stored.hold_until_s;
	}
	routes->is_counted = false;
}

void routes_restore_next_hop(struct routes *routes, struct bytes value)
{
	struct route_owner owner;

	routes->is_counted = false;
	if (route_owner_decode(value, &owner))
		*route_table_get_or_add_owner(routes, owner.member) = owner;
}

void route_table_count_routes(struct routes *routes, struct context *ctx)
{
	unsigned count = 0;

	if (routes->is_counted)
		return;
	routes->is_counted = true;
	for (unsigned i = 0; i < routes->owner_count; i++)
		routes->owners[i].route_count = 0;
	for (unsigned i = 0; i < routes->count; i++) {
		struct route *route = &routes->list[i];
		struct route_owner *owner;

		if (!route_has_owner(route))
			continue;
		owner = route_table_owner_of(routes, route);
		if (owner == NULL)
			owner = route_table_get_or_add_owner(routes, route->member);
		route->owner_index = (unsigned)(owner - routes->owners);
		owner->route_count++;
	}
	for (unsigned i = 0; i < routes->owner_count; i++) {
		if (routes->owners[i].route_count > 0)
			routes->owners[count++] = routes->owners[i];
		else
			route_owner_forget(&routes->owners[i], ctx);
	}
	routes->owner_count = count;
}

void route_table_count_queued(struct routes *routes, const struct queue_monitor *queue)
{
	for (unsigned i = 0; i < routes->owner_count; i++)
		routes->owners[i].queued_messages = routes->owners[i].queued_kib = 0;
	for (unsigned i = 0; i < queue->count; i++) {
		const struct route *route = route_table_find(routes, queue->list[i].domain);
		struct route_owner *owner = route != NULL ? route_table_owner_of(routes, route) : NULL;

		if (owner != NULL) {
			owner->queued_messages += queue->list[i].count;
			owner->queued_kib += queue->list[i].kib;
		}
	}
}
