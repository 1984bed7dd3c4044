/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Unclaimed domains: those whose mail our relay defers for lack of a route, although their MX leads here.
 * Most often the operator has added one to his own server, and has forgotten to claim it.
 *
 * Anybody can make the relay defer any domain, so nothing here grows with the reports. Of those that come
 * between two lookups, a random sample is looked up; and a full list drops a random entry. So a flood can
 * delay the finding of a real domain, whose senders retry, but cannot prevent it.
 *
 * Task: JOB_MX_HERE.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/task.h"

enum {
	UNCLAIMED_SAMPLE_MAX = 16,
	UNCLAIMED_FOUND_MAX = 4,
	UNCLAIMED_MEMORY_MS = 6 * 3600 * 1000, /* longer than senders wait between retries */
};

/* All zeroes is an empty list. */
struct unclaimed_domains {
	struct domain_name sample[UNCLAIMED_SAMPLE_MAX]; /* for the next lookup */
	unsigned sample_count;
	uint32_t report_count; /* from which `sample` was drawn */

	struct unclaimed_domain {
		struct domain_name name;
		int64_t deferred_ms; /* monotonic: its latest report */
	} found[UNCLAIMED_FOUND_MAX];
	unsigned found_count;
};

/* Notes that the relay has deferred a recipient at `domain`, which passes domain_check(). */
void unclaimed_domains_report(struct unclaimed_domains *unclaimed, struct context *ctx, const char *domain);

/* Forgets the domains that are claimed by now, or get no more mail. Asks for a lookup of the sample. */
void unclaimed_domains_run(struct unclaimed_domains *unclaimed, struct context *ctx);

/* Returns the monotonic time (ms) at which unclaimed_domains_run() next has work, or NEVER_MS. */
int64_t unclaimed_domains_deadline(const struct unclaimed_domains *unclaimed);

/* Moves the sample into a lookup. */
bool unclaimed_domains_prepare(struct unclaimed_domains *unclaimed, struct job_request *request);

/* Stores the result of a JOB_MX_HERE, which is borrowed. A failed lookup changes nothing. */
void unclaimed_domains_on_result(struct unclaimed_domains *unclaimed, struct context *ctx,
        const struct members *members, const struct job_result *result);
