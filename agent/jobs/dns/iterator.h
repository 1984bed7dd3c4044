/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Finds the name servers of a zone by following referrals, without a cache.
 *
 * Whoever answers for a domain decides whose mail it is (SPEC 8.4). A resolver
 * keeps an NS set and its addresses for as long as their TTL says, so whoever
 * controls a delegation for a minute would control that resolver's view of the
 * domain for a day. Therefore each label is asked of its parent, over TCP,
 * beginning at the root. The addresses of name servers come from the parent's glue,
 * or are found in the same way. Nothing is remembered between lookups.
 *
 * The resolver stands in for the root only if that does not answer. It is no first
 * choice: systemd-resolved takes a top-level domain for a neighbour's host name,
 * and asks the LAN for it by LLMNR.
 *
 * Blocking. On failure client->error says why.
 */
#pragma once

#include "agent/jobs/dns/client.h"

enum {
	DNS_ZONE_SERVERS_MAX = 13,    /* as many as the largest zones have; further ones are ignored */
	DNS_SERVER_ADDRESSES_MAX = 4, /* of each family */
};

struct dns_server {
	char name[DNS_NAME_SIZE]; /* passes dns_name_is_host(); that of a name server, domain_check() */
	struct address addresses[2 * DNS_SERVER_ADDRESSES_MAX];
	unsigned address_count;
	bool is_resolved; /* the addresses are known, or have been searched for */
};

struct dns_zone {
	char name[DNS_NAME_SIZE];
	struct dns_server servers[DNS_ZONE_SERVERS_MAX]; /* sorted by name */
	unsigned server_count;
	/* A server of the parent that also holds this zone, and so gave the zone's own NS set in place of a
	 * referral. Length 0: the set is the parent's. */
	struct address shared_parent;
};

enum dns_cut {
	DNS_CUT_UNKNOWN, /* the server failed, or is lame */
	DNS_CUT_NONE,    /* the name has no NS records: it belongs to the parent's zone */
	DNS_CUT_FOUND,
};

/* Finds the zone that contains `name`. Returns false if a zone on the way does not answer; `zone` is then
 * that one. */
bool dns_find_zone(struct dns_client *client, const char *name, struct dns_zone *zone);

/* Finds the addresses of `name`, which passes dns_name_is_host(), by following referrals. There may be none.
 */
struct dns_server dns_find_host(struct dns_client *client, const char *name);

/*
 * Looks up what the Internet sees of `name`; returns like dns_query_resolver(). That is the resolver's
 * answer, unless the resolver has made it up: it knows this machine's own names from /etc/hosts, with a
 * loopback address and without other records. Then, and if dns_test_resolvers() has failed, the name's own
 * servers are asked. A name that only the resolver knows keeps its answer.
 */
ldns_pkt *dns_query_public(struct dns_client *client, const char *name, ldns_rr_type type);

/* Asks the name's own servers, and follows aliases; returns like dns_query_resolver(). */
ldns_pkt *dns_query_uncached(struct dns_client *client, const char *name, ldns_rr_type type);

/* Asks the server with this index in `parent` whether `name` is a zone. Sets `child` if DNS_CUT_FOUND. */
enum dns_cut dns_query_cut(struct dns_client *client, struct dns_zone *parent, unsigned index,
        const char *name, struct dns_zone *child);

/* Returns the server with this index in `zone`, after searching for its addresses if it came without glue. */
const struct dns_server *dns_zone_server(struct dns_client *client, struct dns_zone *zone, unsigned index);

/* Add the addresses of `name` to `server`, which has none: by asking the name's own servers, or a resolver.
 */
void dns_resolve_uncached(struct dns_client *client, const char *name, struct dns_server *server);
void dns_resolve_cached(struct dns_client *client, const char *name, struct dns_server *server);

/*
 * Sets the servers of `zone`, of which only the name is set, from its NS records in `records`. Takes their
 * addresses from `glue`, but only for names within `bailiwick`, the zone whose server is speaking.
 */
void dns_zone_read(
        struct dns_zone *zone, const ldns_rr_list *records, const ldns_rr_list *glue, const char *bailiwick);
