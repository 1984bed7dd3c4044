/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fetches and parses an MTA-STS policy, for the audit of a local domain and for an exit's lookups. Blocking.
 */
#pragma once

#include "proto/jobs/tls_audit.h"

/*
 * Adds the mode and the hosts of an MTA-STS policy (RFC 8461 3.2) to `tls`. The policy is unreadable if `tls`
 * would have more than `hosts_max` hosts. Overwrites `text`. Returns false if an "mx" or "max_age" value is
 * unclear, in which case `tls` has what could be read.
 *
 * An exit accepts any deviation that has only one meaning. An audit doesn't, since other senders may not.
 */
bool sts_policy_read(struct tls_audit *tls, char *text, unsigned hosts_max, bool is_at_exit);

struct policy_fetch {
	const char *curl;              /* the program */
	const struct address *address; /* of the policy host, or nullptr to let curl look it up */
	unsigned timeout_ms;
	unsigned hosts_max; /* for sts_policy_read() */
	bool is_at_exit;    /* likewise; a policy with a malformed value is then unreadable */
};

/*
 * Fetches the domain's policy and reads it into `tls`, or else sets `tls->sts_reason`. Accepts only status
 * 200 and at most 64 KiB, and follows no redirects (RFC 8461 3.3). Returns false if the failure is local:
 * curl could not be started, or something killed it.
 */
bool sts_policy_fetch(struct tls_audit *tls, const char *domain, const struct policy_fetch *fetch);
