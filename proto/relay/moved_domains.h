/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Moved domains: our own domains whose MX names another member. The ingress defers their mail (SPEC 9.2).
 *
 * A relay stops sending such mail once it sees the MX. But one whose meshd is down, or whose lookups fail,
 * goes on with its last route, and the mail would end in mailboxes that nobody reads any more.
 *
 * A static route takes the place of the MX, so a relay that has one to us is exempt. Its card says so.
 *
 * Only a lookup that has succeeded changes the list. So it is restored from the file that the ingress reads.
 *
 * Task: JOB_RELAY_ROSTER, at each change.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/ingress/relay_roster.h"
#include "proto/relay/mx_monitor.h"

/* All zeroes is an empty list. */
struct moved_domains {
	struct moved_domain *list; /* sorted by domain */
	unsigned count;
	uint64_t inputs_generation; /* of the lookups, cards and settings that `list` follows */
};

void moved_domains_fini(struct moved_domains *moved);

/* Adds a domain that the file had at startup. Call it before the first moved_domains_run(). */
void moved_domains_restore(struct moved_domains *moved, const char *domain);

/* Updates the list, and asks for a write if it has changed. */
void moved_domains_run(struct moved_domains *moved, const struct context *ctx, const struct members *members,
        const struct relay_roster *roster, const struct mx_monitor *mx);

/* Adds a copy of the list to a write of the file. */
void moved_domains_prepare(const struct moved_domains *moved, struct roster_request *request);
