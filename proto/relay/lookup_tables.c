/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/lookup_tables.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/relay/pin_conflicts.h"
#include "proto/types/recipient_list.h"
#include "proto/util/sorted.h"

#define ON_HOLD "retry:4.3.0 route on hold: the domain's owner is not confirmed"
#define PIN_CONFLICT "retry:4.7.5 route on hold: the routes to its next hop disagree about the TLS key"

/* A next hop that at least one route uses. */
struct shared_hop {
	struct next_hop next_hop; /* must be first, for by_address_and_port() */
	char text[ADDRESS_TEXT_BYTES + sizeof "[]:65535"];
	bool has_conflict; /* its routes have different pins */
};

struct shared_hops {
	struct shared_hop *list; /* sorted by address and port */
	unsigned count;
};

/* What is known about the recipients of one route. */
struct route_recipients {
	bool has_list, has_catch_all;
	bool is_limited; /* the milter's table marks the route as "listed" */
};

/* --- The stored routes --- */

struct route_entry *stored_routes_find(const struct stored_routes *routes, const char *domain)
{
	return sorted_find(routes->list, routes->count, sizeof *routes->list, domain, by_name_at);
}

void stored_routes_add(struct stored_routes *routes, const struct route_entry *route)
{
	*(struct route_entry *)array_add(&routes->list, &routes->count, sizeof *route) = *route;
}

void stored_routes_sort(struct stored_routes *routes)
{
	routes->count = sorted_dedupe(routes->list, routes->count, sizeof *routes->list, by_first_text);
}

static bool is_usable(const struct route_entry *route)
{
	const struct next_hop *hop = &route->next_hop;

	return !route_state_delivers(route->state) ||
	       (hop->address.length > 0 && hop->home.port > 0 && hop->home.pin_count > 0);
}

static void add_unlisted(struct route_maps_result *result, const struct route_entry *route)
{
	struct route_entry *copy = array_add(&result->unlisted, &result->count, sizeof *copy);

	*copy = (struct route_entry){.state = route->state, .next_hop = route->next_hop};
	text_set(&copy->domain, text_bytes(route->domain));
}

void stored_routes_merge(struct stored_routes *routes, const struct route_maps_request *request,
        struct route_maps_result *result)
{
	struct stored_routes merged = {.count = 0};
	bool *is_replaced = allocate(routes->count, sizeof *is_replaced);

	for (unsigned i = 0; i < request->count; i++) {
		const struct route_entry *wanted = &request->routes[i];
		struct route_entry *stored = stored_routes_find(routes, wanted->domain);

		if (!is_usable(wanted)) {
			/* meshd sends no pins until it has the owner's card, but its state still applies. */
			if (wanted->next_hop.home.pin_count == 0 && stored != NULL &&
			        route_state_delivers(stored->state))
				stored->state = wanted->state;
			continue;
		}
		if (stored != NULL)
			is_replaced[stored - routes->list] = true;
		if (wanted->state != ROUTE_DELETED)
			stored_routes_add(&merged, wanted);
	}
	for (unsigned i = 0; i < routes->count; i++) {
		if (!is_replaced[i]) {
			stored_routes_add(&merged, &routes->list[i]);
			add_unlisted(result, &routes->list[i]);
		}
	}
	stored_routes_sort(&merged);
	for (unsigned i = 0; i < request->probe_hosts.count; i++)
		domain_list_add(&merged.probe_hosts, text_bytes(request->probe_hosts.names[i]));
	memcpy(merged.key, request->key, KEY_SIZE);
	free(is_replaced);
	stored_routes_fini(routes);
	*routes = merged;
}

void stored_routes_fini(struct stored_routes *routes)
{
	free(routes->list);
	domain_list_fini(&routes->probe_hosts);
}

