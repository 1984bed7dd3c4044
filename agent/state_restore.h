/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Restores the core from the previous run's state DB. A corrupt LMDB file can crash its reader
 * (store/state/state_db.h), so a child process reads it and pipes the entries to us. If the child crashes, we
 * use the entries received so far.
 */
#pragma once

#include "agent/agent.h"

#define STATE_DB_FILE "state.db" /* in the instance's var directory */

/*
 * Creates agent->state_db and loads each saved entry into both it and agent->core. The file is not replaced
 * until the next flush. Blocks, so call it before the loop runs.
 */
void state_restore(struct agent *agent);

/* The job name of the child process that reads the state DB: `meshd --job state-dump`. */
extern const char state_dump_job[];

/* Writes all entries of the state DB to standard output, in the child process. Returns the exit status. */
int state_dump(const struct paths *paths);
