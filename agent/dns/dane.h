/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads TLSA records (RFC 7672).
 */
#pragma once

#include "agent/dns/lookup.h"
#include "proto/jobs/domain_audit.h"

/* Returns the TLSA records in `answer`, without a status. */
struct tlsa_set dns_read_tlsa(const struct dns_answer *answer);

/*
 * Looks up and validates the TLSA records of `host`, asking the servers of its `zone` directly. Blocks. Sets
 * client->error if the result is TLSA_UNVALIDATED. Unless `kept` is NULL, it receives the answer.
 */
struct tlsa_set dns_validate_tlsa(
        struct dns_client *client, struct dns_zone *zone, const char *host, struct dns_answer *kept);

/*
 * Sets `out` to the host at which dns_validate_tlsa() found `tlsa`: the MX host, or the target of its CNAME.
 * Senders expect that name in the certificate. Returns false if `tlsa` is not the answer to a TLSA query.
 */
bool dns_tlsa_base_domain(const struct dns_answer *tlsa, char out[DNS_NAME_SIZE]);

/* Finds the MX hosts of `domain` that have TLSA records, within 9 s. */
void dns_look_up_dane(struct dns_client client, const char *domain, struct dane_answer *answer);
