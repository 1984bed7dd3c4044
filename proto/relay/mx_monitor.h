/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * MX monitor: polls the MX records for a set of domains and caches which member each one points to.
 *
 * An MX host whose first label is a member's KEY16 is the only proof that a domain belongs to that member
 * (SPEC 8.2). routes.c uses this cache to decide whose mail to accept, and path_check.c to check our own MX.
 *
 * Polling (SPEC 8.4):
 *   new domain, or mx_monitor_refresh()   now, then every 2 min for 1 h
 *   the verdict or the owner changed      every 2 min for 1 h
 *   after that                            hourly; local domains every 2 min,
 *                                         or 10 min in steady state (util/steady_state.h)
 *   lookup failed                         back off from 1 min to 1 h;
 *                                         local domains every minute
 *
 * Lookups are charged to the member that claims the domain (task.h), so a friend with thousands of
 * unresponsive domains cannot delay anyone else.
 *
 * Invariant (SPEC 8.4): a failed lookup never changes a verdict. A DNS outage must not make a relay reject
 * mail.
 *
 * Task: JOB_MX_LOOKUP.
 * Log events: EVENT_MX_CHANGED, EVENT_MX_LOOKUP_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/task.h"

enum { MX_PREFERRED_MAX = 3 };

enum mx_verdict {
	MX_VERDICT_UNKNOWN,   /* no lookup has succeeded since startup */
	MX_VERDICT_MEMBER,    /* at least one MX record points to a member */
	MX_VERDICT_ELSEWHERE, /* there are MX records, but none points to a member */
	MX_VERDICT_ABSENT,    /* no MX record; senders use the A record (RFC 5321 5.1) */
};

struct mx_status {
	char *domain;

	/* From the latest successful lookup */
	uint64_t generation; /* the monitor's generation when the verdict or the owner last changed */
	enum mx_verdict verdict;
	uint8_t owner[KEY16_SIZE]; /* if MX_VERDICT_MEMBER: the key that wins by SPEC 8.3 */
	char *host;                /* the owner's MX host, else the least preferred one, else "" */
	uint16_t preference;       /* MX preference of `host` */
	bool is_static;            /* there is an owner, but none of its MX hosts is in a pool */
	bool names_a_key;          /* the first label of some MX host looks like a KEY16, known or not */
	unsigned record_count;
	char *preferred[MX_PREFERRED_MAX]; /* the most preferred MX hosts, if they come before the owner's */
	unsigned preferred_count;
	enum sts_record sts; /* whether a local domain has an MTA-STS record; kept if the lookup fails */
	/* Local domains only: MX records that point to an individual relay in a pool, or to a member. */
	struct mx_record *member_records;
	unsigned member_record_count;

	/* Status of the latest lookup. MX_LOOKUP_OK if the whole job failed, which is a local problem. */
	enum mx_lookup_status last_lookup;
	const struct reason *reason; /* why the lookup failed, or empty; see reason_store() */

	int64_t fast_until_ms; /* poll every 2 min until then */
};

/* Zero-initialize before use. */
struct mx_monitor {
	struct mx_status *list; /* sorted by domain */
	unsigned count;
	uint64_t generation; /* changes when any domain's verdict or owner does */
};

/* A domain to be monitored. The pointers are borrowed for the call. */
struct mx_target {
	struct bytes domain;     /* passes domain_check() */
	const uint8_t *claimant; /* KEY16_SIZE bytes: the member on whose behalf it is monitored */
	size_t priority;         /* among the claimants of one domain, the lowest value wins */
};

/* Frees all statuses. */
void mx_monitor_fini(struct mx_monitor *monitor);

/* Returns the cached status, or NULL if `domain` is not monitored. Valid until the next non-const call. */
const struct mx_status *mx_monitor_get(const struct mx_monitor *monitor, const char *domain);

/* Like mx_monitor_get(), for a series of domains in ascending order; see sorted_find_next(). */
const struct mx_status *mx_monitor_get_next(
        const struct mx_monitor *monitor, const char *domain, unsigned *position);

/* Returns the record in `answer` that determines the owner (SPEC 8.3) and sets `owner`, or returns NULL. */
const struct mx_record *mx_find_owner(const struct context *ctx, const struct members *members,
        const struct mx_answer *answer, uint8_t owner[KEY16_SIZE]);

/* Returns true if the MX makes the member with `key` the owner of the domain. */
static inline bool mx_points_to_member(const struct mx_status *status, const uint8_t key[KEY16_SIZE])
{
	return status->verdict == MX_VERDICT_MEMBER && memcmp(key, status->owner, KEY16_SIZE) == 0;
}

/*
 * Replaces the set of monitored domains. Domains that stay keep their status
 * and schedule; new ones start as MX_VERDICT_UNKNOWN and are due immediately.
 *
 * `targets` may be in any order and may repeat domains. It is sorted in place.
 */
void mx_monitor_set_domains(
        struct mx_monitor *monitor, const struct context *ctx, struct mx_target *targets, unsigned count);

/* Adds one domain that is not monitored yet. Much cheaper than replacing a large set. */
void mx_monitor_add_domain(
        struct mx_monitor *monitor, const struct context *ctx, const struct mx_target *target);

/*
 * Schedules a lookup of `domains` (in the form of card.domains) now; ignores
 * those that are not monitored. If a lookup is in flight another one follows,
 * because the first may predate the change. Not rate-limited: callers that act
 * for a peer must limit it.
 */
void mx_monitor_refresh(struct mx_monitor *monitor, const struct context *ctx, struct bytes domains);

/* Stores the lookup result for `domain`. Returns false if the lookup failed. */
bool mx_monitor_on_result(struct mx_monitor *monitor, struct context *ctx, const struct members *members,
        struct bytes domain, const struct job_result *result);
