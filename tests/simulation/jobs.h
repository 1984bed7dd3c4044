/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs the jobs in proto/jobs.h against the DNS and MTA models, in place of meshd's workers.
 */
#pragma once

#include "tests/simulation/world.h"

/* Runs `request` at an honest node now. `result` has only `type` and `id`; free it with job_result_fini(). */
void job_run(
        struct world *world, struct node *node, const struct job_request *request, struct job_result *result);

/* Returns how long the job that produced `result` spent waiting for a timeout, in ms. */
int64_t job_wait_ms(const struct job_result *result);
