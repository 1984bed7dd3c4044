/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Answers the jobs of proto/jobs.h from the models of DNS and of the MTAs, as meshd's workers do from the
 * real ones.
 */
#pragma once

#include "tests/simulation/world.h"

/* Runs `request` at an honest node now. `result` has only `type` and `id`; free it with job_result_fini(). */
void job_run(
        struct world *world, struct node *node, const struct job_request *request, struct job_result *result);

/* Returns for how long the job that gave `result` has waited in vain for another party, in ms. */
int64_t job_wait_ms(const struct job_result *result);
