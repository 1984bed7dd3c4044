/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Domain auditor: starts jobs that test each own domain's name servers and its MX hosts outside the pool
 * (doc/dev/diagnosis.md), and keeps the results. domain_findings.h draws the conclusions.
 *
 * The MX monitor asks only as many name servers as a relay needs to route mail. A sender may ask any of them,
 * and may deliver to any MX host.
 *
 * Task: JOB_DOMAIN_AUDIT, also at once when the MX monitor sees a change.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/mx_monitor.h"

/* The parts of the MX monitor's result that are compared to detect a change. */
struct mx_summary {
	enum mx_lookup_status last_lookup;
	enum mx_verdict verdict;
	unsigned record_count;
	struct domain_name host;
};

struct audited_domain {
	char domain[DOMAIN_LENGTH_MAX + 1];
	int64_t audited_ms; /* monotonic: when `audit` came; 0: never, or the last job failed */
	struct domain_audit audit;
	struct reason reason; /* why the last job failed; else "" */

	struct mx_summary mx; /* as of the latest domain_auditor_run() */
};

/* All zeroes is an auditor without domains. */
struct domain_auditor {
	struct audited_domain *list; /* sorted by domain */
	unsigned count;
	unsigned settings_generation; /* of the settings from which `list` was built */
};

/* Frees all results. */
void domain_auditor_fini(struct domain_auditor *auditor);

/* Returns the entry of an own domain, or NULL. The pointer is valid until the next non-const call. */
const struct audited_domain *domain_auditor_get(const struct domain_auditor *auditor, const char *domain);

/* Tests whether a static MX of `domain` (NULL: of any own domain) has `address`. */
bool domain_auditor_lists(
        const struct domain_auditor *auditor, const char *domain, const struct address *address);

/* Follows changes of the settings and of `mx_monitor`. */
void domain_auditor_run(
        struct domain_auditor *auditor, const struct context *ctx, const struct mx_monitor *mx_monitor);

/* Stores the audit of `domain`. Returns false if no name server has answered, or a static MX has no address.
 */
bool domain_auditor_on_result(struct domain_auditor *auditor, const struct context *ctx, const char *domain,
        const struct job_result *result);
