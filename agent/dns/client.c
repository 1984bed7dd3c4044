/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/dns/client.h"

#include <ctype.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/dns/resolver_state.h"
#include "agent/jobs/blocking_io.h"
#include "agent/net/dns_message.h"
#include "agent/net/sockaddr.h"
#include "proto/util/assert.h"
#include "proto/util/clock.h"
#include "proto/util/reason.h"
#include "store/os/file.h"
#include "store/os/local_addresses.h"

enum {
	UDP_TIMEOUT_MS = 2000,
	UDP_RESEND_MS = 800,
	TCP_TIMEOUT_MS = 3000, /* two round trips, even over satellite */
	RESOLVER_ROUNDS = 2,
	/* Enough for 13 glueless name servers: about 6 queries to resolve each, plus 4 sent to it. */
	QUERIES_MAX = 200,
	DNS_MESSAGE_MAX = UINT16_MAX,
	EDNS_UDP_SIZE = 1232, /* bytes; a datagram of this size is not fragmented, even over IPv6 */
	TRANSFER_RECORDS_MAX = 1000000,
	SOA_SERIAL_FIELD = 2,
	ALIASES_MAX = 8,
};

/* --- Answers and records --- */

struct dns_answer dns_answer_of(ldns_pkt *packet, enum dns_source source)
{
	if (packet == NULL)
		return (struct dns_answer){.source = DNS_NO_ANSWER};
	return (struct dns_answer){.packet = packet,
	        .records = ldns_pkt_answer(packet),
	        .authority = ldns_pkt_authority(packet),
	        .source = source,
	        .is_authoritative = ldns_pkt_aa(packet),
	        .is_missing = ldns_pkt_get_rcode(packet) == LDNS_RCODE_NXDOMAIN,
	        .is_signed = source == DNS_FROM_RESOLVER && ldns_pkt_ad(packet)};
}

struct dns_answer dns_answer_take(struct dns_answer *answer)
{
	struct dns_answer taken = *answer;

	*answer = dns_answer_of(NULL, DNS_NO_ANSWER);
	return taken;
}

void dns_answer_fini(struct dns_answer *answer)
{
	ldns_pkt_free(dns_answer_take(answer).packet);
}

bool dns_answer_is_empty(const struct dns_answer *answer)
{
	return ldns_rr_list_rr_count(answer->records) == 0;
}

void dns_canonical_name(const struct dns_answer *answer, const char *name, char out[DNS_NAME_SIZE])
{
	snprintf(out, DNS_NAME_SIZE, "%s", name);
	for (unsigned i = 0; i < ALIASES_MAX; i++) {
		const ldns_rr *alias = dns_find_record(answer->records, out, LDNS_RR_TYPE_CNAME);

		if (alias == NULL || !dns_name_text(ldns_rr_rdf(alias, 0), out))
			return;
	}
}

bool dns_name_text(const ldns_rdf *rdf, char out[DNS_NAME_SIZE])
{
	char *text = rdf != NULL && ldns_rdf_get_type(rdf) == LDNS_RDF_TYPE_DNAME ? ldns_rdf2str(rdf) : NULL;
	size_t length = text != NULL ? strlen(text) : 0;
	bool fits;

	if (length > 1)
		length--; /* the final dot */
	fits = length > 0 && length < DNS_NAME_SIZE;
	for (size_t i = 0; fits && i < length; i++)
		out[i] = (char)tolower((unsigned char)text[i]);
	out[fits ? length : 0] = '\0';
	free(text);
	return fits;
}

bool dns_name_is_host(const char *name)
{
	char plain[DNS_NAME_SIZE];
	size_t length = strnlen(name, sizeof plain);

	for (size_t i = 0; i < length; i++)
		plain[i] = (char)(name[i] == '_' ? 'x' : name[i]);
	return domain_check(plain, length) == RESULT_OK;
}

bool dns_name_is_within(const char *name, const char *zone)
{
	size_t length = strlen(name), zone_length = strlen(zone);

	if (strcmp(zone, ".") == 0)
		return true;
	if (length < zone_length || strcmp(name + length - zone_length, zone) != 0)
		return false;
	return length == zone_length || name[length - zone_length - 1] == '.';
}

