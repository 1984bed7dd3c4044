/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue monitor: lists, once a minute, how much mail the relay's MTA has queued for each routed domain. A
 * second instance watches the queue of our home's server; it logs nothing, because the health checks do.
 *
 * routes.c counts the queued mail against the quotas (SPEC 8.12), and checks for queued mail before a route
 * is deleted or changes its owner (SPEC 8.5, 8.6).
 *
 * Invariant: a listing that fails, or is not wholly understood, never counts
 * as an empty queue. Mail for a deleted route would bounce.
 *
 * Tasks: JOB_QUEUE, JOB_HOME_QUEUE.
 * Log events: EVENT_QUEUE_LISTING_FAILED, EVENT_QUEUE_LISTING_OK.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/task.h"

/* All zeroes is a monitor without domains. Times in ms are monotonic. */
struct queue_monitor {
	struct queue_stats *list; /* sorted by domain; only domains with queued mail */
	unsigned count;
	struct queue_stats *outbound; /* all deferred outbound mail, by the sender's domain */
	unsigned outbound_count;
	uint64_t lifetime_s;  /* for how long the MTA keeps mail; 0: unknown */
	bool lacks_smarthost; /* see struct queue_result */
	bool lacks_space;     /* the file system of the queue is nearly full */
	bool is_failing;      /* the latest listing failed or was incomplete: `list` may miss mail */
	bool is_unavailable;  /* the latest listing failed altogether, so no quota can be enforced */
	struct reason reason; /* why the listing failed; else "" */
	int64_t listed_ms;    /* start of the latest complete listing; 0: none yet */
	uint64_t generation;  /* changes with each listing that ends */

	/* The queue's latest deletion, while it is recent enough to be shown. */
	int64_t lost_s;           /* wall clock; 0: there is none */
	struct queue_stats *lost; /* what the last listing before it had */
	unsigned lost_count;

	struct message_times stuck, others; /* see struct queue_result */

	char **domains; /* to be listed */
	unsigned domain_count;
};

/* Frees all lists and leaves the monitor without domains. */
void queue_monitor_fini(struct queue_monitor *queue);

/* Replaces the domains to be listed with copies of `domains`, which are sorted. */
void queue_monitor_set_domains(struct queue_monitor *queue, const char *const *domains, unsigned count);

/* Makes this the monitor of our home's server, if that is on this machine. */
void queue_monitor_watch_local_domains(struct queue_monitor *queue, const struct settings *settings);

/* Returns what the latest listing found for `domain`, or NULL. Valid until the next non-const call. */
const struct queue_stats *queue_monitor_get(const struct queue_monitor *queue, const char *domain);

/* Returns false only if a recent, complete listing shows no mail for `domain`. */
bool queue_monitor_may_have_mail(
        const struct queue_monitor *queue, const struct context *ctx, const char *domain);

/* Fills in a listing. Returns false if there is no domain to list. */
bool queue_monitor_prepare(const struct queue_monitor *queue, struct job_request *request);

/* Stores the result of a listing. Returns false if it has failed altogether. */
bool queue_monitor_on_result(struct queue_monitor *queue, struct context *ctx, const struct observation *seen,
        const struct job_result *result);
