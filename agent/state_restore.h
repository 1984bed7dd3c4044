/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Restores the core from the state DB of the previous run. A damaged LMDB file can
 * crash its reader (store/state_db.h), so a child process reads it and passes the
 * entries on. Whatever arrives before a crash is used.
 */
#pragma once

#include "agent/agent.h"

#define STATE_DB_FILE "state.db" /* in the instance's var directory */

/*
 * Creates agent->state_db, and passes each saved entry to it and to agent->core. The file is replaced only at
 * the next flush. Blocks; call it before the loop runs.
 */
void state_restore(struct agent *agent);

/* The job name of the child process that reads the state DB: `meshd --job state-dump`. */
extern const char state_dump_job[];

/* Writes all entries of the state DB to standard output, in the child process. Returns the exit status. */
int state_dump(const struct paths *paths);
