/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Domain auditor: starts jobs that test each own domain's name servers and its MX hosts outside the pool
 * (doc/diagnosis.md), and keeps the results. domain_findings.h draws the conclusions.
 *
 * The MX monitor asks only as many name servers as a relay needs to route mail. A sender may ask any of them,
 * and may deliver to any MX host.
 *
 * A domain is audited every 5 minutes, less often if there are hundreds; every minute while that fails; and
 * at once when the MX monitor sees a change.
 *
 * Effects: JOB_DOMAIN_AUDIT (4 in flight).
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/mx_monitor.h"

enum { AUDIT_JOBS_MAX = 4 };

/* The parts of the MX monitor's result that are compared to detect a change. */
struct mx_summary {
	enum mx_lookup_status last_lookup;
	enum mx_verdict verdict;
	unsigned record_count;
};

struct audited_domain {
	char domain[DOMAIN_LENGTH_MAX + 1];
	int64_t audited_ms; /* monotonic: when `audit` came; 0: never, or the last job failed */
	struct domain_audit audit;
	char reason[REASON_SIZE]; /* why the last job failed; else "" */

	struct mx_summary mx; /* as of the latest domain_auditor_run() */
	uint64_t job_id;      /* the audit in flight; 0: none */
	int64_t due_ms;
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

/* Schedules an audit of each domain now, or after the one in flight. */
void domain_auditor_refresh(struct domain_auditor *auditor);

/* Returns true while an audit is in flight. Run the auditor first: it starts those that are due. */
bool domain_auditor_is_busy(const struct domain_auditor *auditor);

/* Applies changes of the settings and of `mx_monitor`, and starts the audits that are due. */
void domain_auditor_run(
        struct domain_auditor *auditor, struct context *ctx, const struct mx_monitor *mx_monitor);

/* Returns the monotonic time (ms) of the next audit, or NEVER_MS. */
int64_t domain_auditor_deadline(const struct domain_auditor *auditor);

/* Stores the result of a JOB_DOMAIN_AUDIT, which is borrowed. */
void domain_auditor_on_result(
        struct domain_auditor *auditor, const struct context *ctx, const struct job_result *result);
