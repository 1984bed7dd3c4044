/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/dns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/pool/zone_record.h"
#include "proto/util/alloc.h"
#include "tests/simulation/node.h"
#include "tests/simulation/sabotage.h"
#include "tests/simulation/secondary.h"

enum {
	RRSET_MAX = 100, /* BIND's default max-records-per-type */
	NEGATIVE_TTL_MS = MINUTE,
	STATIC_TTL_MS = 5 * MINUTE,
};

struct served_record {
	char *owner; /* owned; without the final dot */
	char type[8];
	int64_t ttl_ms;
	struct address address; /* of an A record, else length 0 */
};

struct cache_entry {
	char name[DOMAIN_LENGTH_MAX + 1];
	bool is_mx;
	int64_t expires_ms;
	enum dns_status status;
	struct mx_set mx;             /* if `is_mx` */
	struct address_set addresses; /* otherwise */
};

struct resolver {
	struct cache_entry *cache;
	unsigned count;
};

void dns_init(struct world *world)
{
	world->resolvers = allocate(RESOLVER_COUNT, sizeof *world->resolvers);
	world->has_stale_resolver = random_chance(world, 50);
}

bool address_set_contains(const struct address_set *set, const struct address *address)
{
	for (unsigned i = 0; i < set->count; i++) {
		if (address_compare(&set->list[i], address) == 0)
			return true;
	}
	return false;
}

/* --- Members' domains --- */

unsigned dns_zone_count(const struct world *world)
{
	return world->pool_count > 0 ? world->pool_count : 1;
}

static const char *zone_name(const struct world *world, unsigned zone, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; i < world->node_count && world->has_dns_command; i++) {
		if (!world->nodes[i].is_byzantine && memcmp(world->nodes[i].key, key, KEY_SIZE) == 0)
			return world->nodes[i].first_domain;
	}
	return world->pool_count > 0 ? world->pools[zone].name : STATIC_ZONE;
}

struct domain_name member_host(const struct world *world, unsigned pool, const uint8_t key[KEY_SIZE])
{
	struct domain_name host;

	/* Avoids snprintf() on this hot path. Pool names are short enough to fit. */
	stpcpy(stpcpy(stpcpy(host.text, key16_text(key).text), "."), zone_name(world, pool, key));
	return host;
}

bool domain_points_to_node(const struct world *world, const struct domain *domain, const struct node *node)
{
	for (unsigned pool = 0; pool < dns_zone_count(world); pool++) {
		struct domain_name host = member_host(world, pool, node->key);

		for (unsigned i = 0; i < domain->mx_count; i++) {
			if (strcmp(domain->mx[i].host, host.text) == 0)
				return true;
		}
	}
	return false;
}

void domain_add_mx(struct world *world, struct domain *domain, unsigned preference, const char *host)
{
	struct domain_mx *mx = &domain->mx[domain->mx_count++];

	domain->mx_changed_ms = world->now_ms;
	mx->preference = preference;
	snprintf(mx->host, sizeof mx->host, "%s", host);
	for (unsigned i = 0; i < world->node_count; i++)
		domain->was_mx_target[i] |= domain_points_to_node(world, domain, &world->nodes[i]);
}

/* --- Pool zones --- */

/* Returns true if `name` is `ancestor` or below it. */
static bool is_within(const char *name, const char *ancestor)
{
	size_t length = strlen(name), suffix = strlen(ancestor);

	if (length < suffix || strcmp(name + length - suffix, ancestor) != 0)
		return false;
	return length == suffix || name[length - suffix - 1] == '.';
}

unsigned pool_index(struct world *world, const struct node *node, const char *name)
{
	unsigned pool = 0;

	while (pool + 1 < world->pool_count && strcmp(world->pools[pool].name, name) != 0)
		pool++;
	if (rule_fails(world, RULE_KNOWN_POOL, strcmp(world->pools[pool].name, name) == 0))
		violation(world, RULE_KNOWN_POOL, "%s uses the unknown pool %s", node->name, name);
	return pool;
}