bool dns_record_is(const ldns_rr *record, const char *owner, ldns_rr_type type)
{
	char name[DNS_NAME_SIZE];

	if (ldns_rr_get_type(record) != type || ldns_rr_get_class(record) != LDNS_RR_CLASS_IN)
		return false;
	return owner == NULL || (dns_name_text(ldns_rr_owner(record), name) && strcmp(name, owner) == 0);
}

const ldns_rr *dns_find_record(const ldns_rr_list *records, const char *owner, ldns_rr_type type)
{
	DNS_FOR_EACH(record, records, owner, type)
		return record;
	return NULL;
}

void dns_read_addresses(const ldns_rr_list *records, const char *owner, ldns_rr_type type,
        struct address *list, unsigned *count, unsigned max)
{
	DNS_FOR_EACH(record, records, owner, type) {
		const ldns_rdf *rdf = ldns_rr_rdf(record, 0);

		if (*count < max && rdf != NULL &&
		        address_decode(ldns_rdf_data(rdf), ldns_rdf_size(rdf), &list[*count]) == RESULT_OK)
			++*count;
	}
}

char *dns_record_text(const ldns_rr *record, bool keeps_tabs)
{
	struct buffer text = {.max = SIZE_MAX};

	for (size_t i = 0; i < ldns_rr_rd_count(record); i++) {
		const ldns_rdf *string = ldns_rr_rdf(record, i);

		for (size_t k = 1; k < ldns_rdf_size(string); k++) { /* byte 0 is the length */
			const char *byte = (const char *)&ldns_rdf_data(string)[k];
			bool is_kept = (*byte >= ' ' && *byte <= '~') || (*byte == '\t' && keeps_tabs);

			buffer_append(&text, is_kept ? byte : "?", 1);
		}
	}
	return buffer_take_text(&text);
}

bool dns_soa_serial(const struct dns_answer *answer, const char *zone, uint32_t *serial)
{
	const ldns_rr *soa = dns_find_record(answer->records, zone, LDNS_RR_TYPE_SOA);

	if (!answer->is_authoritative || soa == NULL || ldns_rr_rdf(soa, SOA_SERIAL_FIELD) == NULL)
		return false;
	*serial = ldns_rdf2native_int32(ldns_rr_rdf(soa, SOA_SERIAL_FIELD));
	return true;
}

/* --- One exchange --- */

/* An in-flight query. */
struct exchange {
	struct dns_client *client;
	const ldns_pkt *query;
	enum dns_transport transport;
	int64_t deadline_ms;
	int socket_fd;
};

/* Returns a new query with a random id, or NULL if `name` is not a valid DNS name. */
static ldns_pkt *create_query(
        const struct dns_client *client, const char *name, ldns_rr_type type, bool wants_recursion)
{
	ldns_rdf *owner = ldns_dname_new_frm_str(name);
	ldns_pkt *query;

	if (owner == NULL)
		return NULL;
	query = ldns_pkt_query_new(owner, type, LDNS_RR_CLASS_IN, wants_recursion ? LDNS_RD : 0);
	MEMORY(query != NULL);
	ldns_pkt_set_id(query, (uint16_t)randombytes_random());
	if (client->wants_dnssec || client->wants_validation) {
		ldns_pkt_set_edns_udp_size(query, EDNS_UDP_SIZE);
		ldns_pkt_set_edns_do(query, true);
		ldns_pkt_set_cd(query, wants_recursion && client->wants_dnssec);
	}
	return query;
}

static bool send_query(const struct exchange *exchange)
{
	struct buffer frame = {.max = 2 + DNS_MESSAGE_MAX};
	uint8_t *wire = NULL;
	size_t length = 0;
	bool is_sent;

	MEMORY(ldns_pkt2wire(&wire, exchange->query, &length) == LDNS_STATUS_OK);
	if (exchange->transport == DNS_TCP) /* RFC 1035 4.2.2 */
		buffer_append(&frame, (const uint8_t[]){(uint8_t)(length >> 8), (uint8_t)length}, 2);
	buffer_append(&frame, wire, length);
	free(wire);
	is_sent = blocking_send(exchange->socket_fd, buffer_bytes(&frame), exchange->deadline_ms);
	buffer_fini(&frame);
	return is_sent;
}

