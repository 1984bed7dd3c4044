/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Defect monitor: finds what is wrong with this relay's MTA although it answers, and reports that to the
 * friends that select the relay (SPEC 8.16). Its findings change neither routes nor DNS: only failed canaries
 * (test messages) make a member withdraw a relay.
 *
 * Settings. JOB_AUDIT compares the MTA's configuration with what setup writes, every AUDIT_INTERVAL_MS.
 *
 * Outbound mail. A healthy queue often has a bounce for a dead server, so waiting mail alone proves nothing.
 * If mail waits, the monitor connects to port 25 of other relays, which are known to answer. The mail is
 * stuck if none of them can be reached, if there is none to try, or if all of it goes through one smarthost.
 *
 * Friends' mail. It is stuck if it stays queued while the home passes its probes and has not deferred it.
 *
 * Effects: JOB_AUDIT and JOB_RELAY_PROBE (one of each in flight); EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"
#include "proto/reports/feeds.h"

enum {
	AUDIT_INTERVAL_MS = 30 * 1000, /* so that a defect is found and reported within a minute */
	STUCK_AGE_S = 10 * 60,         /* of the oldest message */
	/* A home must be up this long, so that the queue flush has had time. */
	STUCK_HOME_UP_MS = 5 * 60 * 1000,
};

/* All zeroes is a monitor that has found nothing, and whose first audit is due. All times are monotonic. */
struct defect_monitor {
	struct defects audited; /* the defects that the latest successful audit found */
	uint64_t audit_job;     /* the audit in flight; 0: none */
	int64_t next_audit_ms;

	bool is_outbound_stuck;
	unsigned failed_probes; /* consecutive failures; each probe goes to a different relay */
	uint64_t probe_job;     /* the probe in flight; 0: none */
	int64_t next_probe_ms;

	uint64_t generation; /* changes with `audited` and `is_outbound_stuck` */
	struct feeds feeds;
};

/* The modules that the monitor reads. All are borrowed. */
struct defect_inputs {
	const struct members *members;
	const struct peers *peers;
	const struct routes *routes;
	const struct queue_monitor *queue;
	const struct home_monitor *homes;
};

/* Frees the memory that `monitor` owns. */
void defect_monitor_fini(struct defect_monitor *monitor);

/* Schedules an audit now, or after the one in flight, and a new probe if outbound mail waits. */
void defect_monitor_refresh(struct defect_monitor *monitor);

/* Returns the monotonic time (ms) at which defect_monitor_run() next has work, or NEVER_MS. */
int64_t defect_monitor_deadline(const struct defect_monitor *monitor, const struct context *ctx);

/* Starts the jobs and sends the reports that are due. Calling it early is harmless. */
void defect_monitor_run(
        struct defect_monitor *monitor, struct context *ctx, const struct defect_inputs *inputs);

/* Takes the result of JOB_AUDIT or JOB_RELAY_PROBE, which is borrowed. Ignores other modules' probes. */
void defect_monitor_on_result(
        struct defect_monitor *monitor, const struct context *ctx, const struct job_result *result);

/* Returns the queue of a domain of `member` whose mail is stuck, or NULL. Valid until the next listing. */
const struct queue_stats *defect_stuck_queue(
        const struct context *ctx, const struct defect_inputs *inputs, const uint8_t member[KEY_SIZE]);
