/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Home monitor: health checks for next hops. It polls the ingress of each member with routes on this relay
 * for the state of its mail server (SPEC 9.2).
 *
 * routes.c supplies the targets and reads which next hops are verified. queue_flush.c reads which homes have
 * recovered.
 *
 * Task: JOB_HOME_PROBE. Log events: EVENT_HOME_UP, EVENT_HOME_DOWN.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/task.h"

struct home_target {
	uint8_t member[KEY_SIZE];
	struct next_hop next_hop;           /* where to probe; the MTA's tables may still have an older one */
	char domain[DOMAIN_LENGTH_MAX + 1]; /* the domain used when reporting a failure */
};

/* All times are monotonic. */
struct home_state {
	struct home_target target;
	enum home_status status;  /* from the latest probe that ran */
	struct reason reason;     /* the home's reply or the error, unless HOME_GOOD */
	int64_t since_ms;         /* when `status` last changed to or from HOME_GOOD */
	struct next_hop verified; /* the latest next hop that presented a pinned TLS key */
	uint32_t size_limit;      /* message size limit in bytes advertised by the ingress, or 0 */
	bool is_failing;          /* its probes have been failing for 15 s or more */
	unsigned recoveries;      /* times the home came back after a possible outage */

	bool may_have_failed;     /* the home may have been down since the last counted recovery */
	int64_t next_recovery_ms; /* rate limit for recoveries, since each triggers a queue flush */
};

/* Zero-initialize before use. */
struct home_monitor {
	struct home_state *list; /* sorted by member */
	unsigned count;
	uint64_t generation; /* changes with `status`, `verified`, `size_limit` or `is_failing` of a home */
};

/* Frees all states. */
void home_monitor_fini(struct home_monitor *monitor);

/* Returns the state of the member's home, or NULL if not monitored. Valid until the next non-const call. */
const struct home_state *home_monitor_get(const struct home_monitor *monitor, const uint8_t member[KEY_SIZE]);

/*
 * Replaces the targets, which are copied and must be sorted by member. Members
 * that stay keep their state. A new or changed next hop is due immediately.
 */
void home_monitor_set_targets(struct home_monitor *monitor, const struct context *ctx,
        const struct home_target *targets, unsigned count);

/*
 * Like home_monitor_recheck(), for use when the network path to `address` changes (length 0: all homes). Does
 * not wait for a probe that is stuck on the old path.
 */
void home_monitor_on_path_change(
        struct home_monitor *monitor, const struct context *ctx, const struct address *address);

/*
 * Schedules a probe of the member's home now, and counts a good result as a recovery. Call it on signs of an
 * outage that the probes may have missed: a session that opens or closes, a REFRESH request.
 */
void home_monitor_recheck(
        struct home_monitor *monitor, const struct context *ctx, const uint8_t member[KEY_SIZE]);

/* Returns the monotonic time (ms) at which home_monitor_run() next has work, or NEVER_MS. */
int64_t home_monitor_deadline(const struct home_monitor *monitor);

/* Sets `is_failing` for homes that have been down long enough. */
void home_monitor_run(struct home_monitor *monitor, struct context *ctx);

/* Fills in the JOB_HOME_PROBE request for `member`. */
bool home_monitor_prepare(
        const struct home_monitor *monitor, struct bytes member, struct job_request *request);

/* Stores the result of JOB_HOME_PROBE. Returns true if the home is healthy. */
bool home_monitor_on_result(struct home_monitor *monitor, struct context *ctx, struct bytes member,
        const struct job_result *result);