/* Returns the index of the interface if `server` is a link-local resolver, or else 0. */
static unsigned interface_of(const struct dns_client *client, const struct address *server)
{
	for (unsigned i = 0; i < client->resolver_count; i++) {
		if (address_compare(&client->resolvers[i].address, server) == 0)
			return client->resolvers[i].interface;
	}
	return 0;
}

/* Connects and sends the query. If that succeeds, the caller closes exchange->socket_fd. */
static bool exchange_open(struct exchange *exchange, const struct address *server)
{
	struct dns_client *client = exchange->client;
	const struct endpoint endpoint = {*server, DNS_PORT};
	bool is_tcp = exchange->transport == DNS_TCP;
	int type = is_tcp ? SOCK_STREAM : SOCK_DGRAM;
	unsigned interface = interface_of(client, server);
	int64_t now_ms = blocking_now_ms();

	if (exchange->query == NULL) {
		client->error = failure_reason(FAILURE_BAD_NAME);
		return false;
	}
	if (client->queries_left == 0 || now_ms >= client->deadline_ms) {
		client->error = client->queries_left == 0 ? failure_reason(FAILURE_TOO_MANY_QUERIES)
		                                          : failure_reason(FAILURE_TIMEOUT);
		return false;
	}
	client->queries_left--;
	exchange->deadline_ms =
	        min_ms(client->deadline_ms, now_ms + (is_tcp ? TCP_TIMEOUT_MS : UDP_TIMEOUT_MS));
	if (interface != 0)
		exchange->socket_fd =
		        blocking_connect_on_link(type, interface, &endpoint, exchange->deadline_ms);
	else
		exchange->socket_fd = blocking_connect(type, NULL, &endpoint, exchange->deadline_ms);
	if (exchange->socket_fd >= 0 && send_query(exchange))
		return true;
	client->error = sockaddr_error(errno);
	close_if_open(exchange->socket_fd);
	return false;
}

/* Receives one message into `wire`. Returns its length, or -1. */
static ssize_t receive_message(const struct exchange *exchange, uint8_t wire[DNS_MESSAGE_MAX])
{
	uint8_t prefix[2];
	size_t length;

	if (exchange->transport == DNS_UDP)
		return blocking_receive(exchange->socket_fd, wire, DNS_MESSAGE_MAX, exchange->deadline_ms);
	if (!blocking_receive_all(exchange->socket_fd, prefix, sizeof prefix, exchange->deadline_ms))
		return -1;
	length = (size_t)prefix[0] << 8 | prefix[1];
	return blocking_receive_all(exchange->socket_fd, wire, length, exchange->deadline_ms)
	               ? (ssize_t)length
	               : -1;
}

/*
 * Checks id and question (RFC 5452 9.1). Errors, truncated responses and later messages of a transfer may
 * omit the question.
 */
static bool is_response_to(const ldns_pkt *response, const ldns_pkt *query)
{
	const ldns_rr *asked = ldns_rr_list_rr(ldns_pkt_question(query), 0);
	const ldns_rr *echoed = ldns_rr_list_rr(ldns_pkt_question(response), 0);
	ldns_pkt_rcode rcode = ldns_pkt_get_rcode(response);

	if (!ldns_pkt_qr(response) || ldns_pkt_id(response) != ldns_pkt_id(query))
		return false;
	if (echoed == NULL)
		return ldns_rr_get_type(asked) == LDNS_RR_TYPE_AXFR || ldns_pkt_tc(response) ||
		       (rcode != LDNS_RCODE_NOERROR && rcode != LDNS_RCODE_NXDOMAIN);
	return ldns_rr_get_type(echoed) == ldns_rr_get_type(asked) &&
	       ldns_dname_compare(ldns_rr_owner(echoed), ldns_rr_owner(asked)) == 0;
}

