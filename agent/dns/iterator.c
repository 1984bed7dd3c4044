/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Resolving a name server's address takes a nested lookup, so these functions are mutually recursive. `depth`
 * limits the nesting to DEPTH_MAX.
 */
#include "agent/dns/iterator.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/jobs/blocking_io.h"
#include "agent/jobs/parallel.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/reason.h"
#include "proto/util/sorted.h"

/* NOLINTBEGIN(misc-no-recursion) */

enum {
	DEPTH_MAX = 4, /* the domain, its DNS provider, and that provider's providers */
	UDP_ATTEMPTS = 2,
};

static const ldns_rr_type address_types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA};
enum { ADDRESS_TYPES = sizeof address_types / sizeof *address_types };

static bool find_zone(struct dns_client *client, const char *name, unsigned depth, struct dns_zone *zone);

/* --- Reading records --- */

/* Adds the A or AAAA records for `owner` to `server`. A NULL `owner` matches any name. */
static void add_addresses(
        struct dns_server *server, const ldns_rr_list *records, const char *owner, ldns_rr_type type)
{
	dns_read_addresses(records, owner, type, server->addresses, &server->address_count,
	        server->address_count + DNS_SERVER_ADDRESSES_MAX);
}

/* Drops the server's IPv4 addresses if we have no route to them and it also has an IPv6 address. */
static void prefer_reachable(const struct dns_client *client, struct dns_server *server)
{
	unsigned first = 0; /* IPv4 comes first */

	while (first < server->address_count && dns_has_no_ipv4_route(client, &server->addresses[first]))
		first++;
	if (first == server->address_count)
		return;
	server->address_count -= first;
	memmove(server->addresses, server->addresses + first,
	        server->address_count * sizeof *server->addresses);
}

void dns_zone_read(
        struct dns_zone *zone, const ldns_rr_list *records, const ldns_rr_list *glue, const char *bailiwick)
{
	for (size_t i = 0; i < ldns_rr_list_rr_count(records) && zone->server_count < DNS_ZONE_SERVERS_MAX;
	        i++) {
		const ldns_rr *record = ldns_rr_list_rr(records, i);
		struct dns_server server = {.is_resolved = false};

		if (!dns_record_is(record, zone->name, LDNS_RR_TYPE_NS) ||
		        !dns_name_text(ldns_rr_rdf(record, 0), server.name) ||
		        domain_check(server.name, strlen(server.name)) != RESULT_OK)
			continue;
		for (unsigned k = 0; k < ADDRESS_TYPES && dns_name_is_within(server.name, bailiwick); k++)
			add_addresses(&server, glue, server.name, address_types[k]);
		server.is_resolved = server.address_count > 0;
		zone->servers[zone->server_count++] = server;
	}
	/* A name that is listed twice must not count as two servers that agree. */
	zone->server_count = sorted_dedupe(zone->servers, zone->server_count, sizeof *zone->servers, by_name);
}

static void zone_init(struct dns_zone *zone, const char *name)
{
	*zone = (struct dns_zone){.server_count = 0};
	snprintf(zone->name, sizeof zone->name, "%s", name);
}

/* --- Addresses of servers --- */

static void resolve_cached(struct dns_client *client, struct dns_server *server)
{
	for (unsigned i = 0; i < ADDRESS_TYPES; i++) {
		DNS_ANSWER answer = dns_query_resolver(client, server->name, address_types[i]);

		add_addresses(server, answer.records, NULL, address_types[i]);
	}
}

/*
 * Queries `authority` for the addresses of `name` and adds them to `server`. If `name` is a CNAME, sets
 * `target` instead. Returns false if there is no authoritative answer.
 */
