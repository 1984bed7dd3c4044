/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs one program to its end: arguments as an array (never a shell), a clean environment, input and output
 * as files in memory, killed with its children when late. Blocking: for jobs, and before the loop begins.
 */
#pragma once

#include "proto/util/bytes.h"

enum { RUN_LATE = -2, RUN_FAILED = -1 };

struct run_output {
	int status; /* its exit status; RUN_LATE, or RUN_FAILED: it couldn't be run, or was killed */
	char *text; /* what it printed, with a NUL behind it */
	size_t length;
	char reason[400]; /* if the status isn't 0: the first line of what it complained, or why it didn't run
	                   */
};

/* `arguments` begin with the program's path and end with NULL. Ended by run_fini(), whatever happened. */
void run_program(const char *const *arguments, struct bytes input, int timeout_ms, struct run_output *output);
void run_fini(struct run_output *output);
