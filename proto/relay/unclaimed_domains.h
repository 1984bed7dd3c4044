/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Detects domains whose MX points to us or to a friend, but whose mail our relay defers because they have no
 * route. Usually the owner added the domain to the mail server and forgot to claim it. relay_reporter.c tells
 * the friend. A home also remembers the domains that its operator removed, since those were not forgotten.
 *
 * Anyone can make the relay defer any domain, so that state is fixed in size. Each lookup covers a random
 * sample of the domains reported since the last one, and a full list evicts a random entry. Real senders
 * retry, so a flood can delay detection but cannot prevent it.
 *
 * Task: JOB_MX_HERE. Effects: EFFECT_PERSIST.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/relay/route_table.h"
#include "proto/task.h"

#define PERSIST_REMOVED_DOMAIN "removed-domain "

enum {
	UNCLAIMED_SAMPLE_MAX = 16,
	UNCLAIMED_FOUND_MAX = 16,
	UNCLAIMED_MEMORY_MS = 6 * 3600 * 1000, /* longer than senders wait between retries */
};

/* Zero-initialize before use. */
struct unclaimed_domains {
	struct domain_name sample[UNCLAIMED_SAMPLE_MAX]; /* domains to look up next */
	unsigned sample_count;
	uint32_t report_count; /* number of reports that `sample` was drawn from */

	struct unclaimed_domain {
		struct domain_name name;
		bool has_owner; /* false if the MX host is no member's, but resolves to our address */
		uint8_t owner[KEY16_SIZE]; /* whose MX host it uses: this member or a friend */
		int64_t deferred_ms;       /* when its mail was last deferred (monotonic) */
	} found[UNCLAIMED_FOUND_MAX];
	unsigned found_count;
	uint64_t generation; /* changes whenever `found` may have */

	struct domain_name *removed; /* former local domains, sorted */
	unsigned removed_count;
	unsigned settings_generation; /* settings that `removed` was updated for */
};

/* Frees the contents of `unclaimed`. */
void unclaimed_domains_fini(struct unclaimed_domains *unclaimed);

/* Restores a record of the kind PERSIST_REMOVED_DOMAIN. Ignores invalid records. */
void unclaimed_domains_restore(struct unclaimed_domains *unclaimed, struct bytes value);

/* Returns true if our operator could claim `domain`, and has not removed it before. */
bool unclaimed_domains_may_be_forgotten(
        const struct unclaimed_domains *unclaimed, const struct settings *settings, const char *domain);

/* Returns true if the MX host for `entry` belongs to the member with this key. */
bool unclaimed_domain_points_to(const struct unclaimed_domain *entry, const uint8_t key[KEY16_SIZE]);

/* Records that the relay deferred a recipient in `domain`, which must pass domain_check(). */
void unclaimed_domains_report(struct unclaimed_domains *unclaimed, struct context *ctx, const char *domain);

/*
 * Drops domains that are now claimed or no longer get mail and schedules a lookup of the sample. Call this
 * before announce_run(), because it detects removed domains by comparing the settings with our last card.
 */
void unclaimed_domains_run(
        struct unclaimed_domains *unclaimed, struct context *ctx, const struct members *members);

/* Returns the monotonic time (ms) at which unclaimed_domains_run() next has work, or NEVER_MS. */
int64_t unclaimed_domains_deadline(const struct unclaimed_domains *unclaimed);

/* Builds a lookup request for the sampled domains and clears the sample. */
bool unclaimed_domains_prepare(struct unclaimed_domains *unclaimed, struct job_request *request);

/* Stores the result of a JOB_MX_HERE, which is borrowed. A failed lookup changes nothing. */
void unclaimed_domains_on_result(struct unclaimed_domains *unclaimed, struct context *ctx,
        const struct members *members, const struct routes *routes, const struct job_result *result);
