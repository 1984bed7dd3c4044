/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DNS client for worker processes: one query to one server or to this machine's
 * resolvers, and typed access to the records of the response.
 *
 * ldns only builds and parses messages. Its own network code is not used, because
 * it restarts its timeout with each byte. Blocking. A struct dns_client belongs to
 * one thread; copies are independent.
 *
 * Names are strings in lower case without a final dot, as ldns escapes them. The
 * root is ".".
 */
#pragma once

#include <stdbool.h> /* before ldns, which otherwise defines bool itself */

#include <ldns/ldns.h>

#include "proto/jobs.h"
#include "proto/util/reason.h"
#include "store/config/config_parse.h"

enum {
	DNS_PORT = 53,
	DNS_RESOLVERS_MAX = 3, /* MAXNS in resolv.conf(5) */
	DNS_NAME_SIZE = DOMAIN_LENGTH_MAX + 1,
};

enum dns_transport {
	DNS_UDP, /* retried over TCP if the response is truncated */
	DNS_TCP, /* an off-path attacker cannot forge the response */
	DNS_TRANSPORTS
};

/* Whether queries to port 53 leave this network. dns/iterator.c finds out by asking the root servers. */
enum dns_port {
	DNS_PORT_UNTESTED,
	DNS_PORT_OPEN,
	DNS_PORT_BLOCKED, /* or redirected to a resolver */
};

struct dns_resolver {
	struct address address;
	unsigned interface; /* interface index for a link-local address; else 0 */
};

struct dns_client {
	const struct settings *settings; /* borrowed */
	struct dns_resolver resolvers[DNS_RESOLVERS_MAX];
	unsigned resolver_count;
	int64_t deadline_ms;   /* shared by all queries; blocking_now_ms() clock */
	int64_t reserve_ms;    /* the last part of that time, which dns_lookup() keeps for the resolver */
	unsigned queries_left; /* so that a chain of referrals cannot make us flood a third party */
	struct reason error;   /* why the last query failed: a failure, or an rcode */
	ldns_pkt_rcode rcode;  /* of the last response that was dropped as an error */
	enum dns_port ports[DNS_TRANSPORTS];
	/* Set the DO bit for signatures, and CD so that a resolver also returns bogus data. */
	bool wants_dnssec;
	bool wants_validation; /* set only the DO bit, so that a resolver reports signed data with AD */
};

enum dns_source {
	DNS_NO_ANSWER,
	DNS_UNCONFIRMED, /* from the resolver, but it may be local data (lookup.h) */
	DNS_FROM_RESOLVER,
	DNS_FROM_NAME_SERVER,
};

/* A NOERROR or NXDOMAIN response, and where it came from. All zero if the query failed. */
struct dns_answer {
	ldns_pkt *packet;                        /* owned; only agent/dns/ reads it */
	const ldns_rr_list *records, *authority; /* its sections */
	enum dns_source source;
	bool is_authoritative; /* it has the AA flag, or the resolver stood in for a name server */
	bool is_missing;       /* NXDOMAIN */
	bool is_signed;        /* according to the validator or, with `wants_validation`, the resolver */
	struct reason error; /* set by dns_lookup() if anyone it asked has failed, even if another answered */
};

/* Declares an answer that is freed at the end of its scope. To return it, use dns_answer_take(). */
#define DNS_ANSWER [[gnu::cleanup(dns_answer_fini)]] struct dns_answer

/* Takes ownership of `packet`, which may be NULL. */
struct dns_answer dns_answer_of(ldns_pkt *packet, enum dns_source source);
struct dns_answer dns_answer_take(struct dns_answer *answer);
void dns_answer_fini(struct dns_answer *answer);

/* Returns true if the answer section has no record of any type, not even a CNAME. */
bool dns_answer_is_empty(const struct dns_answer *answer);

/* Follows the CNAME records in `answer` from `name`, and sets `out` to the last name of the chain. */
void dns_canonical_name(const struct dns_answer *answer, const char *name, char out[DNS_NAME_SIZE]);

/* Initializes a client with the resolvers from meshd.conf, or else /etc/resolv.conf. Borrows `config`. */
void dns_client_init(struct dns_client *client, const struct config *config, int64_t timeout_ms);

/*
 * Tests the resolvers in order, dropping each until one works. Returns false if none does. A resolver that
 * returns only errors, such as a local stub with a dead upstream, counts as broken.
 */
bool dns_test_resolvers(struct dns_client *client);

