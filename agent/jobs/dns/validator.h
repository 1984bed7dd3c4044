/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Validated lookups (RFC 4035), with libunbound, from the root's trust anchor in Debian's dns-root-data.
 *
 * A resolver's AD bit is not believed, since nothing protects it on its way here. The machine's resolvers
 * only supply records. If they withhold some, as many routers do, the validator asks the root's servers.
 *
 * Lookups block, at most until the deadline of the validator's dns_client. A validator belongs to one thread.
 */
#pragma once

#include "agent/jobs/dns/iterator.h"

enum dns_security {
	DNS_INDETERMINATE, /* no answer, or no trust anchor */
	DNS_BOGUS,
	DNS_INSECURE, /* it is proven that no chain of trust leads to the answer */
	DNS_SECURE,
};

struct dns_validator {
	struct dns_client *client; /* borrowed */
	struct ub_ctx *unbound;
	struct reason reason; /* why the last lookup was indeterminate or bogus */
};

/*
 * Prepares a validator. Queries for names in the zone `uncached` (may be NULL) go to that zone's own servers,
 * not to a caching resolver.
 */
void dns_validator_init(
        struct dns_validator *validator, struct dns_client *client, struct dns_zone *uncached);

/* Frees what the validator owns. */
void dns_validator_fini(struct dns_validator *validator);

/*
 * Looks up and validates. For DNS_SECURE and DNS_INSECURE sets `*response`, which may be a denial, and which
 * the caller frees with ldns_pkt_free(); otherwise sets it to NULL.
 */
enum dns_security dns_validate(
        struct dns_validator *validator, const char *name, ldns_rr_type type, ldns_pkt **response);
