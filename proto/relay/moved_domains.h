/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Moved domains: local domains whose MX now points to another member. The ingress defers their mail
 * (SPEC 9.2).
 *
 * A relay stops delivering such mail to us once it sees the new MX. But if its meshd is down or its lookups
 * fail, it keeps using the old route, and the mail would end up in abandoned mailboxes.
 *
 * A static route overrides the MX, so relays whose cards list one for the domain are exempt.
 *
 * Only a successful lookup may change the list, so at startup it is restored from the roster file.
 *
 * Task: JOB_RELAY_ROSTER, on every change.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/ingress/relay_roster.h"
#include "proto/relay/mx_monitor.h"

/* Zero-initialize before use. */
struct moved_domains {
	struct moved_domain *list; /* sorted by domain */
	unsigned count;
	uint64_t inputs_generation; /* generation of the lookups, cards and settings behind `list` */
};

void moved_domains_fini(struct moved_domains *moved);

/* Adds a domain read from the roster file at startup. Call it before the first moved_domains_run(). */
void moved_domains_restore(struct moved_domains *moved, const char *domain);

/* Updates the list and schedules a roster write if it changed. */
void moved_domains_run(struct moved_domains *moved, const struct context *ctx, const struct members *members,
        const struct relay_roster *roster, const struct mx_monitor *mx);

/* Copies the list into a JOB_RELAY_ROSTER request. */
void moved_domains_prepare(const struct moved_domains *moved, struct roster_request *request);
