/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The job runner: runs each job of proto/jobs.h in a worker process (worker.h), so that the daemon's
 * loop never blocks.
 *
 * It has no queue and no limit: the core's scheduler decides when a job starts (proto/task.h).
 */
#pragma once

#include <uv.h>

#include "proto/jobs.h"
#include "store/os/paths.h"

struct debug_log;
struct job_runner;

/* Receives the result of a job, which is valid during the call. */
typedef void job_done_fn(void *context, const struct job_result *result);

/* Returns an idle runner, never NULL. The arguments must outlive it. */
struct job_runner *job_runner_create(uv_loop_t *loop, const struct paths *paths, struct debug_log *debug_log);

/*
 * Frees the runner; NULL is allowed. Running jobs are killed without a callback, so that they cannot
 * overwrite what a restore or the next meshd writes.
 */
void job_runner_destroy(struct job_runner *runner);

/*
 * Starts a job. `request` is borrowed for the call. `done` is called exactly once, from the loop and never
 * from within this call, with a result that carries `id`.
 */
void job_runner_start(struct job_runner *runner, const struct job_request *request, uint64_t id,
        job_done_fn *done, void *context);
