/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A fast path for JOB_INGRESS_STATUS, which runs so often that its workers would dominate idle CPU time.
 */
#pragma once

#include "proto/jobs.h"
#include "store/config/config_files.h"

/*
 * Runs the job in the calling process, which may be the daemon. Returns false, leaving `result` empty, unless
 * the status in /run is a small, valid, regular file. The caller then falls back to a worker.
 */
bool ingress_files_try_status(
        const struct paths *paths, const struct config *config, struct ingress_result *result);