static bool query_addresses(struct dns_client *client, const struct address *authority, const char *name,
        struct dns_server *server, char target[DNS_NAME_SIZE])
{
	for (unsigned i = 0; i < ADDRESS_TYPES && target[0] == '\0'; i++) {
		DNS_ANSWER answer = dns_query_server(client, authority, DNS_TCP, name, address_types[i]);
		const ldns_rr *alias = dns_find_record(answer.records, name, LDNS_RR_TYPE_CNAME);

		if (!answer.is_authoritative)
			return i > 0; /* tolerate a failure of the AAAA query alone */
		if (alias == NULL)
			add_addresses(server, answer.records, name, address_types[i]);
		else if (server->address_count == 0)
			dns_name_text(ldns_rr_rdf(alias, 0), target);
	}
	return true;
}

static const struct dns_server *zone_server(
        struct dns_client *client, struct dns_zone *zone, unsigned index, unsigned depth);

/* Adds the addresses of `name` to `server`. An NS must not be an alias (RFC 2181 10.3), but some are. */
static void resolve_iteratively(
        struct dns_client *client, const char *name, unsigned depth, struct dns_server *server)
{
	char target[DNS_NAME_SIZE] = "";
	bool is_answered = false;
	struct dns_zone zone;

	if (depth >= DEPTH_MAX || !find_zone(client, name, depth, &zone))
		return;
	for (unsigned i = 0; i < zone.server_count && !is_answered; i++) {
		const struct dns_server *authority = zone_server(client, &zone, i, depth);

		for (unsigned k = 0; k < authority->address_count && !is_answered; k++)
			is_answered = query_addresses(client, &authority->addresses[k], name, server, target);
	}
	if (target[0] != '\0' && domain_check(target, strlen(target)) == RESULT_OK)
		resolve_iteratively(client, target, depth + 1, server);
}

static const struct dns_server *zone_server(
        struct dns_client *client, struct dns_zone *zone, unsigned index, unsigned depth)
{
	struct dns_server *server = &zone->servers[index];
	bool is_top_level = strchr(zone->name, '.') == NULL;
	char unused_target[DNS_NAME_SIZE] = "";

	if (server->is_resolved) {
		prefer_reachable(client, server);
		return server;
	}
	server->is_resolved = true;
	if (is_top_level)
		resolve_cached(client, server);
	else if (!dns_name_is_within(server->name, zone->name))
		resolve_iteratively(client, server->name, depth + 1, server);
	else if (zone->shared_parent.length > 0)
		query_addresses(client, &zone->shared_parent, server->name, server, unused_target);
	/* Otherwise the name is in its own zone without glue and cannot be resolved. */
	if (server->address_count == 0)
		client->error = failure_reason(FAILURE_NO_ADDRESS);
	prefer_reachable(client, server);
	return server;
}

const struct dns_server *dns_zone_server(struct dns_client *client, struct dns_zone *zone, unsigned index)
{
	return zone_server(client, zone, index, 0);
}

struct dns_server dns_find_host(struct dns_client *client, const char *name)
{
	struct dns_server host = {.is_resolved = true};

	snprintf(host.name, sizeof host.name, "%s", name);
	resolve_iteratively(client, name, 0, &host);
	return host;
}

/* --- Zone cuts --- */

/* Classifies the response of the parent's server at `from` to an NS query for child->name. */
static enum dns_cut read_cut(const struct dns_answer *answer, const struct address *from, const char *parent,
        struct dns_zone *child)
{
	bool is_referral = !answer->is_authoritative;
	const ldns_rr_list *records = is_referral ? answer->authority : answer->records;

	/* An answer without the AA flag comes from a cache, and is not trusted. */
	if (is_referral && ldns_pkt_ancount(answer->packet) > 0)
		return DNS_CUT_UNKNOWN;
	if (dns_find_record(records, child->name, LDNS_RR_TYPE_NS) == NULL)
		return is_referral ? DNS_CUT_UNKNOWN : DNS_CUT_NONE;
	dns_zone_read(child, records, ldns_pkt_additional(answer->packet), parent);
	if (!is_referral)
		child->shared_parent = *from;
	return child->server_count > 0 ? DNS_CUT_FOUND : DNS_CUT_UNKNOWN;
}

