/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs an MTA driver: a script in agent/drivers/ that carries out our requests with the MTA's own tools
 * (doc/dev/new-mail-server.md). The relay's driver is fixed; the `mta` setting selects the home's. Blocking.
 */
#pragma once

#include "agent/jobs/job.h"
#include "store/os/process.h"

/*
 * Runs the job's driver with `input` in a clean environment. On failure, returns false and sets
 * result->message. The caller always frees result->output.
 */
bool mta_driver_run(
        const struct worker *worker, enum job type, struct bytes input, struct process_result *result);
