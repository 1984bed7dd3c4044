/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs the driver of the local MTA: a script in agent/drivers/ that turns our
 * requests into calls of that MTA's own tools (doc/new-mail-server.md). Blocking.
 */
#pragma once

#include "agent/jobs/job.h"
#include "store/process.h"

/*
 * Less than the worker's own limit, so that the worker is still alive to kill a driver that hangs. The driver
 * has a process group of its own, and would survive the killing of the worker.
 */
enum { MTA_DRIVER_TIMEOUT_MS = WORKER_TIMEOUT_MS - 5000 };

/*
 * Runs the driver with `verb` and `input`, in a clean environment. Returns true if it succeeded; otherwise
 * result->message says why not. The caller frees result->output in both cases.
 */
bool mta_driver_run(const struct worker *worker, const char *verb, struct bytes input, unsigned timeout_ms,
        struct process_result *result);
