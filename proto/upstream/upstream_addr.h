/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The way to a server on this machine: the one address, for each family, at which it sees the original client
 * (SPEC 9.4). No I/O, clock or global state.
 *
 * A server listens at all addresses, at one, or in a container. A container's port is passed on by DNAT,
 * which keeps the client's address, or by a port proxy, which hides it; often both at once, at different
 * addresses. So a probe from a foreign address tries each address of this machine in turn, and the first that
 * greets it without a proxy is the way. Messages try no other: a client that the server has banned would end
 * up at the proxy, and be trusted.
 *
 * If the search finds nothing, messages keep trying the last way. That is safe, since each connection is
 * checked, and so no probe keeps a message from being tried.
 */
#pragma once

#include "proto/ingress/admission.h"
#include "proto/jobs/ingress_status.h"
#include "proto/smtp/exchange.h"

enum upstream_family { UPSTREAM_IPV4, UPSTREAM_IPV6, UPSTREAM_FAMILIES };

/* What a foreign client has met. Of two addresses, a search reports the one that is later in this list. */
enum upstream_addr_state {
	UPSTREAM_ADDR_UNTESTED,
	UPSTREAM_ADDR_REFUSED,   /* no connection, or it was closed without a greeting */
	UPSTREAM_ADDR_TIMEOUT,   /* no connection or no greeting in time */
	UPSTREAM_ADDR_NO_RULE,   /* the routing rule or a capability is missing */
	UPSTREAM_ADDR_REWRITTEN, /* the firewall gives the client an address of this machine */
	UPSTREAM_ADDR_PROXY,     /* a port proxy passes the greeting on */
	UPSTREAM_ADDR_DIRECT,
	UPSTREAM_ADDR_STATES
};

/* Zeroed, it is untested. */
struct upstream_addr {
	enum upstream_addr_state state;
	struct reason reason;   /* why there was no greeting */
	struct address address; /* the last that was direct, or else a guess; length 0: there is none */
	bool is_forwarded;      /* by DNAT or a route, so the server is not on the host itself */
	struct address proxy;   /* for UPSTREAM_ADDR_PROXY: where it listens */
	struct address
	        last_good_client; /* the last real client that was greeted at `address`; length 0: none */
};

/* One connection. A source of length 0 is chosen by the kernel. */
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

/* Returns the family of an address. That of none is IPv4. */
enum upstream_family upstream_family_of(const struct address *address);

/*
 * Returns the client of a probe, made from `random`. It is in a range for documentation (RFC 5737, RFC 3849):
 * no sender has it, and fail2ban sees too little of each to ban it.
 */
struct address upstream_probe_source(enum upstream_family family, uint32_t random);

/* Returns true if messages may take the way. `allows_proxy` is the word `hidden` of the setting `home`. */
bool upstream_addr_is_usable(const struct upstream_addr *addr, bool allows_proxy);

/* Returns true if the last search has got no greeting at any address, or has found no address. */
bool upstream_addr_is_unreachable(const struct upstream_addr *addr);

/*
 * Returns what the way by IPv4 means for the relays. `is_blocked`: the server greets this machine, so a way
 * that is unanswered is not explained by a server that is down.
 */
enum client_visibility upstream_addr_visibility(
        const struct upstream_addr *addr, bool allows_proxy, bool is_blocked);

/* Returns the address to which a message of a client in `family` goes. */
struct address upstream_addr_for_message(
        const struct upstream_addr *addr, enum upstream_family family, bool allows_proxy);

/* Which listening sockets the host has for the server's port. */
struct upstream_listeners {
	bool at_loopback, at_target;
};

/*
 * Returns how this machine itself reaches the server, from an address that the server trusts and never bans.
 * That is 127.0.0.1; or for a container its gateway, by the port proxy.
 */
struct upstream_route upstream_local_route(
        const struct upstream_addr *addr, struct upstream_listeners listeners);

/* Returns what the `result` of a foreign client's connection says about its address. */
enum upstream_addr_state upstream_addr_state_of(const struct exchange_result *result);

/*
 * Learns from the connection of a real client. A failure to connect teaches nothing: the server may have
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
 * Starts a search. It tries the host of the setting `home`, if that has one. Otherwise it tries our target,
 * the public address, the other addresses in `networks`, and loopback, in that order. With the PROXY protocol
 * any family will do.
 */
void upstream_addr_search_init(struct upstream_addr_search *search, const struct upstream_addr *last,
        enum upstream_family family, const struct settings *settings, struct local_networks networks);

/* Frees the candidates. */
void upstream_addr_search_fini(struct upstream_addr_search *search);

/*
 * Gives the next connection to try, from `stranger`. The last try is from the witness, since a firewall may
 * drop the ranges for documentation. Returns false if `search->way` is final.
 */
bool upstream_addr_search_next(struct upstream_addr_search *search, const struct address *probe_source,
        struct upstream_route *route);

/* Records the result of that connection. */
void upstream_addr_search_record(struct upstream_addr_search *search, const struct upstream_route *route,
        const struct exchange_result *result);
