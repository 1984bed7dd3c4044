/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The TLS part of JOB_DOMAIN_AUDIT: fetches the MTA-STS policy, and checks each host's certificate against
 * that policy and its TLSA records. Does nothing for an unsigned domain with STS_SCOPE_NONE.
 */
#pragma once

#include "agent/dns/client.h"

/* Sets `found->tls` within 35 s. Of the rest of `found`, reads `security`, `servers` and the hosts' names. */
void tls_audit_run(struct dns_client client, const char *helo_name, const struct job_request *request,
        struct domain_audit *found);
