/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks the signatures that one name server gives for one RRset, to tell which server is wrong and how. It
 * follows no chain of trust: dns/validator.h does. Ask with `wants_dnssec` set in the client.
 */
#pragma once

#include "agent/jobs/dns/client.h"

struct rrsig_check {
	enum signature_status status; /* of the best signature; never SIGNATURE_NO_ANSWER */
	const ldns_rr *key;           /* the element of `keys` that made it; NULL if missing or invalid */
	int64_t expires_s;            /* if `key` is set; wall clock */
};

/*
 * Checks the first RRset of `type` in `section`, a section of a response, against the DNSKEY records among
 * `keys`, at the present time. `owner` NULL matches any. An absent RRset counts as SIGNATURE_MISSING.
 */
struct rrsig_check dns_check_rrset(
        const ldns_rr_list *section, const char *owner, ldns_rr_type type, const ldns_rr_list *keys);