void route_entry_append_next_hop(struct buffer *out, const struct route_entry *route)
{
	const struct home *home = &route->next_hop.home;
	char hex[2 * PIN_SIZE + 1];

	buffer_printf(out, " %s %u", address_text(&route->next_hop.address).text, home->port);
	for (unsigned i = 0; i < home->pin_count; i++) {
		sodium_bin2hex(hex, sizeof hex, home->pins[i], PIN_SIZE);
		buffer_append_texts(out, i == 0 ? " " : ",", hex);
	}
	if (route->size_limit > 0)
		buffer_printf(out, " %u", route->size_limit);
}

/* --- Postfix's tables --- */

static void add_entry(struct lookup_table *table, const char *key, const char *value)
{
	struct lookup_entry *entry = array_add(&table->entries, &table->count, sizeof *entry);

	text_set(&entry->key, text_bytes(key));
	text_set(&entry->value, text_bytes(value));
}

static struct shared_hop *find_hop(const struct shared_hops *hops, const struct next_hop *next_hop)
{
	return sorted_find(hops->list, hops->count, sizeof *hops->list, next_hop, by_address_and_port);
}

/*
 * Postfix has one TLS policy per next hop. A stored route that meshd has not seen yet may have conflicting
 * pins, in which case mail to that next hop is deferred until meshd's next request.
 */
static struct shared_hops collect_hops(const struct stored_routes *routes)
{
	struct shared_hops hops = {.count = 0};

	for (unsigned i = 0; i < routes->count; i++) {
		const struct next_hop *next_hop = &routes->list[i].next_hop;
		struct shared_hop *hop = find_hop(&hops, next_hop);

		if (routes->list[i].state == ROUTE_ON_HOLD)
			continue;
		if (hop == NULL) {
			hop = sorted_insert(
			        &hops.list, &hops.count, sizeof *hop, next_hop, by_address_and_port);
			hop->next_hop = *next_hop;
			snprintf(hop->text, sizeof hop->text, "[%s]:%u",
			        address_text(&next_hop->address).text, next_hop->home.port);
		}
		hop->has_conflict |= !next_hop_equal(&hop->next_hop, next_hop);
	}
	return hops;
}

/* Adds "fingerprint match=AB:12:...|CD:34:...". */
static void add_tls_policy(struct lookup_table *transport, const struct shared_hop *hop)
{
	const struct home *home = &hop->next_hop.home;
	struct buffer text = {.max = SIZE_MAX};
	char *policy;

	for (unsigned i = 0; i < home->pin_count; i++) {
		buffer_append_texts(&text, i == 0 ? "fingerprint match=" : "|");
		for (unsigned k = 0; k < PIN_SIZE; k++)
			buffer_printf(&text, "%s%02X", k == 0 ? "" : ":", home->pins[i][k]);
	}
	policy = buffer_take_text(&text);
	add_entry(transport, hop->text, policy);
	free(policy);
}

/* Adds the route's transport entry. Returns true if the route also accepts new mail. */
static bool add_transport(
        struct lookup_table *transport, const struct shared_hops *hops, const struct route_entry *route)
{
	const struct shared_hop *hop =
	        route->state != ROUTE_ON_HOLD ? find_hop(hops, &route->next_hop) : NULL;
	char value[sizeof "mesh:" + sizeof hop->text];

	if (hop == NULL || hop->has_conflict) {
		add_entry(transport, route->domain, hop == NULL ? ON_HOLD : PIN_CONFLICT);
		return false;
	}
	snprintf(value, sizeof value, "mesh:%s", hop->text);
	add_entry(transport, route->domain, value);
	return route->state != ROUTE_EXPIRED;
}

static void add_probes(struct lookup_table *probe, const struct stored_routes *routes)
{
	char address[sizeof "mesh-probe@" + DOMAIN_LENGTH_MAX];
	char reply[sizeof "550 5.1.1 carried by " + sizeof(struct key_text)];

	snprintf(reply, sizeof reply, "550 5.1.1 carried by %s", key_text(routes->key).text);
	for (unsigned i = 0; i < routes->probe_hosts.count; i++) {
		snprintf(address, sizeof address, "mesh-probe@%s", routes->probe_hosts.names[i]);
		add_entry(probe, address, reply);
	}
}

