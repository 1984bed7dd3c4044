/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Looks up and reads MX records.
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

/* Fills in `answer`, which already has its domain. */
typedef void mx_lookup_fn(struct dns_client client, struct mx_answer *answer);

/* Fills in `result->mx`, with a thread and a copy of the client for each domain. */
void dns_look_up_domains(const struct config *config, const struct domain_list *domains, int64_t timeout_ms,
        mx_lookup_fn *look_up_domain, struct job_result *result);
