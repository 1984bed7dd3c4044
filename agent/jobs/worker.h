/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The worker: `meshd --job NAME` runs one job in a process of its own, where it
 * may block, and where a crash in a parser costs one result and nothing else.
 *
 * The request comes on standard input and the result goes to standard output, as
 * JSON (store/job_codec.h). A job that fails prints one line on standard error and
 * exits with 1.
 */
#pragma once

#include "store/config/config_files.h"

/* Runs the job with this name, and returns the exit status. */
int worker_main(const struct paths *paths, const char *name);
