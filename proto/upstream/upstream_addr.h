/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Upstream address: for each address family, the local address at which a mail server on this machine sees
 * the original client (SPEC 9.4). No I/O, clock or global state.
 *
 * A server may listen on all addresses, on one, or in a container. A container's port is published through
 * DNAT, which preserves the client address, or a port proxy, which hides it; often both, on different
 * addresses. We therefore probe each local address from an external source and use the first that returns a
 * greeting without a proxy. Deliveries never fall back to another address, since a banned client would then
 * reach the proxy and be trusted.
 *
 * If the search fails, deliveries keep using the last address, so a failed probe never blocks an attempt.
 * This is safe because every connection is checked.
 */
#pragma once

#include "proto/ingress/admission.h"
#include "proto/jobs/ingress_status.h"
#include "proto/smtp/exchange.h"

enum upstream_family { UPSTREAM_IPV4, UPSTREAM_IPV6, UPSTREAM_FAMILIES };

/* Result of probing from an external address. A search reports the highest value it finds. */
enum upstream_addr_state {
	UPSTREAM_ADDR_UNTESTED,
	UPSTREAM_ADDR_REFUSED,   /* no connection, or it was closed without a greeting */
	UPSTREAM_ADDR_TIMEOUT,   /* the connection or greeting timed out */
	UPSTREAM_ADDR_NO_RULE,   /* the routing rule or a capability is missing */
	UPSTREAM_ADDR_REWRITTEN, /* the firewall rewrites the source to a local address */
	UPSTREAM_ADDR_PROXY,     /* the greeting came through a port proxy */
	UPSTREAM_ADDR_DIRECT,
	UPSTREAM_ADDR_STATES
};

/* Zero-initialize to get the untested state. */
struct upstream_addr {
	enum upstream_addr_state state;
	struct reason reason;            /* why there was no greeting */
	struct address address;          /* last to work without a proxy, else first candidate, or empty */
	bool is_forwarded;               /* reached through DNAT or routing, not on the host itself */
	struct address proxy;            /* the proxy's address, for UPSTREAM_ADDR_PROXY */
	struct address last_good_client; /* last real client greeted at `address`, or empty */
};

/* Source and destination of a connection. If `source` is empty, the kernel chooses it. */
struct upstream_route {
	struct address source, server;
};

/*
 * The addresses that ingress-rules.sh puts on `lo`. Unlike 127.0.0.1 and ::1, they are subject to the DNAT
 * rules that forward a port to a container.
 */
extern const struct address upstream_targets[UPSTREAM_FAMILIES];

/* The stable name of each state, such as "no-rule". */
extern const char *const upstream_addr_state_names[UPSTREAM_ADDR_STATES];

/* Returns the address family. An empty address counts as IPv4. */
enum upstream_family upstream_family_of(const struct address *address);

/*
 * Returns a random probe source address in a documentation range (RFC 5737, RFC 3849). No real sender uses
 * these, and each is used too rarely for fail2ban to ban it.
 */
struct address upstream_probe_source(enum upstream_family family, uint32_t random);

/* Returns true if mail can be delivered to `addr`. `allows_proxy` is the `home` setting's `hidden` option. */
bool upstream_addr_is_usable(const struct upstream_addr *addr, bool allows_proxy);

/*
 * Returns true if the socket on the server's port may belong to a port proxy, which keeps listening when the
 * server stops and can make it an open relay. A server behind DNAT has no socket of its own on the host, and
 * with the PROXY protocol we don't look for proxies.
 */
bool upstream_may_be_proxied(const struct upstream_addr addrs[UPSTREAM_FAMILIES], bool uses_proxy_protocol);

/* Returns true if the last search found no address that returned a greeting. */
bool upstream_addr_is_unreachable(const struct upstream_addr *addr);

/*
 * Returns whether the server sees original clients at the IPv4 upstream address. `is_blocked` means that the
 * server greets local connections, so an unreachable address is blocked rather than down.
 */
enum client_visibility upstream_addr_visibility(
        const struct upstream_addr *addr, bool allows_proxy, bool is_blocked);

/* Returns the destination address for mail from a client in `family`. */
struct address upstream_addr_for_message(
        const struct upstream_addr *addr, enum upstream_family family, bool allows_proxy);

/* The host addresses that have a listener on the server's port. */
struct upstream_listeners {
	bool at_loopback, at_target;
};

/*
 * Returns the route for local connections to the server, from a source that it trusts and never bans:
 * 127.0.0.1 or, for a container, its gateway via the port proxy.
 */
struct upstream_route upstream_local_route(
        const struct upstream_addr *addr, struct upstream_listeners listeners);

/*
 * Updates `addr` from a real client's connection. Connection failures are ignored, since the server may have
 * banned that client.
 */
void upstream_addr_learn(
        struct upstream_addr *addr, const struct upstream_route *route, const struct exchange_result *result);

/* --- The search --- */

struct upstream_addr_search {
	struct upstream_addr best; /* the result so far */
	struct address *candidates;
	unsigned count, next;
	bool has_tried_last_client;
};

/*
 * Starts a search. If the `home` setting specifies an address, only that is tried. Otherwise the order is
 * `upstream_targets`, the public address, the other addresses in `networks`, and loopback. With the PROXY
 * protocol, either family is acceptable.
 */
void upstream_addr_search_init(struct upstream_addr_search *search, const struct upstream_addr *last,
        enum upstream_family family, const struct settings *settings, struct local_networks networks);

void upstream_addr_search_fini(struct upstream_addr_search *search);

/*
 * Sets `route` to the next connection to try from `probe_source`. The last attempt uses `last_good_client`
 * instead, in case a firewall drops documentation ranges. Returns false once `search->best` is final.
 */
bool upstream_addr_search_next(struct upstream_addr_search *search, const struct address *probe_source,
        struct upstream_route *route);

/* Records the result of trying `route`. */
void upstream_addr_search_record(struct upstream_addr_search *search, const struct upstream_route *route,
        const struct exchange_result *result);