void served_zone_clear(struct served_zone *zone)
{
	for (unsigned i = 0; i < zone->count; i++)
		free(zone->records[i].owner);
	free(zone->records);
	*zone = (struct served_zone){.serial = 0};
}

static struct served_record served_record_of(const struct zone_record *record)
{
	static const char *const type_names[] = {[ZONE_ADDRESS] = "AAAA",
	        [ZONE_NS] = "NS",
	        [ZONE_SRV] = "SRV",
	        [ZONE_SPF] = "TXT",
	        [ZONE_TLSA] = "TLSA",
	        [ZONE_DNSKEY] = "DNSKEY"};
	bool is_a = record->type == ZONE_ADDRESS && record->address.length == ADDRESS_V4_BYTES;
	struct served_record served = {
	        .owner = array_copy(record->owner, strlen(record->owner), 1), .ttl_ms = ZONE_TTL_S * SECOND};

	snprintf(served.type, sizeof served.type, "%s", is_a ? "A" : type_names[record->type]);
	if (is_a)
		served.address = record->address;
	return served;
}

static int compare_rrsets(const void *a, const void *b)
{
	const struct served_record *left = a, *right = b;
	int order = strcmp(left->owner, right->owner);

	return order != 0 ? order : strcmp(left->type, right->type);
}

static void check_rrset_sizes(struct world *world, const struct node *node, const struct served_zone *zone)
{
	struct served_record *sorted;

	if (!rule_applies(world, RULE_SMALL_RRSETS, EXCUSE_NONE) || zone->count <= RRSET_MAX)
		return;
	sorted = array_copy(zone->records, zone->count, sizeof *sorted);
	qsort(sorted, zone->count, sizeof *sorted, compare_rrsets);
	for (unsigned i = RRSET_MAX; i < zone->count; i++) {
		if (compare_rrsets(&sorted[i - RRSET_MAX], &sorted[i]) == 0)
			violation(world, RULE_SMALL_RRSETS, "the zone of %s has over %d %s records at %s",
			        node->name, RRSET_MAX, sorted[i].type, sorted[i].owner);
	}
	free(sorted);
}

void node_dnskey(const struct node *node, uint8_t dnskey[DNSKEY_SIZE])
{
	memset(dnskey, (int)node->index + 1, DNSKEY_SIZE);
}

bool pool_is_secure(unsigned pool)
{
	return pool == 0;
}

static bool is_key_of(const struct node *node, const uint8_t dnskey[DNSKEY_SIZE])
{
	uint8_t own[DNSKEY_SIZE];

	node_dnskey(node, own);
	return memcmp(own, dnskey, DNSKEY_SIZE) == 0;
}

static void load_dnskey(
        struct world *world, struct node *node, unsigned pool, const uint8_t dnskey[DNSKEY_SIZE])
{
	struct served_zone *zone = &node->zones[pool];
	bool is_allowed = is_key_of(node, dnskey);

	for (unsigned i = 0; i < WORLD_PUBLISHERS && pool_is_secure(pool); i++)
		is_allowed |= is_key_of(world->pools[pool].servers[i].node, dnskey);
	if (rule_fails(world, RULE_DNSKEY_HAS_DS, is_allowed))
		violation(world, RULE_DNSKEY_HAS_DS, "the zone of %s has a DNSKEY without a matching DS",
		        node->name);
	memcpy(zone->dnskeys[zone->dnskey_count++], dnskey, DNSKEY_SIZE);
}

void served_zone_load(struct world *world, struct node *node, const struct effect *effect)
{
	const char *pool = effect->name;
	struct served_zone *zone = &node->zones[pool_index(world, node, pool)];
	size_t count;
	const struct zone_record *records = zone_records_of(effect, &count);
	uint64_t serial = zone->serial + 1;

	served_zone_clear(zone);
	zone->node = node;
	zone->origin = world->pools[zone - node->zones].name;
	zone->serial = serial;
	zone->signed_ms = world->now_ms;
	for (size_t i = 0; i < count; i++) {
		struct served_record *record = array_add(&zone->records, &zone->count, sizeof *record);

		*record = served_record_of(&records[i]);
		if (records[i].type == ZONE_DNSKEY)
			load_dnskey(world, node, pool_index(world, node, pool), records[i].dnskey);
		if (rule_fails(world, RULE_RECORDS_IN_ZONE, is_within(record->owner, pool)))
			violation(world, RULE_RECORDS_IN_ZONE,
			        "%s writes a record for %s, outside of the zone", node->name, record->owner);
	}
	check_rrset_sizes(world, node, zone);
}

