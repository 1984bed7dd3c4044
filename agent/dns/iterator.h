/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Iterative resolver: finds a zone's name servers by following referrals, without caching.
 *
 * DNS determines which member receives a domain's mail (SPEC 8.4). With a cache, an attacker who hijacks a
 * delegation for a minute could use a long TTL to keep control for a day. We therefore walk down from the
 * root over TCP, one label at a time. Name server addresses come from glue or are resolved the same way.
 *
 * The local resolver is used for the top-level domain only if the root servers do not respond, because
 * systemd-resolved treats single-label names as LAN hosts and looks them up with LLMNR. If no root server
 * answers, the network probably blocks or redirects port 53. A home then sends every query to its resolver,
 * whereas a relay or publisher still tries the name servers, and fails with FAILURE_PORT_53_BLOCKED.
 *
 * Blocking. Failures set client->error.
 */
#pragma once

#include "agent/dns/client.h"

enum {
	DNS_ZONE_SERVERS_MAX = 13,    /* enough for the largest zones; extra servers are ignored */
	DNS_SERVER_ADDRESSES_MAX = 4, /* per address family */
};

struct dns_server {
	char name[DNS_NAME_SIZE]; /* passes dns_name_is_host(); NS names also pass domain_check() */
	struct address addresses[2 * DNS_SERVER_ADDRESSES_MAX];
	unsigned address_count;
	bool is_resolved; /* address resolution is done, even if it failed */
};

struct dns_zone {
	char name[DNS_NAME_SIZE];
	struct dns_server servers[DNS_ZONE_SERVERS_MAX]; /* sorted by name */
	unsigned server_count;
	/*
	 * A parent server that also hosts this zone and returned the child's NS set instead of a referral.
	 * Length 0 if `servers` came from a referral.
	 */
	struct address shared_parent;
};

enum dns_cut {
	DNS_CUT_UNKNOWN, /* the server failed, or is lame */
	DNS_CUT_NONE,    /* the name has no NS records: it belongs to the parent's zone */
	DNS_CUT_FOUND,
};

/*
 * Finds the zone containing `name`. If an ancestor zone does not respond, returns false with that ancestor in
 * `zone`.
 */
bool dns_find_zone(struct dns_client *client, const char *name, struct dns_zone *zone);

/* Returns true for a top-level domain, or for a common public suffix such as co.uk or com.ar. */
bool dns_zone_is_registry(const struct dns_zone *zone);

/* Resolves `name` iteratively; the result may be empty. `name` must pass dns_name_is_host(). */
struct dns_server dns_find_host(struct dns_client *client, const char *name);

/*
 * Returns true if `name` has the same address as a sibling that nobody would create, which suggests that
 * only a wildcard covers it. `name` has at least two labels. Bypasses caches.
 */
bool dns_matches_wildcard(struct dns_client *client, const char *name);

/* Queries server `index` of `parent` for a zone cut at `name`. Sets `child` on DNS_CUT_FOUND. */
enum dns_cut dns_query_cut(struct dns_client *client, struct dns_zone *parent, unsigned index,
        const char *name, struct dns_zone *child);

/* Returns server `index` of `zone`, resolving its addresses first if there was no glue. */
const struct dns_server *dns_zone_server(struct dns_client *client, struct dns_zone *zone, unsigned index);

/*
 * Try each address of `server`, or each server of `zone`, and return the first authoritative answer: an empty
 * response from a lame server proves nothing. Over TCP, a referral also answers an NS query.
 */
[[nodiscard]] struct dns_answer dns_ask_server(struct dns_client *client, const struct dns_server *server,
        enum dns_transport transport, const char *name, ldns_rr_type type);
[[nodiscard]] struct dns_answer dns_ask_zone(struct dns_client *client, struct dns_zone *zone,
        enum dns_transport transport, const char *name, ldns_rr_type type);

/* Adds servers listed in the child's NS set but not in the parent's, since resolvers use them too. */
void dns_add_own_ns_set(struct dns_client client, struct dns_zone *zone);

/*
 * Queries `server` over UDP, as senders' resolvers do. Uses TCP instead if
 * no root server answers over UDP either, since many networks redirect only that.
 */
[[nodiscard]] struct dns_answer dns_query_udp(
        struct dns_client *client, const struct address *server, const char *name, ldns_rr_type type);

/*
 * Fills in the servers for `zone->name` from the NS records in `records`. Accepts `glue` only for names
 * within `bailiwick`, the responding server's zone.
 */
void dns_zone_read(
        struct dns_zone *zone, const ldns_rr_list *records, const ldns_rr_list *glue, const char *bailiwick);