/* Returns the next response with any rcode, or NULL. Stray datagrams are skipped until the deadline. */
static ldns_pkt *exchange_receive(const struct exchange *exchange)
{
	uint8_t wire[DNS_MESSAGE_MAX];

	do {
		ssize_t length = receive_message(exchange, wire);
		ldns_pkt *response = NULL;

		if (length < 0) {
			exchange->client->error = sockaddr_error(errno);
			return NULL;
		}
		/* A truncated datagram may end in the middle of a record (RFC 2181 9). */
		if (exchange->transport == DNS_UDP && length >= LDNS_HEADER_SIZE && LDNS_TC_WIRE(wire))
			response = dns_parse_question(bytes_of(wire, (size_t)length));
		else
			response = dns_parse_message(bytes_of(wire, (size_t)length));
		if (response == NULL)
			continue;
		if (is_response_to(response, exchange->query))
			return response;
		ldns_pkt_free(response);
	} while (exchange->transport == DNS_UDP);
	exchange->client->error = failure_reason(FAILURE_BAD_RESPONSE);
	return NULL;
}

/* Retransmits once if there is no prompt response, to tolerate a lost datagram. */
static void resend_unless_answered(const struct exchange *exchange)
{
	int64_t resend_ms = blocking_now_ms() + UDP_RESEND_MS;

	if (resend_ms < exchange->deadline_ms && !blocking_wait(exchange->socket_fd, POLLIN, resend_ms))
		send_query(exchange); /* on failure, the original query may still be answered */
}

static ldns_pkt *exchange_once(struct dns_client *client, const struct address *server,
        enum dns_transport transport, const ldns_pkt *query)
{
	struct exchange exchange = {.client = client, .query = query, .transport = transport};
	ldns_pkt *response;

	if (!exchange_open(&exchange, server))
		return NULL;
	if (transport == DNS_UDP)
		resend_unless_answered(&exchange);
	response = exchange_receive(&exchange);
	close(exchange.socket_fd);
	return response;
}

/* Returns a response with any rcode, or NULL. Rejects truncated responses, whose RRsets may be partial. */
static ldns_pkt *query_server(struct dns_client *client, const struct address *server,
        enum dns_transport transport, const ldns_pkt *query)
{
	ldns_pkt *response = exchange_once(client, server, transport, query);

	if (response != NULL && ldns_pkt_tc(response) && transport == DNS_UDP) {
		ldns_pkt_free(response);
		response = exchange_once(client, server, DNS_TCP, query);
	}
	if (response == NULL || !ldns_pkt_tc(response))
		return response;
	ldns_pkt_free(response);
	client->error = failure_reason(FAILURE_BAD_RESPONSE);
	return NULL;
}

/* Returns `response` if its rcode is NOERROR or NXDOMAIN. Otherwise frees it and returns NULL. */
static ldns_pkt *drop_if_error(struct dns_client *client, ldns_pkt *response)
{
	const ldns_lookup_table *rcode_name;
	ldns_pkt_rcode rcode;

	if (response == NULL)
		return NULL;
	rcode = ldns_pkt_get_rcode(response);
	if (rcode == LDNS_RCODE_NOERROR || rcode == LDNS_RCODE_NXDOMAIN)
		return response;
	client->rcode = rcode;
	rcode_name = ldns_lookup_by_id(ldns_rcodes, (int)rcode);
	client->error =
	        rcode_name != NULL ? text_reason(rcode_name->name) : failure_reason(FAILURE_BAD_RESPONSE);
	ldns_pkt_free(response);
	return NULL;
}

/* --- Resolvers --- */

/* Adds a resolver by numeric address, with an optional scope (fe80::1%eth0). Ignores anything else. */
static void add_resolver(struct dns_client *client, const char *text)
{
	struct addrinfo *found;
	struct sockaddr_in6 v6 = {.sin6_scope_id = 0};

	if (getaddrinfo(text, NULL, &(struct addrinfo){.ai_flags = AI_NUMERICHOST}, &found) != 0)
		return;
	if (found->ai_family == AF_INET6)
		memcpy(&v6, found->ai_addr, sizeof v6);
	client->resolvers[client->resolver_count++] =
	        (struct dns_resolver){local_address_of(found->ai_addr), v6.sin6_scope_id};
	freeaddrinfo(found);
}

