/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue monitor: lists, once a minute, how much mail the relay's MTA has queued for each routed domain. A
 * second instance watches the queue of our home's server; it logs nothing, because the health checks do.
 * name_routes.c has a third instance, for friends' names in the pool.
 *
 * routes.c counts the queued mail against the quotas (SPEC 8.12), and checks for queued mail before a route
 * is deleted or changes its owner (SPEC 8.7, 8.8).
 *
 * Invariant: a listing that fails, or is not wholly understood, never counts
 * as an empty queue. Mail for a deleted route would bounce.
 *
 * Effects: JOB_QUEUE or JOB_HOME_QUEUE (one in flight).
 * Log events: EVENT_QUEUE_LISTING_FAILED, EVENT_QUEUE_LISTING_OK.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/context.h"

/* All zeroes is a monitor without domains. All times are monotonic. */
struct queue_monitor {
	struct queue_stats *list; /* sorted by domain; only domains with queued mail */
	unsigned count;
	uint64_t lifetime_s;      /* for how long the MTA keeps mail; 0: unknown */
	bool lacks_space;         /* the file system of the queue is nearly full */
	bool is_failing;          /* the latest listing failed or was incomplete: `list` may miss mail */
	bool is_blind;            /* the latest listing failed altogether, so no quota can be enforced */
	char reason[REASON_SIZE]; /* why the listing failed; else "" */
	int64_t listed_ms;        /* start of the latest complete listing; 0: none yet */
	int64_t attempted_ms;     /* start of the latest listing that has ended, successful or not */
	uint64_t generation;      /* changes with each listing that ends */

	bool has_own_domains; /* this instance watches our home's server */
	char **domains;       /* to be listed */
	unsigned domain_count;
	uint64_t job_id; /* the listing in flight; 0: none */
	int64_t started_ms, next_listing_ms, backoff_ms;
};

/* Frees all lists and leaves the monitor without domains. */
void queue_monitor_fini(struct queue_monitor *queue);

/* Replaces the domains to be listed with copies of `domains`, which are sorted. */
void queue_monitor_set_domains(struct queue_monitor *queue, const char *const *domains, unsigned count);

/* Makes this the monitor of our home's server, if that is on this machine, and schedules a listing. */
void queue_monitor_watch_own_domains(struct queue_monitor *queue, const struct settings *settings);

/* Returns what the latest listing found for `domain`, or NULL. Valid until the next non-const call. */
const struct queue_stats *queue_monitor_get(const struct queue_monitor *queue, const char *domain);

/* Returns false only if a recent, complete listing shows no mail for `domain`. */
bool queue_monitor_may_have_mail(
        const struct queue_monitor *queue, const struct context *ctx, const char *domain);

/* Schedules a listing to start by `at_ms` (monotonic), even if another one is in flight now. */
void queue_monitor_refresh(struct queue_monitor *queue, int64_t at_ms);

/* Returns the monotonic time (ms) of the next listing, or NEVER_MS. */
int64_t queue_monitor_deadline(const struct queue_monitor *queue);

/* Starts a listing if one is due. */
void queue_monitor_run(struct queue_monitor *queue, struct context *ctx);

/* Stores the result of a listing, which is borrowed. */
void queue_monitor_on_result(
        struct queue_monitor *queue, struct context *ctx, const struct job_result *result);