static enum dns_cut query_cut(struct dns_client *client, const struct dns_server *server, const char *parent,
        const char *name, struct dns_zone *child)
{
	for (unsigned i = 0; i < server->address_count; i++) {
		DNS_ANSWER answer =
		        dns_query_server(client, &server->addresses[i], DNS_TCP, name, LDNS_RR_TYPE_NS);
		enum dns_cut cut;

		if (answer.source == DNS_NO_ANSWER)
			continue;
		zone_init(child, name);
		cut = read_cut(&answer, &server->addresses[i], parent, child);
		if (cut == DNS_CUT_UNKNOWN)
			client->error = failure_reason(FAILURE_BAD_REFERRAL);
		return cut;
	}
	return DNS_CUT_UNKNOWN;
}

enum dns_cut dns_query_cut(struct dns_client *client, struct dns_zone *parent, unsigned index,
        const char *name, struct dns_zone *child)
{
	return query_cut(client, zone_server(client, parent, index, 0), parent->name, name, child);
}

/* Loads the root hints into `root`, leaving it without servers if the file is unreadable. */
static void read_root_hints(struct dns_zone *root)
{
	FILE *file = fopen(DNS_ROOT_HINTS_PATH, "re");
	ldns_zone *hints = NULL;

	zone_init(root, ".");
	if (file == NULL)
		return;
	if (ldns_zone_new_frm_fp(&hints, file, NULL, 0, LDNS_RR_CLASS_IN) == LDNS_STATUS_OK) {
		dns_zone_read(root, ldns_zone_rrs(hints), ldns_zone_rrs(hints), root->name);
		ldns_zone_deep_free(hints);
	}
	fclose(file);
}

/* Shared between threads. Each thread writes only its own server and response. */
struct root_query {
	const struct dns_client *client;
	enum dns_transport transport;
	const char *name;
	struct dns_zone root;
	struct dns_answer answers[DNS_ZONE_SERVERS_MAX];
	bool is_resolver[DNS_ZONE_SERVERS_MAX]; /* a resolver on the way answered instead */
};

static void query_root_server(void *context, unsigned index)
{
	struct root_query *query = context;
	struct dns_server *server = &query->root.servers[index];
	struct dns_answer *answer = &query->answers[index];
	struct dns_client client = *query->client;

	prefer_reachable(&client, server);
	if (server->address_count == 0)
		return;
	client.rcode = LDNS_RCODE_NOERROR;
	*answer =
	        dns_query_server(&client, server->addresses, query->transport, query->name, LDNS_RR_TYPE_NS);
	/* No root server offers recursion, or refuses a query for a top-level domain. */
	query->is_resolver[index] =
	        answer->source == DNS_FROM_NAME_SERVER
	                ? ldns_pkt_ra(answer->packet)
	                : answer->source == DNS_NO_ANSWER && client.rcode == LDNS_RCODE_REFUSED;
	if (query->is_resolver[index])
		dns_answer_fini(answer);
}

/*
 * Asks a random root server for the NS records of `name`, and all at once if it is down. Sets `zone` like
 * dns_query_cut(). The client's first such query decides whether port 53 is open for `transport`.
 */
static enum dns_cut query_root(
        struct dns_client *client, enum dns_transport transport, const char *name, struct dns_zone *zone)
{
	struct root_query query = {.client = client, .transport = transport, .name = name};
	enum dns_cut cut = DNS_CUT_UNKNOWN;
	unsigned first;

	read_root_hints(&query.root);
	if (query.root.server_count == 0 || client->queries_left == 0)
		return DNS_CUT_UNKNOWN;
	first = randombytes_uniform(query.root.server_count);
	query_root_server(&query, first);
	if (query.answers[first].source == DNS_NO_ANSWER && !query.is_resolver[first])
		parallel_for(query.root.server_count, query_root_server, &query);
	client->queries_left--;
	for (unsigned i = 0; i < query.root.server_count; i++) {
		if (query.answers[i].source != DNS_NO_ANSWER && cut == DNS_CUT_UNKNOWN) {
			zone_init(zone, name);
			cut = read_cut(&query.answers[i], query.root.servers[i].addresses, ".", zone);
		}
		dns_answer_fini(&query.answers[i]);
	}
	if (client->ports[transport] == DNS_PORT_UNTESTED && blocking_now_ms() < client->deadline_ms)
		client->ports[transport] = cut != DNS_CUT_UNKNOWN ? DNS_PORT_OPEN : DNS_PORT_BLOCKED;
	return cut;
}

