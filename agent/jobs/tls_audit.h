/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The TLS part of JOB_DOMAIN_AUDIT: fetches the MTA-STS policy, and checks each host's certificate against
 * that policy and its TLSA records. Does nothing for an unsigned domain with STS_SCOPE_NONE.
 */
#pragma once

#include "agent/jobs/dns/client.h"

/* Sets `found->tls` within 35 s. Of the rest of `found`, reads `security`, `servers` and the hosts' names. */
void tls_audit_run(struct dns_client client, const char *helo_name, const struct job_request *request,
        struct domain_audit *found);

/*
 * Adds the mode and the hosts of an MTA-STS policy (RFC 8461 3.2) to `tls`. The policy is unreadable if `tls`
 * would have more than `hosts_max` hosts. Overwrites `text`.
 */
void tls_audit_read_policy(struct tls_audit *tls, char *text, unsigned hosts_max);

struct policy_fetch {
	const char *curl;      /* the program */
	const char *addresses; /* for curl's --resolve, or NULL to let it look up the policy host */
	unsigned timeout_ms;
	unsigned hosts_max; /* for tls_audit_read_policy() */
};

/*
 * Fetches the domain's policy and reads it into `tls`, or else sets `tls->sts_reason`. Accepts only status
 * 200 and at most 64 KiB, and follows no redirects (RFC 8461 3.3).
 */
void tls_audit_fetch_policy(struct tls_audit *tls, const char *domain, const struct policy_fetch *fetch);
