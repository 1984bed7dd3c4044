/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Detects domains whose MX points here but whose mail our relay defers because they have no route. Usually
 * the operator added the domain to the mail server and forgot to claim it.
 *
 * Anyone can make the relay defer any domain, so all state is fixed in size. Each lookup covers a random
 * sample of the domains reported since the last one, and a full list evicts a random entry. Real senders
 * retry, so a flood can delay detection but cannot prevent it.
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

/* Zero-initialize before use. */
struct unclaimed_domains {
	struct domain_name sample[UNCLAIMED_SAMPLE_MAX]; /* domains to look up next */
	unsigned sample_count;
	uint32_t report_count; /* number of reports that `sample` was drawn from */

	struct unclaimed_domain {
		struct domain_name name;
		int64_t deferred_ms; /* when its mail was last deferred (monotonic) */
	} found[UNCLAIMED_FOUND_MAX];
	unsigned found_count;
};

/* Records that the relay deferred a recipient in `domain`, which must pass domain_check(). */
void unclaimed_domains_report(struct unclaimed_domains *unclaimed, struct context *ctx, const char *domain);

/* Drops domains that are now claimed or no longer get mail and schedules a lookup of the sample. */
void unclaimed_domains_run(struct unclaimed_domains *unclaimed, struct context *ctx);

/* Returns the monotonic time (ms) at which unclaimed_domains_run() next has work, or NEVER_MS. */
int64_t unclaimed_domains_deadline(const struct unclaimed_domains *unclaimed);

/* Builds a lookup request for the sampled domains and clears the sample. */
bool unclaimed_domains_prepare(struct unclaimed_domains *unclaimed, struct job_request *request);

/* Stores the result of a JOB_MX_HERE, which is borrowed. A failed lookup changes nothing. */
void unclaimed_domains_on_result(struct unclaimed_domains *unclaimed, struct context *ctx,
        const struct members *members, const struct job_result *result);
