/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads the MX records of a response.
 */
#pragma once

#include "agent/jobs/dns/client.h"

/* One server's answer, by preference and then host, without duplicates. */
struct mx_rrset {
	struct mx_record records[MX_RECORDS_MAX];
	unsigned count;
};

/*
 * Reads the MX records of `domain`, or of the end of its CNAME chain, from an answer section. Returns false
 * if they are too many or malformed: an incomplete RRset could assign the domain to the wrong member (SPEC
 * 8.3).
 */
bool dns_read_mx(const ldns_rr_list *records, const char *domain, struct mx_rrset *rrset);