/* Reads the same resolvers as the C library, whose parser is not portably accessible. */
static void read_resolv_conf(struct dns_client *client)
{
	char *text = file_read("/etc/resolv.conf"), *rest = text;

	while (rest != NULL && client->resolver_count < DNS_RESOLVERS_MAX) {
		char *line = strsep(&rest, "\n");

		if (strcmp(strsep(&line, " \t"), "nameserver") != 0 || line == NULL)
			continue;
		line += strspn(line, " \t");
		add_resolver(client, strsep(&line, " \t\r"));
	}
	free(text);
	if (client->resolver_count == 0) /* default to localhost, per resolv.conf(5) */
		client->resolvers[client->resolver_count++].address = loopback_address;
}

void dns_client_init(struct dns_client *client, const struct config *config, int64_t timeout_ms)
{
	*client = (struct dns_client){
	        .settings = &config->settings,
	        .deadline_ms = blocking_now_ms() + timeout_ms,
	        .queries_left = QUERIES_MAX,
	        .error = failure_reason(FAILURE_TIMEOUT),
	};
	for (unsigned i = 0; i < config->resolver_count && i < DNS_RESOLVERS_MAX; i++)
		client->resolvers[client->resolver_count++].address = config->resolvers[i];
	if (client->resolver_count == 0)
		read_resolv_conf(client);
}

/* Like query_server(), but skips a silent resolver. A timeout raises the resolver's state to `on_timeout`. */
static ldns_pkt *query_resolver(struct dns_client *client, const struct address *resolver, const char *name,
        ldns_rr_type type, enum resolver_state on_timeout)
{
	if (resolver_state_get(resolver) == RESOLVER_SILENT) {
		client->error = failure_reason(FAILURE_TIMEOUT);
		return NULL;
	}
	int64_t timeout_ms = blocking_now_ms() + UDP_TIMEOUT_MS;
	ldns_pkt *query = create_query(client, name, type, true);
	ldns_pkt *response = query_server(client, resolver, DNS_UDP, query);

	if (response == NULL && blocking_now_ms() >= timeout_ms)
		resolver_state_raise(resolver, on_timeout);
	ldns_pkt_free(query);
	return response;
}

/* Sends a query that depends only on the root servers, so that a second timeout is the resolver's fault. */
static ldns_pkt *query_root_name(
        struct dns_client *client, const struct address *resolver, const char *name, ldns_rr_type type)
{
	return query_resolver(client, resolver, name, type,
	        resolver_state_get(resolver) == RESOLVER_PROMPT ? RESOLVER_SLOW : RESOLVER_SILENT);
}

static bool resolver_works(struct dns_client *client, const struct address *resolver)
{
	ldns_pkt *response = query_root_name(client, resolver, ".", LDNS_RR_TYPE_SOA);
	bool works;

	if (response == NULL)
		return false;
	response = drop_if_error(client, response);
	/* systemd-resolved synthesizes an empty answer for the root when it has no upstream. */
	works = response != NULL && (!ldns_pkt_aa(response) || ldns_pkt_ancount(response) > 0);
	ldns_pkt_free(response);
	if (works)
		return true;
	/* Some forwarders refuse only the root, or unusual types. */
	response = drop_if_error(
	        client, query_root_name(client, resolver, "a.root-servers.net", LDNS_RR_TYPE_A));
	works = response != NULL;
	ldns_pkt_free(response);
	return works;
}

bool dns_test_resolvers(struct dns_client *client)
{
	for (unsigned i = 0; i < RESOLVER_ROUNDS * client->resolver_count; i++) {
		unsigned index = i % client->resolver_count;

		if (!resolver_works(client, &client->resolvers[index].address))
			continue;
		client->resolver_count -= index;
		memmove(client->resolvers, client->resolvers + index,
		        client->resolver_count * sizeof *client->resolvers);
		return true;
	}
	client->resolver_count = 0;
	return false;
}

