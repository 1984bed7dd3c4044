/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Job functions. They run in a worker process (worker.h) and may block.
 *
 * See CONTRIBUTING.md for how to add a job.
 */
#pragma once

#include "proto/jobs.h"
#include "store/config/config_files.h"

/* The job runner kills a worker after this time. The timeouts within each job must add up to less. */
enum { WORKER_TIMEOUT_MS = 60000 };

/* Read-only context for every job. */
struct worker {
	const struct paths *paths;
	const struct config *config;
	struct domain_name helo_name; /* see helo_name_get() */
};

/* Carries out `request` and fills `result`, whose type is already set. On failure calls job_result_fail(). */
typedef void job_fn(
        const struct worker *worker, const struct job_request *request, struct job_result *result);

/* Declares job_mx_lookup() and the others. */
#define JOB_FUNCTION(NAME, name) job_fn job_##name;
#define NO_JOB_FUNCTION(NAME)
JOB_LIST(JOB_FUNCTION, NO_JOB_FUNCTION)
