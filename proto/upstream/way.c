/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/upstream/way.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

enum { HOST_COUNT = 254 }; /* in a /24 */

const struct address way_targets[WAY_FAMILIES] = {
        [WAY_IPV4] = {ADDRESS_V4_BYTES, {169, 254, 25, 25}},
        [WAY_IPV6] = {ADDRESS_V6_BYTES, {0xfd, 0x42, 'm', 'e', 's', 'h', 0xff, 0xff, [15] = 0x25}},
};

const char *const way_state_names[WAY_STATES] = {
        [WAY_UNTESTED] = "untested",
        [WAY_REFUSED] = "refused",
        [WAY_SILENT] = "silent",
        [WAY_NO_RULE] = "no-rule",
        [WAY_REWRITTEN] = "rewritten",
        [WAY_PROXY] = "proxy",
        [WAY_DIRECT] = "direct",
};

static const struct address loopback4 = {ADDRESS_V4_BYTES, {127, 0, 0, 1}};

enum way_family way_family_of(const struct address *address)
{
	return address->length == ADDRESS_V6_BYTES ? WAY_IPV6 : WAY_IPV4;
}

struct address way_stranger(enum way_family family, uint32_t random)
{
	struct address ipv6 = {ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8, [15] = 1}};

	if (family == WAY_IPV4)
		return (struct address){ADDRESS_V4_BYTES, {192, 0, 2, (uint8_t)(1 + random % HOST_COUNT)}};
	memcpy(&ipv6.bytes[4], &random, sizeof random); /* a ban covers a whole /64 */
	return ipv6;
}

bool way_is_open(const struct way *way, bool allows_proxy)
{
	return way->state == WAY_DIRECT || (way->state == WAY_PROXY && allows_proxy);
}

bool way_is_unanswered(const struct way *way)
{
	return way->state <= WAY_SILENT;
}

enum client_visibility way_visibility(const struct way *way, bool allows_proxy, bool is_blocked)
{
	if (way->state == WAY_PROXY)
		return allows_proxy ? CLIENT_HIDDEN : CLIENT_PROXIED;
	if (way->state == WAY_REWRITTEN)
		return CLIENT_REWRITTEN;
	return is_blocked && way_is_unanswered(way) ? CLIENT_BLOCKED : CLIENT_VISIBLE;
}

struct address way_for_message(const struct way *way, enum way_family family, bool allows_proxy)
{
	if (way->state == WAY_PROXY && allows_proxy)
		return way->proxy;
	return way->address.length > 0 ? way->address : way_targets[family];
}

struct way_route way_for_this_machine(const struct way *way, struct way_listeners listeners)
{
	struct way_route route = {.server = way->address};

	if (way->state == WAY_PROXY) {
		route.server = way->proxy;
	} else if (way->state != WAY_DIRECT) {
		if (listeners.at_loopback || way->address.length == 0)
			route.server = loopback4;
	} else if (!way->is_forwarded) {
		if (way_family_of(&way->address) == WAY_IPV4)
			route.source = loopback4;
	} else if (listeners.at_target && listeners.at_loopback) {
		route.server =
		        loopback4; /* the port is published at all addresses, so this is the same server */
	}
	return route;
}

enum way_state way_state_of(const struct exchange_result *result)
{
	if (result->failure == FAILURE_NO_ROUTING_RULE)
		return WAY_NO_RULE;
	if (result->failure == FAILURE_SOURCE_REWRITTEN)
		return WAY_REWRITTEN;
	if (result->passage != PASSAGE_NONE)
		return result->passage == PASSAGE_PROXY ? WAY_PROXY : WAY_DIRECT;
	return result->is_silent || result->failure == FAILURE_TIMEOUT ? WAY_SILENT : WAY_REFUSED;
}

static void set_state(struct way *way, const struct way_route *route, const struct exchange_result *result)
{
	way->state = way_state_of(result);
	way->reason = result->passage == PASSAGE_NONE ? exchange_reason(result) : NO_REASON;
	if (way->state == WAY_PROXY)
		way->proxy = route->server;
	if (way->state == WAY_DIRECT) {
		way->address = route->server;
		way->is_forwarded = result->passage == PASSAGE_FORWARDED;
	}
}

void way_learn(struct way *way, const struct way_route *route, const struct exchange_result *result)
{
	enum way_state state = way_state_of(result);

	if (state >= WAY_REWRITTEN)
		set_state(way, route, result);
	if (state == WAY_DIRECT)
		way->witness = route->source;
}

/* --- The search --- */

/* Returns the place of a local address in the order of a search. */
static unsigned rank_of(const struct settings *settings, const struct address *address)
{
	if (address_compare(address, &way_targets[way_family_of(address)]) == 0)
		return 0;
	if (address_compare(address, &settings->public4) == 0 ||
	        address_compare(address, &settings->public6) == 0)
		return 1;
	return address_is_loopback(address) ? 3 : 2;
}

static bool is_candidate(const struct way_search *search, const struct address *address)
{
	for (unsigned i = 0; i < search->count; i++) {
		if (address_compare(&search->candidates[i], address) == 0)
			return true;
	}
	return false;
}

static void add_candidate(struct way_search *search, enum way_family family, const struct settings *settings,
        const struct address *address)
{
	bool is_usable = address_is_usable_host(address) || address_is_loopback(address);
	bool has_family = way_family_of(address) == family || settings->home_server.uses_proxy;

	if (is_usable && has_family && !is_candidate(search, address))
		*(struct address *)array_add(&search->candidates, &search->count, sizeof *address) = *address;
}

void way_search_init(struct way_search *search, const struct way *last, enum way_family family,
        const struct settings *settings, struct local_networks networks)
{
	enum { RANKS = 4 };
	const char *host = settings->home_server.host;
	struct address named;

	*search = (struct way_search){.way = {.reason = failure_reason(FAILURE_NO_ROUTE)}};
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
	if (is_candidate(search, &last->address)) {
		search->way.address = last->address;
		search->way.witness = last->witness;
	} else if (search->count > 0) {
		search->way.address = search->candidates[0];
	}
}

void way_search_fini(struct way_search *search)
{
	free(search->candidates);
	*search = (struct way_search){.count = 0};
}

bool way_search_next(struct way_search *search, const struct address *stranger, struct way_route *route)
{
	if (search->way.state == WAY_DIRECT || search->way.state == WAY_NO_RULE)
		return false;
	if (search->next < search->count) {
		*route = (struct way_route){*stranger, search->candidates[search->next++]};
		return true;
	}
	if (search->way.witness.length == 0 || search->has_asked_witness)
		return false;
	search->has_asked_witness = true;
	*route = (struct way_route){search->way.witness, search->way.address};
	return true;
}

void way_search_record(
        struct way_search *search, const struct way_route *route, const struct exchange_result *result)
{
	enum way_state state = way_state_of(result);

	/* A server that hangs, or a proxy at two addresses, is the same at all. Each try may take long. */
	if (result->is_silent || (state == WAY_PROXY && search->way.state == WAY_PROXY))
		search->next = search->count;
	if (state > search->way.state)
		set_state(&search->way, route, result);
}
