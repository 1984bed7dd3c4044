/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The scheduler: decides when each job starts and stores the results.
 *
 * A task is a job type plus its schedule, one row of `job_types`. It has subjects (domains, members, or just
 * NO_SUBJECT), each with one observation. Modules supply subjects, build requests and read results; they do
 * not track job ids, due times or backoff. The agent starts every job immediately, so all waiting happens
 * here, where the simulator can see it.
 *
 * A subject runs one job at a time. If it is scheduled twice, the earlier time wins. If it becomes due while
 * its job is running, it gets another job afterward, since the first may predate the change.
 *
 * In steady state, a task uses its longer `steady_ms` interval, if it has one. When steady state ends, every
 * subject reverts to its normal due time, so any change or failure triggers a prompt recheck of everything.
 *
 * Jobs wait for remote parties, which may be deliberately slow. Two limits isolate them from each other:
 *
 * - Each subject has an owner: this node or a friend. An owner runs at most `jobs_max` jobs per task, so
 *   slow jobs delay only that owner. The number of configured friends bounds the total.
 * - Each task belongs to a lane with LANE_WORKERS slots, which limits bursts of new processes. A job
 *   releases its slot after WORKER_HELD_MS, since by then it is just waiting. Owners take turns, and half
 *   of the slots are reserved for owners that are not yet running a job for the task.
 *
 * Effects: EFFECT_JOB. No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/context.h"

struct core;

enum { LANE_WORKERS = 16, WORKER_HELD_MS = 1000 };

/* The subject of a task that has only one. */
#define NO_SUBJECT ((struct bytes){NULL, 0})

/* Converts a subject supplied by the scheduler, which is NUL-terminated, to a string. */
static inline const char *subject_text(struct bytes subject)
{
	return (const char *)subject.data;
}

/* The job results for one subject. Times are monotonic; 0 means never. */
struct observation {
	struct bytes subject;        /* followed by a NUL */
	const void *value;           /* latest successful result if `stores_result` is set, else NULL */
	int64_t value_ms;            /* when the latest successful job began */
	int64_t attempted_ms;        /* start time of the last finished job, successful or not */
	unsigned failures;           /* how many jobs have failed since the latest success */
	int64_t failing_ms;          /* time of the first of those failures, or 0 */
	const struct reason *reason; /* why the latest job failed; else empty */
};

/* Connects a task to its module. Neither function may add or remove subjects. Each may be NULL. */
struct task_hooks {
	/*
	 * Adds `subject` to `request`. Returns false if there is nothing to do, which leaves the subject idle
	 * until it is scheduled again. If NULL, a named subject is added to `request->domains`.
	 */
	bool (*prepare)(struct core *core, struct bytes subject, struct job_request *request);
	/*
	 * Handles the borrowed result; `seen` is already updated. Returns true to wait for the normal
	 * interval, or false to retry with backoff. If NULL, only failed jobs are retried.
	 */
	bool (*finish)(struct core *core, const struct observation *seen, const struct job_result *result);
};

/* A subject and its owner. Pointers are borrowed for the call. */
struct subject {
	struct bytes name;
	const uint8_t *owner; /* a friend's KEY16, or NULL for this node */
	/*
	 * Optional scheduling weight. Due subjects start in descending order of share * (time since the last
	 * job started) / (recent job duration). Many slow, low-share subjects thus delay another subject of
	 * the same owner by at most one job, and none starves. New subjects get a head start.
	 */
	double share;
};

/* Creates `ctx->tasks`. `hooks` is a borrowed array of JOBS entries; `core` is only passed to the hooks. */
void tasks_init(struct context *ctx, const struct task_hooks *hooks, struct core *core);

/* Frees `ctx->tasks`. */
void tasks_fini(struct context *ctx);

/* --- For the core --- */

/* Starts the jobs that are due. Calling it early is harmless. */
void tasks_run(struct context *ctx);

/* Returns the monotonic time (ms) at which tasks_run() next has work, or NEVER_MS. */
int64_t tasks_deadline(const struct context *ctx);

/* Records the end of a job and schedules the next. `result` is borrowed. An unknown id is ignored. */
void tasks_on_result(struct context *ctx, const struct job_result *result);

/*
 * Calls task_refresh() for all subjects of the tasks with `trigger`. ON_RELOAD first updates the subjects
 * from the settings.
 */
void tasks_trigger(struct context *ctx, enum trigger trigger);

/* Returns true until every subject in `lane` triggered by ON_CHECK has completed a new job. */
bool tasks_are_checking(const struct context *ctx, enum lane lane);

/* --- For modules. Unknown subjects are ignored. --- */

/*
 * Replaces a task's subjects. `list` must be sorted by name, without duplicates. Existing subjects keep their
 * observation and schedule. New ones are due immediately if the task has an interval.
 */
void task_set_subjects(const struct context *ctx, enum job type, const struct subject *list, unsigned count);

/* Adds a subject if it is not already present. Much cheaper than replacing a large set. */
void task_add_subject(const struct context *ctx, enum job type, const struct subject *subject);

/* Returns the subject's observation, or an empty one. Valid until the core's next input. */
const struct observation *task_get(const struct context *ctx, enum job type, struct bytes subject);

/* Returns true while a job of the task is in flight or due. */
bool task_is_busy(const struct context *ctx, enum job type);

/*
 * Makes an idle subject due. Does nothing if a job is running or scheduled, so it never shortens a backoff.
 * Call it on every pass while there is work to do.
 */
void task_want(const struct context *ctx, enum job type, struct bytes subject);

/* Makes the subject due by `at_ms` (monotonic). */
void task_schedule(const struct context *ctx, enum job type, struct bytes subject, int64_t at_ms);

/* Makes the subject due in `wait_ms`, or in `steady_ms` as long as steady state lasts. */
void task_poll(
        const struct context *ctx, enum job type, struct bytes subject, int64_t wait_ms, int64_t steady_ms);

/* Makes the subject due now, and resets its backoff. */
void task_refresh(const struct context *ctx, enum job type, struct bytes subject);

/* Like task_refresh(), but the result of a job in flight is dropped: its request is out of date. */
void task_restart(const struct context *ctx, enum job type, struct bytes subject);

/*
 * Like task_restart() if the running job is older than WORKER_HELD_MS and the owner has room for another;
 * otherwise like task_refresh(). Use it when a job may be stuck on a network path that has since changed.
 */
void task_restart_if_stalled(const struct context *ctx, enum job type, struct bytes subject);

/* Prevents any job for the subject from starting before `until_ms` (monotonic). */
void task_pause(const struct context *ctx, enum job type, struct bytes subject, int64_t until_ms);
