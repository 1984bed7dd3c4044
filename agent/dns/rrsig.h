/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks one name server's signatures on one RRset, to diagnose which server is broken and how. Does not
 * follow the chain of trust (see dns/validator.h). The query must have been made with `wants_dnssec` set.
 */
#pragma once

#include "agent/dns/client.h"

struct rrsig_check {
	enum signature_status status; /* best result among the RRSIGs; never SIGNATURE_NO_ANSWER */
	const ldns_rr *key;           /* signing key; NULL if the signature is missing or invalid */
	/* Signature expiry as Unix time; valid only if `key` is set. */
	int64_t expires_s;
};

/*
 * Verifies the first RRset of `type` in `section` against the DNSKEY records in `keys`, as of now. A NULL
 * `owner` matches any name. A missing RRset yields SIGNATURE_MISSING.
 */
struct rrsig_check dns_check_rrset(
        const ldns_rr_list *section, const char *owner, ldns_rr_type type, const ldns_rr_list *keys);
