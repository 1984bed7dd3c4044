/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks the signatures that one name server gives for one RRset, to tell which server is wrong and how. It
 * follows no chain of trust; for that, see dns/validator.h. The response must come from a dns_client with
 * `wants_dnssec` set.
 */
#pragma once

#include "agent/jobs/dns/client.h"

struct rrsig_check {
	enum signature_status status; /* of the best signature; never SIGNATURE_NO_ANSWER */
	const ldns_rr *key;           /* the key that made that signature; NULL if it is missing or invalid */
	/* When that signature expires, since 1970; valid only if `key` is set. */
	int64_t expires_s;
};

/*
 * Checks the first RRset of `type` in `section`, a section of a response, against the DNSKEY records among
 * `keys`, at the present time. `owner` NULL matches any. An absent RRset counts as SIGNATURE_MISSING.
 */
struct rrsig_check dns_check_rrset(
        const ldns_rr_list *section, const char *owner, ldns_rr_type type, const ldns_rr_list *keys);
