/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/upstream/upstream_addr.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

enum { HOST_COUNT = 254 }; /* hosts in a /24 */

const struct address upstream_targets[UPSTREAM_FAMILIES] = {
        [UPSTREAM_IPV4] = {ADDRESS_V4_BYTES, {169, 254, 25, 25}},
        [UPSTREAM_IPV6] = {ADDRESS_V6_BYTES, {0xfd, 0x42, 'm', 'e', 's', 'h', 0xff, 0xff, [15] = 0x25}},
};

const char *const upstream_addr_state_names[UPSTREAM_ADDR_STATES] = {
        [UPSTREAM_ADDR_UNTESTED] = "untested",
        [UPSTREAM_ADDR_REFUSED] = "refused",
        [UPSTREAM_ADDR_TIMEOUT] = "silent",
        [UPSTREAM_ADDR_NO_RULE] = "no-rule",
        [UPSTREAM_ADDR_REWRITTEN] = "rewritten",
        [UPSTREAM_ADDR_PROXY] = "proxy",
        [UPSTREAM_ADDR_DIRECT] = "direct",
};

enum upstream_family upstream_family_of(const struct address *address)
{
	return address->length == ADDRESS_V6_BYTES ? UPSTREAM_IPV6 : UPSTREAM_IPV4;
}

struct address upstream_probe_source(enum upstream_family family, uint32_t random)
{
	struct address ipv6 = {ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8, [15] = 1}};

	if (family == UPSTREAM_IPV4)
		return (struct address){ADDRESS_V4_BYTES, {192, 0, 2, (uint8_t)(1 + random % HOST_COUNT)}};
	memcpy(&ipv6.bytes[4], &random, sizeof random); /* vary the /64, since bans cover all of it */
	return ipv6;
}

bool upstream_addr_is_usable(const struct upstream_addr *addr, bool allows_proxy)
{
	return addr->state == UPSTREAM_ADDR_DIRECT || (addr->state == UPSTREAM_ADDR_PROXY && allows_proxy);
}

bool upstream_may_be_proxied(const struct upstream_addr addrs[UPSTREAM_FAMILIES], bool uses_proxy_protocol)
{
	return uses_proxy_protocol || addrs[UPSTREAM_IPV4].is_forwarded ||
	       addrs[UPSTREAM_IPV4].state == UPSTREAM_ADDR_PROXY ||
	       addrs[UPSTREAM_IPV6].state == UPSTREAM_ADDR_PROXY;
}

bool upstream_addr_is_unreachable(const struct upstream_addr *addr)
{
	return addr->state <= UPSTREAM_ADDR_TIMEOUT;
}

enum client_visibility upstream_addr_visibility(
        const struct upstream_addr *addr, bool allows_proxy, bool is_blocked)
{
	if (addr->state == UPSTREAM_ADDR_PROXY)
		return allows_proxy ? CLIENT_HIDDEN : CLIENT_PROXIED;
	if (addr->state == UPSTREAM_ADDR_REWRITTEN)
		return CLIENT_REWRITTEN;
	return is_blocked && upstream_addr_is_unreachable(addr) ? CLIENT_BLOCKED : CLIENT_VISIBLE;
}

struct address upstream_addr_for_message(
        const struct upstream_addr *addr, enum upstream_family family, bool allows_proxy)
{
	if (addr->state == UPSTREAM_ADDR_PROXY && allows_proxy)
		return addr->proxy;
	return addr->address.length > 0 ? addr->address : upstream_targets[family];
}

struct upstream_route upstream_local_route(
        const struct upstream_addr *addr, struct upstream_listeners listeners)
{
	struct upstream_route route = {.server = addr->address};

	if (addr->state == UPSTREAM_ADDR_PROXY) {
		route.server = addr->proxy;
	} else if (addr->state != UPSTREAM_ADDR_DIRECT) {
		if (listeners.at_loopback || addr->address.length == 0)
			route.server = loopback_address;
	} else if (!addr->is_forwarded) {
		if (upstream_family_of(&addr->address) == UPSTREAM_IPV4)
			route.source = loopback_address;
	} else if (listeners.at_target && listeners.at_loopback) {
		route.server = loopback_address; /* published on all addresses, so this is the same server */
	}
	return route;
}

/* Classifies an upstream address from the `result` of connecting to it as an external client. */
static enum upstream_addr_state upstream_addr_state_of(const struct exchange_result *result)
{
	if (result->failure == FAILURE_NO_ROUTING_RULE)
		return UPSTREAM_ADDR_NO_RULE;
	if (result->failure == FAILURE_SOURCE_REWRITTEN)
		return UPSTREAM_ADDR_REWRITTEN;
	if (result->local_path != LOCAL_PATH_NONE)
		return result->local_path == LOCAL_PATH_PROXY ? UPSTREAM_ADDR_PROXY : UPSTREAM_ADDR_DIRECT;
	return result->timed_out || result->failure == FAILURE_TIMEOUT ? UPSTREAM_ADDR_TIMEOUT
	                                                               : UPSTREAM_ADDR_REFUSED;
}

