/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * At the start: what the process before has kept. Another process reads that file, since a damaged one may
 * kill it.
 */
#pragma once

#include "agent/agent.h"

/* Gives it to the core, and makes agent->keep, from which it is written into a new file. */
void state_restore(struct agent *agent);

extern const char state_dump_job[];

/* That other process: prints names, lengths and values. An exit status. */
int state_dump(const struct paths *paths);
