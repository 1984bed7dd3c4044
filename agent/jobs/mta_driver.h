/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs an MTA driver: a script in agent/drivers/ that turns our requests into calls of an MTA's own tools
 * (doc/dev/new-mail-server.md). The relay has one driver; the home's is chosen by the setting `mta`.
 * Blocking.
 */
#pragma once

#include "agent/jobs/job.h"
#include "store/process.h"

/*
 * Runs a job in its driver, with `input` and in a clean environment. Returns true if it succeeded; otherwise
 * result->message says why not. The caller frees result->output in both cases.
 */
bool mta_driver_run(
        const struct worker *worker, enum job type, struct bytes input, struct process_result *result);