static void set_state(
        struct upstream_addr *addr, const struct upstream_route *route, const struct exchange_result *result)
{
	addr->state = upstream_addr_state_of(result);
	addr->reason = result->local_path == LOCAL_PATH_NONE ? exchange_reason(result) : NO_REASON;
	if (addr->state == UPSTREAM_ADDR_PROXY)
		addr->proxy = route->server;
	if (addr->state == UPSTREAM_ADDR_DIRECT) {
		addr->address = route->server;
		addr->is_forwarded = result->local_path == LOCAL_PATH_FORWARDED;
	}
}

void upstream_addr_learn(
        struct upstream_addr *addr, const struct upstream_route *route, const struct exchange_result *result)
{
	enum upstream_addr_state state = upstream_addr_state_of(result);

	if (state >= UPSTREAM_ADDR_REWRITTEN)
		set_state(addr, route, result);
	if (state == UPSTREAM_ADDR_DIRECT)
		addr->last_good_client = route->source;
}

/* --- The search --- */

/* Returns a local address's rank in the search order, lowest first. */
static unsigned rank_of(const struct settings *settings, const struct address *address)
{
	if (address_compare(address, &upstream_targets[upstream_family_of(address)]) == 0)
		return 0;
	if (address_compare(address, &settings->public4) == 0 ||
	        address_compare(address, &settings->public6) == 0)
		return 1;
	return address_is_loopback(address) ? 3 : 2;
}

static void add_candidate(struct upstream_addr_search *search, enum upstream_family family,
        const struct settings *settings, const struct address *address)
{
	bool is_usable = address_is_usable_host(address) || address_is_loopback(address);
	bool has_family = upstream_family_of(address) == family || settings->home_server.uses_proxy;

	if (is_usable && has_family && !addresses_contain(search->candidates, search->count, address))
		*(struct address *)array_add(&search->candidates, &search->count, sizeof *address) = *address;
}

void upstream_addr_search_init(struct upstream_addr_search *search, const struct upstream_addr *last,
        enum upstream_family family, const struct settings *settings, struct local_networks networks)
{
	enum { RANKS = 4 };
	const char *host = settings->home_server.host;
	struct address named;

	*search = (struct upstream_addr_search){.best = {.reason = failure_reason(FAILURE_NO_ROUTE)}};
	if (address_parse(host, strlen(host), &named) == RESULT_OK) {
		add_candidate(search, family, settings, &named);
		networks.count = 0;
	}
	for (unsigned rank = 0; rank < RANKS; rank++) {
		for (unsigned i = 0; i < networks.count; i++) {
			if (rank_of(settings, &networks.prefixes[i].address) == rank)
				add_candidate(search, family, settings, &networks.prefixes[i].address);
		}
	}
	if (addresses_contain(search->candidates, search->count, &last->address)) {
		search->best.address = last->address;
		search->best.last_good_client = last->last_good_client;
	} else if (search->count > 0) {
		search->best.address = search->candidates[0];
	}
}

void upstream_addr_search_fini(struct upstream_addr_search *search)
{
	free(search->candidates);
	*search = (struct upstream_addr_search){.count = 0};
}

bool upstream_addr_search_next(
        struct upstream_addr_search *search, const struct address *probe_source, struct upstream_route *route)
{
	if (search->best.state == UPSTREAM_ADDR_DIRECT || search->best.state == UPSTREAM_ADDR_NO_RULE)
		return false;
	if (search->next < search->count) {
		*route = (struct upstream_route){*probe_source, search->candidates[search->next++]};
		return true;
	}
	if (search->best.last_good_client.length == 0 || search->has_tried_last_client)
		return false;
	search->has_tried_last_client = true;
	*route = (struct upstream_route){search->best.last_good_client, search->best.address};
	return true;
}

void upstream_addr_search_record(struct upstream_addr_search *search, const struct upstream_route *route,
        const struct exchange_result *result)
{
	enum upstream_addr_state state = upstream_addr_state_of(result);

	/* Attempts are slow, so stop after a hung server or a second proxy: the rest would be the same. */
	if (result->timed_out || (state == UPSTREAM_ADDR_PROXY && search->best.state == UPSTREAM_ADDR_PROXY))
		search->next = search->count;
	if (state > search->best.state)
		set_state(&search->best, route, result);
}