bool dns_client_start(
        struct dns_client *client, const struct config *config, int64_t timeout_ms, struct job_result *result)
{
	struct reason reason = config->resolver_count > 0 ? failure_reason(FAILURE_NO_CONFIGURED_RESOLVER)
	                                                  : failure_reason(FAILURE_NO_SYSTEM_RESOLVER);

	dns_client_init(client, config, timeout_ms);
	if (dns_test_resolvers(client))
		return true;
	job_result_fail(result, JOB_ERROR_FAILED, reason);
	return false;
}

/* Tests whether a slow resolver responds at all. The name is random, since its cache may outlive its link. */
static bool still_responds(struct dns_client *client, const struct address *resolver)
{
	char name[sizeof "meshd-ffffffff.root-servers.net"];

	snprintf(name, sizeof name, "meshd-%08x.root-servers.net", randombytes_random());
	ldns_pkt *response = query_root_name(client, resolver, name, LDNS_RR_TYPE_A);
	bool has_responded = response != NULL;

	ldns_pkt_free(response);
	return has_responded;
}

/* Asks each resolver that is in `state`, and returns the first response that is not an error. */
static ldns_pkt *query_resolvers_in(
        struct dns_client *client, enum resolver_state state, const char *name, ldns_rr_type type)
{
	ldns_pkt *response = NULL;

	for (unsigned i = 0; response == NULL && i < client->resolver_count; i++) {
		const struct address *resolver = &client->resolvers[i].address;

		if (resolver_state_get(resolver) != state ||
		        (state == RESOLVER_SLOW && !still_responds(client, resolver)))
			continue;
		response = drop_if_error(client, query_resolver(client, resolver, name, type, RESOLVER_SLOW));
	}
	return response;
}

struct dns_answer dns_query_resolver(struct dns_client *client, const char *name, ldns_rr_type type)
{
	/* A resolver that times out in one round is slow in the last. */
	static const enum resolver_state rounds[] = {RESOLVER_PROMPT, RESOLVER_PROMPT, RESOLVER_SLOW};
	ldns_pkt *response = NULL;

	if (client->resolver_count > 0 && !dns_has_prompt_resolver(client))
		client->error = failure_reason(FAILURE_TIMEOUT);
	for (size_t i = 0; response == NULL && i < ARRAY_COUNT(rounds); i++)
		response = query_resolvers_in(client, rounds[i], name, type);
	return dns_answer_of(response, DNS_FROM_RESOLVER);
}

bool dns_has_prompt_resolver(const struct dns_client *client)
{
	for (unsigned i = 0; i < client->resolver_count; i++) {
		if (resolver_state_get(&client->resolvers[i].address) == RESOLVER_PROMPT)
			return true;
	}
	return false;
}

/* --- Authoritative servers --- */

bool dns_address_is_ours(const struct settings *settings, const struct address *address)
{
	return sockaddr_is_local(address) || address_compare(address, &settings->public4) == 0 ||
	       address_compare(address, &settings->public6) == 0;
}

static bool may_query(struct dns_client *client, const struct address *server)
{
	if (settings_is_public(client->settings, server))
		return true;
	client->error = failure_reason(FAILURE_PRIVATE_ADDRESS);
	return false;
}

enum { SERVER_TRIES_MAX = 3 };

/*
 * Lists the addresses to try for `server` and returns the count. Many routers lack hairpin NAT, so if our
 * own public IPv4 address is not on this machine, we also try the internal address and loopback.
 */
static unsigned list_addresses(
        const struct dns_client *client, const struct address *server, struct address out[SERVER_TRIES_MAX])
{
	struct address inner;
	unsigned count = 0;

	out[count++] = *server;
	if (address_compare(server, &client->settings->public4) != 0 || sockaddr_is_local(server))
		return count;
	inner = local_source_address(server);
	if (inner.length != 0)
		out[count++] = inner;
	out[count++] = loopback_address;
	return count;
}

/* Relays and publishers must not base decisions on cached data (SPEC 8.4). */
static bool may_use_cache(const struct dns_client *client)
{
	return !client->settings->relay && !client->settings->publish;
}

bool dns_has_no_ipv4_route(const struct dns_client *client, const struct address *server)
{
	return server->length == ADDRESS_V4_BYTES && may_use_cache(client) &&
	       local_source_address(server).length == 0;
}

