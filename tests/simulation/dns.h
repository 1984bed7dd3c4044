/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Models public DNS. Owners edit their MX records by hand. Each publisher's name server serves the last zone
 * that its core wrote, even while the core is down. Senders use caching resolvers, which try the name servers
 * in turn.
 */
#pragma once

#include "tests/simulation/world.h"

/* The MX host of the provider that has a domain's mailboxes before its owner joins. */
#define PROVIDER_MX "mx.provider.example"

/* The zone for members' MX hosts when there is no pool. Its name servers always answer. */
#define STATIC_ZONE "by-hand.example"

enum {
	RESOLVER_COUNT = 6,
	STALE_RESOLVER = 0, /* if `has_stale_resolver`, it ignores TTLs and caches everything for a day */
	ADDRESS_SET_MAX = 16,
};

enum dns_status { DNS_OK, DNS_NODATA, DNS_NXDOMAIN, DNS_TIMEOUT };

/* The A records of one name. */
struct address_set {
	struct address list[ADDRESS_SET_MAX];
	unsigned count;
	int64_t ttl_ms;
	const struct node *publisher; /* source of the answer; NULL for static records */
};

struct mx_set {
	struct domain_mx list[WORLD_MX_MAX];
	unsigned count;
};

/* Creates the resolvers. */
void dns_init(struct world *world);

/* Returns the number of zones containing members' MX hosts: one per pool, or just STATIC_ZONE. */
unsigned dns_zone_count(const struct world *world);

/* Returns KEY16.ZONE for `key` in the zone with that index (SPEC 3.4, 9.10). */
struct domain_name member_host(const struct world *world, unsigned pool, const uint8_t key[KEY_SIZE]);

/* Returns the index of pool `name`. Reports a violation by `node` if there is no such pool. */
unsigned pool_index(struct world *world, const struct node *node, const char *name);

/* Adds an MX record to a domain that has fewer than WORLD_MX_MAX. */
void domain_add_mx(struct world *world, struct domain *domain, unsigned preference, const char *host);

/* Returns true if one of the domain's MX records points to the node's MX host, in any pool. */
bool domain_points_to_node(const struct world *world, const struct domain *domain, const struct node *node);

/*
 * Loads an EFFECT_ZONE into the node's name server. Reports a violation if BIND would reject the zone or it
 * contains another member's DNSKEY without a matching DS.
 */
void served_zone_load(struct world *world, struct node *node, const struct effect *effect);

/* Writes the key with which `node` signs the pools. */
void node_dnskey(const struct node *node, uint8_t dnskey[DNSKEY_SIZE]);

/* Returns true if the parent zone of a pool has a DS for each of its publishers. Otherwise it has none. */
bool pool_is_secure(unsigned pool);

/* Deletes a name server's copy. */
void served_zone_clear(struct served_zone *zone);

/* Answers a query for the A records of `name`, with wildcards as in RFC 4592. Never times out. */
enum dns_status served_zone_lookup(const struct served_zone *zone, const char *name, struct address_set *out);

/* Returns the copy that `server` answers from now, or NULL if it does not answer for the pool. */
const struct served_zone *pool_server_zone(
        struct world *world, unsigned pool, const struct pool_server *server);

/*
 * Queries the zone's name server `index` (below WORLD_PUBLISHERS) for the A records of `host`. `out` is empty
 * unless the result is DNS_OK.
 */
enum dns_status dns_query_server(
        struct world *world, unsigned zone, unsigned index, const char *host, struct address_set *out);

/*
 * Returns an address that name server `index` still lists for `member`, in any zone, after it was reassigned
 * from an honest member to an unrelated MTA. Returns NULL if there is none.
 */
const struct internet_host *dns_find_reassigned_address(
        struct world *world, unsigned index, const struct node *member);

/* Returns true if any name server for the first zone is up at its delegated address. */
bool dns_zone_is_up(struct world *world);

/* Returns true if `address` is in the set. */
bool address_set_contains(const struct address_set *set, const struct address *address);

/* Look up MX or A records through the given resolver. `out` is valid only on DNS_OK. */
enum dns_status resolve_mx(
        struct world *world, unsigned resolver, const struct domain *domain, struct mx_set *out);
enum dns_status resolve_host(
        struct world *world, unsigned resolver, const char *host, struct address_set *out);