static bool find_top_level_zone(struct dns_client *client, const char *label, struct dns_zone *zone)
{
	enum dns_cut cut = DNS_CUT_UNKNOWN;

	if (client->ports[DNS_TCP] != DNS_PORT_BLOCKED)
		cut = query_root(client, DNS_TCP, label, zone);
	if (dns_needs_resolver(client)) {
		/* The resolver answers for any server, and may refuse to name those of a top-level domain. */
		read_root_hints(zone);
		snprintf(zone->name, sizeof zone->name, "%s", label);
		if (zone->server_count > 1)
			zone->server_count = 1; /* or a failed query would be repeated for each */
		return zone->server_count > 0;
	}
	if (cut != DNS_CUT_FOUND)
		zone_init(zone, label);
	if (cut == DNS_CUT_UNKNOWN) {
		DNS_ANSWER answer = dns_query_resolver(client, label, LDNS_RR_TYPE_NS);

		if (answer.source == DNS_NO_ANSWER)
			return false;
		dns_zone_read(zone, answer.records, NULL, label);
	}
	if (zone->server_count == 0)
		client->error = failure_reason(FAILURE_NO_NAME_SERVERS);
	return zone->server_count > 0;
}

/* Extends `shorter`, a suffix of `name`, by one label to the left. */
static const char *add_label(const char *name, const char *shorter)
{
	const char *start = shorter - 1;

	while (start > name && start[-1] != '.')
		start--;
	return start;
}

static bool find_zone(struct dns_client *client, const char *name, unsigned depth, struct dns_zone *zone)
{
	const char *last_dot = strrchr(name, '.');
	const char *suffix = last_dot != NULL ? last_dot + 1 : name;

	if (!find_top_level_zone(client, suffix, zone))
		return false;
	/* QNAME minimization: one label at a time (RFC 9156). */
	while (suffix != name) {
		unsigned first = randombytes_uniform(zone->server_count); /* spreads the load */
		enum dns_cut cut = DNS_CUT_UNKNOWN;
		struct dns_zone child;

		suffix = add_label(name, suffix);
		for (unsigned i = 0; i < zone->server_count && cut == DNS_CUT_UNKNOWN; i++) {
			unsigned index = (first + i) % zone->server_count;

			cut = query_cut(
			        client, zone_server(client, zone, index, depth), zone->name, suffix, &child);
		}
		if (cut == DNS_CUT_UNKNOWN)
			return false;
		if (cut == DNS_CUT_FOUND)
			*zone = child;
	}
	return true;
}

bool dns_find_zone(struct dns_client *client, const char *name, struct dns_zone *zone)
{
	if (find_zone(client, name, 0, zone))
		return true;
	/* Blame the network if the servers of the top-level domain are out of reach too. */
	if (client->ports[DNS_TCP] == DNS_PORT_BLOCKED && !dns_needs_resolver(client) &&
	        strchr(zone->name, '.') == NULL)
		client->error = failure_reason(FAILURE_PORT_53_BLOCKED);
	return false;
}

bool dns_zone_is_registry(const struct dns_zone *zone)
{
	static const char *const labels[] = {"ac.", "co.", "com.", "edu.", "me.", "net.", "or.", "org."};
	const char *dot = strchr(zone->name, '.');

	if (dot == NULL)
		return true;
	for (size_t i = 0; i < ARRAY_COUNT(labels); i++) {
		if (strncmp(zone->name, labels[i], strlen(labels[i])) == 0)
			return strlen(dot) == strlen(".uk");
	}
	return false;
}

