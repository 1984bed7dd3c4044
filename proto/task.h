/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The scheduler: decides when each job starts, and keeps what the jobs have found.
 *
 * A task is a type of job with its schedule: one row of `job_types`. It has subjects (domains, members, or
 * just NO_SUBJECT), and for each subject one observation. Modules name the subjects, fill in requests and
 * read results. They keep no job id, due time or back-off. The agent starts each job at once and has no
 * queue, so the simulator sees every wait.
 *
 * A subject has one job at a time. If two times are set for its next job, the earlier one wins. A subject
 * that is made due while its job runs gets another job afterwards, since the first may predate the change.
 *
 * A task with `steady_ms` has that longer interval while the context is calm. When the calm ends, each of its
 * subjects is due as if it had had the short one. So one change or fault has everything checked soon.
 *
 * Jobs wait for other parties, who may be slow on purpose. Two limits keep one from delaying another:
 *
 *  - Each subject has an owner: ourselves, or a friend. An owner has at most `jobs_max` jobs of a task in
 *    flight, so its slow jobs hold up only its own. The operator chooses the friends, which bounds the total.
 *  - Each task has a lane, by whom it waits for. A lane has LANE_WORKERS, which bounds a burst of processes.
 *    A job holds its worker for WORKER_HELD_MS at most; after that it is waiting, which costs nothing. Owners
 *    take turns, and half of the workers are kept for those who have no job of the task yet.
 *
 * Effects: EFFECT_JOB. No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/context.h"

struct core;

enum { LANE_WORKERS = 16, WORKER_HELD_MS = 1000 };

/* The subject of a task that has only one. */
#define NO_SUBJECT ((struct bytes){NULL, 0})

/* Returns a subject that the scheduler has passed as a string. */
static inline const char *subject_text(struct bytes subject)
{
	return (const char *)subject.data;
}

/* What the jobs for one subject have found. Times are monotonic; 0: never. */
struct observation {
	struct bytes subject; /* followed by a NUL */
	const void *value;    /* the record of the latest successful job, if the task keeps it; else NULL */
	int64_t value_ms;     /* when the latest successful job began */
	int64_t attempted_ms; /* when the latest job began that has ended, successful or not */
	unsigned failures;    /* how many jobs have failed since the latest success */
	int64_t failing_ms;   /* when the first of those ended; 0 unless there are `failures` */
	const struct reason *reason; /* why the latest job failed; else empty */
};

/* Connects a task to its module. Neither function may add or remove subjects. Each may be NULL. */
struct task_hooks {
	/*
	 * Adds `subject` to `request`. Returns false if there is nothing to do; the subject then rests until
	 * it is made due again. NULL: the subject, if it has a name, is added to `request->domains`.
	 */
	bool (*prepare)(struct core *core, struct bytes subject, struct job_request *request);
	/*
	 * Takes the result, which is borrowed; `seen` is up to date. Returns true if the next job can wait
	 * for the task's interval, false for a retry with back-off. NULL: only a failed job is retried.
	 */
	bool (*finish)(struct core *core, const struct observation *seen, const struct job_result *result);
};

/* A subject, and on whose behalf its jobs run. The pointers are borrowed for the call. */
struct subject {
	struct bytes name;
	const uint8_t *owner; /* KEY16_SIZE bytes of a friend; NULL: ourselves */
	/*
	 * If not 0, due subjects start in the order of this share, times the time since their latest job
	 * began, divided by the duration of their recent jobs. So many slow subjects with small shares delay
	 * another of the same owner by one job at most, and none waits for ever. A new one has a head start.
	 */
	double share;
};

/* Creates `ctx->tasks`. `hooks` has JOBS entries, and is borrowed; `core` is only passed to them. */
void tasks_init(struct context *ctx, const struct task_hooks *hooks, struct core *core);

/* Frees `ctx->tasks`. */
void tasks_fini(struct context *ctx);

/* --- For the core --- */

/* Starts the jobs that are due. Calling it early is harmless. */
void tasks_run(struct context *ctx);

/* Returns the monotonic time (ms) at which tasks_run() next has work, or NEVER_MS. */
int64_t tasks_deadline(const struct context *ctx);

/* Records the end of a job, and schedules the next. `result` is borrowed. An unknown id is ignored. */
void tasks_on_result(struct context *ctx, const struct job_result *result);

/* Calls task_refresh() for all subjects of the tasks that have `trigger`. ON_RELOAD also follows the
 * settings. */
void tasks_trigger(struct context *ctx, enum trigger trigger);

/* Returns true until each subject in `lane` that ON_CHECK has made due has ended a job that began after it.
 */
bool tasks_are_checking(const struct context *ctx, enum lane lane);

/* --- For modules. A subject that the task does not have is ignored. --- */

/*
 * Replaces the subjects of a task; `list` is sorted by name, without repetitions. Those that stay keep their
 * observation and schedule. A new one is due at once if the task has an interval.
 */
void task_set_subjects(const struct context *ctx, enum job type, const struct subject *list, unsigned count);

/* Adds one subject, unless the task has it. Much cheaper than replacing a large set. */
void task_add_subject(const struct context *ctx, enum job type, const struct subject *subject);

/* Returns the observation; an empty one if there is none. Valid until the next input of the core. */
const struct observation *task_get(const struct context *ctx, enum job type, struct bytes subject);

/* Returns true while a job of the task is in flight or due. */
bool task_is_busy(const struct context *ctx, enum job type);

/*
 * Makes a resting subject due. Does nothing while a job runs or is scheduled, so it cuts no back-off short.
 * Call it in each pass for as long as there is work.
 */
void task_want(const struct context *ctx, enum job type, struct bytes subject);

/* Makes the subject due by `at_ms` (monotonic). */
void task_schedule(const struct context *ctx, enum job type, struct bytes subject, int64_t at_ms);

/* Makes the subject due in `wait_ms`; or in `steady_ms`, if the context is calm and stays so. */
void task_poll(
        const struct context *ctx, enum job type, struct bytes subject, int64_t wait_ms, int64_t steady_ms);

/* Makes the subject due now, and resets its back-off. */
void task_refresh(const struct context *ctx, enum job type, struct bytes subject);

/* Works like task_refresh(), but the result of a job in flight is dropped: its request is out of date. */
void task_restart(const struct context *ctx, enum job type, struct bytes subject);

/*
 * Works like task_restart() if a job in flight is older than WORKER_HELD_MS and another can start beside it;
 * else like task_refresh(). For a job that may be stuck on a network path which has changed since.
 */
void task_restart_if_stalled(const struct context *ctx, enum job type, struct bytes subject);

/* Lets no job for the subject start before `until_ms` (monotonic), whatever makes it due. */
void task_pause(const struct context *ctx, enum job type, struct bytes subject, int64_t until_ms);
