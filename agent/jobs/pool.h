/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Jobs: whatever may block is a process of its own, `meshd --job NAME`. Lines go in, lines come out. If it
 * fails, its complaint comes instead. Jobs that have no place wait.
 */
#pragma once

#include "agent/agent.h"

struct jobs;

struct jobs *jobs_create(struct agent *agent);
void jobs_destroy(struct jobs *jobs);

/* Takes `data`. `done` gets the answer, later, from the loop; `ok`: the job ended well. */
typedef void (*job_done_fn)(void *context, uint64_t id, bool ok, struct bytes answer);
void jobs_start(struct jobs *jobs, const char *name, uint8_t *data, size_t length, job_done_fn done,
        void *context, uint64_t id);

/* Runs one, in the process that was made for it: an exit status. */
int job_run(const struct paths *paths, const char *name);