bool dns_needs_resolver(const struct dns_client *client)
{
	return client->ports[DNS_TCP] == DNS_PORT_BLOCKED && may_use_cache(client);
}

/* Queries the resolver instead of an unreachable server. */
static struct dns_answer query_resolver_instead(
        struct dns_client *client, const char *name, ldns_rr_type type)
{
	struct dns_answer answer = dns_query_resolver(client, name, type);

	/* A resolver sets AA only for local data, which says nothing about what senders see. */
	if (answer.is_authoritative && dns_needs_resolver(client)) {
		client->error = failure_reason(FAILURE_PORT_53_BLOCKED);
		dns_answer_fini(&answer);
	}
	answer.is_authoritative = answer.source != DNS_NO_ANSWER;
	return answer;
}

struct dns_answer dns_query_server(struct dns_client *client, const struct address *server,
        enum dns_transport transport, const char *name, ldns_rr_type type)
{
	struct address addresses[SERVER_TRIES_MAX];
	unsigned count = list_addresses(client, server, addresses);
	ldns_pkt *query, *response = NULL;

	if (!may_query(client, server))
		return dns_answer_of(NULL, DNS_NO_ANSWER);
	if (dns_needs_resolver(client) || dns_has_no_ipv4_route(client, server))
		return query_resolver_instead(client, name, type);
	query = create_query(client, name, type, false);
	for (unsigned i = 0; i < count && response == NULL; i++)
		response = query_server(client, &addresses[i], transport, query);
	ldns_pkt_free(query);
	return dns_answer_of(drop_if_error(client, response), DNS_FROM_NAME_SERVER);
}

struct dns_answer dns_query_loopback(struct dns_client *client, const char *name, ldns_rr_type type)
{
	ldns_pkt *query = create_query(client, name, type, false);
	ldns_pkt *response = query_server(client, &loopback_address, DNS_UDP, query);

	ldns_pkt_free(query);
	return dns_answer_of(drop_if_error(client, response), DNS_FROM_NAME_SERVER);
}

/* Receives the messages of a transfer, which begins and ends with the SOA record (RFC 5936 2.2). */
static bool receive_transfer(
        const struct exchange *exchange, const char *zone, dns_record_fn *on_record, void *context)
{
	size_t record_count = 0;
	unsigned soa_count = 0;

	while (soa_count < 2 && record_count < TRANSFER_RECORDS_MAX) {
		ldns_pkt *message = drop_if_error(exchange->client, exchange_receive(exchange));
		size_t count = message != NULL ? ldns_rr_list_rr_count(ldns_pkt_answer(message)) : 0;

		for (size_t i = 0; i < count; i++) {
			const ldns_rr *record = ldns_rr_list_rr(ldns_pkt_answer(message), i);

			soa_count += dns_record_is(record, zone, LDNS_RR_TYPE_SOA);
			on_record(context, record);
		}
		ldns_pkt_free(message);
		if (count == 0)
			return false;
		record_count += count;
	}
	return soa_count >= 2;
}

bool dns_transfer(struct dns_client *client, const struct address *server, const char *zone,
        dns_record_fn *on_record, void *context)
{
	ldns_pkt *query = create_query(client, zone, LDNS_RR_TYPE_AXFR, false);
	struct exchange exchange = {.client = client, .query = query, .transport = DNS_TCP};
	struct address addresses[SERVER_TRIES_MAX];
	unsigned count = may_query(client, server) ? list_addresses(client, server, addresses) : 0;
	bool is_open = false, is_complete = false;

	for (unsigned i = 0; i < count && !is_open; i++)
		is_open = exchange_open(&exchange, &addresses[i]);
	if (is_open) {
		/* A transfer may take longer than one query. Give it half of the remaining time, and leave
		 * the rest for the caller's other queries. */
		exchange.deadline_ms += (client->deadline_ms - exchange.deadline_ms) / 2;
		is_complete = receive_transfer(&exchange, zone, on_record, context);
		close(exchange.socket_fd);
	}
	ldns_pkt_free(query);
	return is_complete;
}
