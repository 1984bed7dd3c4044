/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Looks up a name for a job. The caller says whose view it needs, and this module decides whom to believe.
 *
 * The local resolver may not see what the Internet does. dnsmasq denies the names in a local domain or on a
 * blocklist without setting AA, so an empty answer is as suspect as local data or a private address.
 * After a resolver has timed out, DNS_PUBLIC asks the name servers first.
 *
 * Follows CNAME records. Blocking.
 */
#pragma once

#include "agent/dns/iterator.h"
#include "proto/outbound/sts.h"

enum dns_view {
	DNS_LOCAL,    /* as programs on this machine see it: the resolver, if one works */
	DNS_PUBLIC,   /* as senders see it: the resolver, and the name servers if its answer is suspect */
	DNS_FRESH,    /* likewise, but the name servers first */
	DNS_UNCACHED, /* only the name servers */
};

enum { DNS_ADDRESSES_MAX = 64 };

struct dns_addresses {
	struct address list[DNS_ADDRESSES_MAX]; /* IPv4 first */
	unsigned count;
	bool is_partial; /* a query has failed */
};

/* Deduplicated, and sorted by preference, then host. */
struct mx_rrset {
	struct mx_record records[MX_RECORDS_MAX];
	unsigned count;
};

[[nodiscard]] struct dns_answer dns_lookup(
        struct dns_client *client, enum dns_view view, const char *name, ldns_rr_type type);

/* Returns true if the answer from dns_lookup() has no record of `type`, and no failure puts that in doubt. */
bool dns_is_denied(const struct dns_answer *answer, ldns_rr_type type);

struct dns_addresses dns_addresses_of(const ldns_rr_list *records);
struct dns_addresses dns_lookup_addresses(struct dns_client *client, enum dns_view view, const char *name);
bool dns_has_private_address(const struct settings *settings, const struct dns_answer *answer);

/* Sets `out` to the name that `host` is an alias for, or else to `host`. Returns false if the lookup fails.
 */
bool dns_lookup_canonical_name(
        struct dns_client *client, enum dns_view view, const char *host, char out[DNS_NAME_SIZE]);

/*
 * Reads the MX records for `domain`. Returns false if the query failed, a record is malformed or there are
 * too many: a partial RRset could assign the domain to the wrong member (SPEC 8.3).
 */
bool dns_read_mx(const struct dns_answer *answer, const char *domain, struct mx_rrset *rrset);

/* Like dns_read_mx(), but a domain without MX records is its own MX host (RFC 5321 5.1). */
bool dns_read_mx_hosts(const struct dns_answer *answer, const char *domain, struct mx_rrset *rrset);

/* Looks for an MTA-STS record (RFC 8461 3.1). Sets `id` to "" unless there is exactly one, with an ID. */
enum sts_record dns_lookup_sts(
        struct dns_client *client, enum dns_view view, const char *domain, char id[STS_ID_MAX + 1]);