/* NOLINTEND(misc-no-recursion) */

/* --- Asking the name servers --- */

struct dns_answer dns_query_udp(
        struct dns_client *client, const struct address *server, const char *name, ldns_rr_type type)
{
	if (client->ports[DNS_UDP] != DNS_PORT_BLOCKED) {
		DNS_ANSWER answer = dns_query_server(client, server, DNS_UDP, name, type);
		struct dns_zone unused;

		if (client->ports[DNS_UDP] == DNS_PORT_UNTESTED && !answer.is_authoritative)
			query_root(client, DNS_UDP, ".", &unused);
		if (client->ports[DNS_UDP] != DNS_PORT_BLOCKED)
			return dns_answer_take(&answer);
	}
	return dns_query_server(client, server, DNS_TCP, name, type);
}

struct dns_answer dns_ask_server(struct dns_client *client, const struct dns_server *server,
        enum dns_transport transport, const char *name, ldns_rr_type type)
{
	bool is_udp = transport == DNS_UDP;
	struct reason first_error = client->error;

	for (unsigned i = 0; i < (is_udp ? UDP_ATTEMPTS : 1) * server->address_count; i++) {
		const struct address *address = &server->addresses[i % server->address_count];
		DNS_ANSWER answer = is_udp ? dns_query_udp(client, address, name, type)
		                           : dns_query_server(client, address, DNS_TCP, name, type);
		bool has_responded = answer.source != DNS_NO_ANSWER;

		if (answer.is_authoritative || (has_responded && !is_udp && type == LDNS_RR_TYPE_NS))
			return dns_answer_take(&answer);
		/* Report the error of the first address, which is IPv4: many machines have no IPv6 route, and
		 * that error would hide the real one. */
		if (i == 0)
			first_error =
			        has_responded ? failure_reason(FAILURE_NOT_AUTHORITATIVE) : client->error;
	}
	client->error = first_error;
	return dns_answer_of(NULL, DNS_NO_ANSWER);
}

struct dns_answer dns_ask_zone(struct dns_client *client, struct dns_zone *zone, enum dns_transport transport,
        const char *name, ldns_rr_type type)
{
	struct dns_answer answer = {.source = DNS_NO_ANSWER};

	for (unsigned i = 0; i < zone->server_count && answer.source == DNS_NO_ANSWER; i++)
		answer = dns_ask_server(client, dns_zone_server(client, zone, i), transport, name, type);
	return answer;
}

void dns_add_own_ns_set(struct dns_client client, struct dns_zone *zone)
{
	DNS_ANSWER answer = dns_ask_zone(&client, zone, DNS_UDP, zone->name, LDNS_RR_TYPE_NS);
	struct dns_zone own;

	if (answer.source == DNS_NO_ANSWER)
		return;
	zone_init(&own, zone->name);
	dns_zone_read(&own, answer.records, ldns_pkt_additional(answer.packet), own.name);
	for (unsigned i = 0; i < own.server_count && zone->server_count < DNS_ZONE_SERVERS_MAX; i++) {
		bool is_known = false;

		for (unsigned k = 0; k < zone->server_count; k++)
			is_known |= strcmp(zone->servers[k].name, own.servers[i].name) == 0;
		if (is_known)
			continue;
		if (!own.servers[i].is_resolved)
			own.servers[i] = dns_find_host(&client, own.servers[i].name);
		zone->servers[zone->server_count++] = own.servers[i];
	}
}

bool dns_matches_wildcard(struct dns_client *client, const char *name)
{
	char sibling_name[DNS_NAME_SIZE];
	struct dns_server host, sibling;

	snprintf(sibling_name, sizeof sibling_name, "meshd-wildcard%s", name + strcspn(name, "."));
	sibling = dns_find_host(client, sibling_name);
	if (sibling.address_count == 0)
		return false;
	host = dns_find_host(client, name);
	return addresses_contain(host.addresses, host.address_count, &sibling.addresses[0]);
}