/* Returns true if `name` has records of any type, or names below it (RFC 4592 2.2). */
static bool name_exists(const struct served_zone *zone, const char *name)
{
	for (unsigned i = 0; i < zone->count; i++) {
		if (is_within(zone->records[i].owner, name))
			return true;
	}
	return false;
}

/* Writes the wildcard at the closest encloser of `name`. Returns false if the zone has none there. */
static bool find_wildcard(const struct served_zone *zone, const char *name, char *wildcard, size_t size)
{
	for (const char *dot = strchr(name, '.'); dot != NULL; dot = strchr(dot + 1, '.')) {
		if (name_exists(zone, dot + 1)) {
			snprintf(wildcard, size, "*%s", dot);
			return name_exists(zone, wildcard);
		}
	}
	return false;
}

/* Adds the A records whose owner is `name`. Returns true if there are any. */
static bool find_addresses(const struct served_zone *zone, const char *name, struct address_set *out)
{
	for (unsigned i = 0; i < zone->count && out->count < ADDRESS_SET_MAX; i++) {
		const struct served_record *record = &zone->records[i];

		if (record->address.length == 0 || record->owner[0] != name[0] ||
		        strcmp(record->owner, name) != 0)
			continue;
		out->list[out->count++] = record->address;
		out->ttl_ms = record->ttl_ms;
	}
	return out->count > 0;
}

enum dns_status served_zone_lookup(const struct served_zone *zone, const char *name, struct address_set *out)
{
	char wildcard[DOMAIN_LENGTH_MAX + 2];

	out->count = 0;
	out->publisher = zone->node;
	out->ttl_ms = NEGATIVE_TTL_MS;
	if (zone->serial == 0 || !is_within(name, zone->origin))
		return DNS_NXDOMAIN;
	if (find_addresses(zone, name, out))
		return DNS_OK;
	if (name_exists(zone, name))
		return DNS_NODATA;
	if (!find_wildcard(zone, name, wildcard, sizeof wildcard))
		return DNS_NXDOMAIN;
	return find_addresses(zone, wildcard, out) ? DNS_OK : DNS_NODATA;
}

static bool server_is_up(struct world *world, const struct pool_server *server)
{
	return node_at_public(world, &server->address) != NULL &&
	       !node_has_fault(world, server->node, FAULT_NAME_SERVER_DOWN);
}

bool dns_zone_is_up(struct world *world)
{
	if (world->pool_count == 0)
		return true;
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		if (server_is_up(world, &world->pools[0].servers[i]))
			return true;
	}
	return false;
}

const struct served_zone *pool_server_zone(
        struct world *world, unsigned pool, const struct pool_server *server)
{
	const struct served_zone *zone = &server->node->zones[pool];

	return server_is_up(world, server) && zone->serial != 0 ? zone : NULL;
}

static enum dns_status look_up_static(
        const struct world *world, unsigned index, const char *host, struct address_set *out)
{
	*out = (struct address_set){.ttl_ms = STATIC_TTL_MS};
	for (const struct node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		if (strcmp(member_host(world, 0, node->key).text, host) != 0)
			continue;
		bool is_old = secondary_is_stalled(world, node, index);

		out->count = is_old ? node->secondary.count : node->static_address_count;
		memcpy(out->list, is_old ? node->secondary.addresses : node->static_addresses,
		        sizeof node->static_addresses);
	}
	return out->count > 0 ? DNS_OK : DNS_NXDOMAIN;
}

