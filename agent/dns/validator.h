/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DNSSEC-validated lookups (RFC 4035) using libunbound and the root trust anchor from dns-root-data.
 *
 * The resolver's AD bit is not trusted, because it is unprotected in transit; resolvers serve only as
 * forwarders. If they strip DNSSEC records, as many routers do, the validator iterates from the root. It
 * also does so when a forwarded lookup fails, since dnsmasq answers for a local domain without signatures.
 *
 * Lookups block no longer than the dns_client's deadline. A validator belongs to one thread.
 */
#pragma once

#include "agent/dns/iterator.h"

struct dns_validator {
	struct dns_client *client; /* borrowed */
	struct ub_ctx *unbound;
	bool has_forwarders;
	struct reason reason; /* why the last lookup failed */
};

/*
 * Initializes a validator. Queries within the zone `uncached` (may be NULL) bypass the resolver and go to its
 * authoritative servers.
 */
void dns_validator_init(
        struct dns_validator *validator, struct dns_client *client, struct dns_zone *uncached);

void dns_validator_fini(struct dns_validator *validator);

/* Performs a validated lookup. An answer that is not `is_signed` is provably unsigned; a bogus one fails. */
[[nodiscard]] struct dns_answer dns_validate(
        struct dns_validator *validator, const char *name, ldns_rr_type type);