/* --- The milter's table --- */

static void append_list(struct buffer *out, const struct recipient_list *list)
{
	for (const char *line = list->local_parts, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
		if (line[0] == LIST_STATEMENT_MARK) {
			buffer_append_texts(out, list->domain);
			buffer_append(out, line, (size_t)(end - line));
		} else {
			buffer_append(out, line, (size_t)(end - line));
			buffer_append_texts(out, "@", list->domain);
		}
		buffer_append_texts(out, "\n");
	}
}

/* `is_accepted` has a flag for each route. The routes come first, since the milter searches linearly. */
static char *milter_table(
        const struct stored_routes *routes, const bool *is_accepted, const struct recipient_lists *lists)
{
	struct route_recipients *known = allocate(routes->count, sizeof *known);
	struct buffer out = {.max = SIZE_MAX};

	for (unsigned i = 0; i < lists->count; i++) {
		const struct route_entry *route = stored_routes_find(routes, lists->lists[i].domain);

		if (route != NULL) {
			known[route - routes->list].has_list = true;
			known[route - routes->list].has_catch_all |=
			        local_parts_have_catch_all(lists->lists[i].local_parts);
		}
	}
	buffer_append_texts(&out, "# Written by meshd.\n");
	for (unsigned i = 0; i < routes->count; i++) {
		const struct route_entry *route = &routes->list[i];

		if (!is_accepted[i])
			continue;
		known[i].is_limited = known[i].has_list && !known[i].has_catch_all;
		buffer_append_texts(&out, route->domain,
		        route->state == ROUTE_ACTIVE ? " open" : " over-quota",
		        known[i].is_limited ? " listed" : " any");
		route_entry_append_next_hop(&out, route);
		buffer_append_texts(&out, "\n");
	}
	for (unsigned i = 0; i < lists->count; i++) {
		const struct route_entry *route = stored_routes_find(routes, lists->lists[i].domain);

		if (route != NULL && known[route - routes->list].is_limited)
			append_list(&out, &lists->lists[i]);
	}
	free(known);
	return buffer_take_text(&out);
}

/* --- All tables --- */

static void sort_table(struct lookup_table *table)
{
	sorted_sort(table->entries, table->count, sizeof *table->entries, by_first_text);
}

struct lookup_tables lookup_tables_derive(
        const struct stored_routes *routes, const struct recipient_lists *lists)
{
	struct lookup_tables tables = {.milter = NULL};
	struct shared_hops hops = collect_hops(routes);
	bool *is_accepted = allocate(routes->count, sizeof *is_accepted);

	for (unsigned i = 0; i < hops.count; i++) {
		if (!hops.list[i].has_conflict)
			add_tls_policy(&tables.transport, &hops.list[i]);
	}
	for (unsigned i = 0; i < routes->count; i++) {
		is_accepted[i] = add_transport(&tables.transport, &hops, &routes->list[i]);
		add_entry(
		        &tables.relay_domains, routes->list[i].domain, is_accepted[i] ? "relayed" : "closed");
	}
	add_probes(&tables.probe, routes);
	sort_table(&tables.transport);
	sort_table(&tables.probe);
	tables.milter = milter_table(routes, is_accepted, lists);
	free(is_accepted);
	free(hops.list);
	return tables;
}

static void free_table(struct lookup_table *table)
{
	for (unsigned i = 0; i < table->count; i++) {
		free(table->entries[i].key);
		free(table->entries[i].value);
	}
	free(table->entries);
}

void lookup_tables_fini(struct lookup_tables *tables)
{
	free_table(&tables->relay_domains);
	free_table(&tables->transport);
	free_table(&tables->probe);
	free(tables->milter);
}