enum dns_status dns_query_server(
        struct world *world, unsigned zone, unsigned index, const char *host, struct address_set *out)
{
	const struct served_zone *copy;

	if (world->pool_count == 0)
		return look_up_static(world, index, host, out);
	copy = pool_server_zone(world, zone, &world->pools[zone].servers[index]);
	out->count = 0;
	return copy != NULL ? served_zone_lookup(copy, host, out) : DNS_TIMEOUT;
}

const struct internet_host *dns_find_reassigned_address(
        struct world *world, unsigned index, const struct node *member)
{
	for (unsigned zone = 0; zone < dns_zone_count(world); zone++) {
		struct address_set addresses;

		dns_query_server(world, zone, index, member_host(world, zone, member->key).text, &addresses);
		for (unsigned i = 0; i < addresses.count; i++) {
			const struct internet_host *host = internet_host(world, &addresses.list[i]);

			if (host != NULL && host->reassigned_ms != 0 && !host->is_in_byzantine_card)
				return host;
		}
	}
	return NULL;
}

/* --- Resolvers --- */

/* Finds or creates the cache entry for a query. New entries start out expired. */
static struct cache_entry *cache_get(struct world *world, unsigned index, const char *name, bool is_mx)
{
	struct resolver *resolver = &world->resolvers[index];
	struct cache_entry *entry;

	for (unsigned i = 0; i < resolver->count; i++) {
		entry = &resolver->cache[i];
		if (entry->is_mx == is_mx && strcmp(entry->name, name) == 0)
			return entry;
	}
	entry = array_add(&resolver->cache, &resolver->count, sizeof *entry);
	entry->is_mx = is_mx;
	snprintf(entry->name, sizeof entry->name, "%s", name);
	return entry;
}

static int64_t cache_expiry(const struct world *world, unsigned resolver, int64_t ttl_ms)
{
	bool is_stale = resolver == STALE_RESOLVER && world->has_stale_resolver;

	return world->now_ms + (is_stale ? max_ms(ttl_ms, DAY) : ttl_ms);
}

enum dns_status resolve_mx(
        struct world *world, unsigned resolver, const struct domain *domain, struct mx_set *out)
{
	struct cache_entry *entry = cache_get(world, resolver, domain->name, true);

	if (entry->expires_ms <= world->now_ms) {
		if (domain->outage_until_ms > world->now_ms)
			return DNS_TIMEOUT;
		memcpy(entry->mx.list, domain->mx, sizeof entry->mx.list);
		entry->mx.count = domain->mx_count;
		entry->status = domain->mx_count > 0 ? DNS_OK : DNS_NODATA;
		entry->expires_ms = cache_expiry(world, resolver, domain->ttl_ms);
	}
	*out = entry->mx;
	return entry->status;
}

/* Tries each name server, starting from a random one, and returns the first answer. */
static enum dns_status query_zone(
        struct world *world, unsigned zone, const char *host, struct address_set *out)
{
	unsigned first = random_index(world, WORLD_PUBLISHERS);
	enum dns_status status = DNS_TIMEOUT;

	for (unsigned i = 0; i < WORLD_PUBLISHERS && status == DNS_TIMEOUT; i++)
		status = dns_query_server(world, zone, (first + i) % WORLD_PUBLISHERS, host, out);
	return status;
}

enum dns_status resolve_host(
        struct world *world, unsigned resolver, const char *host, struct address_set *out)
{
	struct cache_entry *entry = cache_get(world, resolver, host, false);

	if (entry->expires_ms <= world->now_ms) {
		unsigned zone = 0;

		while (zone < world->pool_count && !is_within(host, world->pools[zone].name))
			zone++;
		if (zone == dns_zone_count(world))
			return DNS_NXDOMAIN;
		entry->status = query_zone(world, zone, host, &entry->addresses);
		if (entry->status == DNS_TIMEOUT)
			return DNS_TIMEOUT;
		sabotage_answer(world, &entry->addresses);
		entry->expires_ms = cache_expiry(world, resolver, entry->addresses.ttl_ms);
	}
	*out = entry->addresses;
	return entry->status;
}