/*
 * Calls dns_client_init() and dns_test_resolvers(). If no resolver works, fails `result` and returns false,
 * so that a local problem is not blamed on a domain.
 */
bool dns_client_start(struct dns_client *client, const struct config *config, int64_t timeout_ms,
        struct job_result *result);

/*
 * Queries the local resolvers, which may answer from cache. Jobs use dns_lookup() instead. Once a resolver
 * has proved silent, no client in this process waits for it again.
 */
[[nodiscard]] struct dns_answer dns_query_resolver(
        struct dns_client *client, const char *name, ldns_rr_type type);

/* Returns false if each of the client's resolvers has let a query time out. */
bool dns_has_prompt_resolver(const struct dns_client *client);

/*
 * Returns true if `server` is an IPv4 address to which this machine has no route. Always false on a relay or
 * a publisher, which must not fall back to a resolver's cache.
 */
bool dns_has_no_ipv4_route(const struct dns_client *client, const struct address *server);

/* Returns true if all queries go to the resolver because TCP port 53 is blocked. Likewise only on a home. */
bool dns_needs_resolver(const struct dns_client *client);

/*
 * Queries one server without recursion. Refuses nonpublic addresses so
 * that a hostile NS record cannot direct us to loopback, the LAN or the VPN. Falls back to the resolver if
 * dns_has_no_ipv4_route() or dns_needs_resolver().
 */
[[nodiscard]] struct dns_answer dns_query_server(struct dns_client *client, const struct address *server,
        enum dns_transport transport, const char *name, ldns_rr_type type);

/* Queries the name server on 127.0.0.1 over UDP. */
[[nodiscard]] struct dns_answer dns_query_loopback(
        struct dns_client *client, const char *name, ldns_rr_type type);

/* Receives one record of a zone transfer, borrowed for the call. */
typedef void dns_record_fn(void *context, const ldns_rr *record);

/*
 * Transfers `zone` (AXFR) from `server`, whose address must be public, and calls `on_record` for each record.
 * Returns true if the transfer was complete.
 */
bool dns_transfer(struct dns_client *client, const struct address *server, const char *zone,
        dns_record_fn *on_record, void *context);

/* Returns true if `record` has this owner and type. NULL matches any owner. */
bool dns_record_is(const ldns_rr *record, const char *owner, ldns_rr_type type);

/* Returns the first record that matches dns_record_is(), or NULL. */
const ldns_rr *dns_find_record(const ldns_rr_list *records, const char *owner, ldns_rr_type type);

/* Runs the next statement for each `record` that matches dns_record_is(). `break` does not end it. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `record` is a variable name */
#define DNS_FOR_EACH(record, records, owner, type)                                                           \
	for (size_t record##_index = 0; record##_index < ldns_rr_list_rr_count(records); record##_index++)   \
		for (const ldns_rr *record = ldns_rr_list_rr(records, record##_index);                       \
		        record != NULL && dns_record_is(record, owner, type); record = NULL)
/* NOLINTEND(bugprone-macro-parentheses) */

/* Appends the addresses in matching records to `list`, until `*count` is `max`. */
void dns_read_addresses(const ldns_rr_list *records, const char *owner, ldns_rr_type type,
        struct address *list, unsigned *count, unsigned max);

/* Converts an ldns name to a string. Returns false if `rdf` is NULL, not a name, or too long when escaped. */
bool dns_name_text(const ldns_rdf *rdf, char out[DNS_NAME_SIZE]);

/*
 * Returns true if `name` is usable as an MX host. Unlike domain_check(), this allows "_", as senders do:
 * Cloudflare rewrites a proxied MX host to _dc-mx.HASH.DOMAIN.
 */
bool dns_name_is_host(const char *name);

/*
 * Joins the character-strings of a TXT record, as SPF reads them (RFC 7208 3.3). Bytes that are not printable
 * ASCII become "?", except for tabs if `keeps_tabs`. The caller frees the result.
 */
char *dns_record_text(const ldns_rr *record, bool keeps_tabs);

/* Reads the serial from the authoritative answer to an SOA query for `zone`. */
bool dns_soa_serial(const struct dns_answer *answer, const char *zone, uint32_t *serial);

/* Returns true if `address` is on this machine, or is its public address. */
bool dns_address_is_ours(const struct settings *settings, const struct address *address);

/* Returns true if `name` is `zone`, or is below it. */
bool dns_name_is_within(const char *name, const char *zone);
