/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads the MX records of a response.
 */
#pragma once

#include "agent/jobs/dns/client.h"

/* One server's MX records, deduplicated and sorted by preference, then host. */
struct mx_rrset {
	struct mx_record records[MX_RECORDS_MAX];
	unsigned count;
};

/*
 * Reads the MX records for `domain` from an answer section, following CNAMEs. Returns false if any is
 * malformed or there are too many: a partial RRset could assign the domain to the wrong member (SPEC 8.3).
 */
bool dns_read_mx(const ldns_rr_list *records, const char *domain, struct mx_rrset *rrset);
