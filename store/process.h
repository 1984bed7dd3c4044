/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Child processes: the one way in which meshd and meshctl run a program.
 *
 * Arguments are an array; no shell is involved. Input and captured output are files in memory
 * (memfd_create(2)), so neither side ever blocks on a pipe, and a grandchild that keeps a descriptor open
 * delays nothing. posix_spawn(3) starts the child: uv_spawn() forks, which took a third of an idle meshd's
 * processor time. A child's exit is detected by SIGCHLD, not by pidfd_open(2), which old kernels lack and
 * container runtimes filter.
 */
#pragma once

#include <stdbool.h>
#include <uv.h>

#include "proto/util/bytes.h"

enum { PROCESS_OUTPUT_MAX = 256 * 1024 * 1024 }; /* bytes; more output is PROCESS_FAILED, never truncated */

struct process_options {
	const char *const *argv;        /* ends with NULL; argv[0] is searched in PATH if it has no slash */
	const char *file;               /* the program, if it is not argv[0]; else NULL */
	const char *const *environment; /* "NAME=VALUE", ends with NULL; NULL: ours */
	struct bytes input;             /* standard input; `data` NULL: none, or ours if `is_interactive` */

	/* The child shares our standard output and error and our process group, so nothing is captured. */
	bool is_interactive;

	/*
	 * The child stays in our process group. Otherwise, unless `is_interactive`, it leads a session, and
	 * its group is killed when it ends or times out. A worker sets this, so that nothing outlives its own
	 * group.
	 */
	bool shares_group;

	unsigned timeout_ms; /* after so long the child is killed; 0: never */
};

enum process_outcome {
	PROCESS_EXITED,    /* with `exit_status` */
	PROCESS_FAILED,    /* it was killed by a signal, or its output cannot be read */
	PROCESS_TIMED_OUT, /* we killed it */
	PROCESS_NOT_STARTED,
};

struct process_result {
	enum process_outcome outcome;
	int exit_status;
	char *output; /* standard output, NUL-terminated; never NULL */
	size_t output_length;
	/* Unless it exited with 0: the first line of its standard error, else of its standard output, else
	 * an English description. Not sanitized. */
	char message[400];
};

struct process;

/* Receives the result, which is valid during the call. */
typedef void process_done_fn(void *context, const struct process_result *result);

/*
 * Starts a program. `options` is borrowed for the call. `done` is called once, from the loop and never from
 * within this call, also if the program cannot be started. The returned handle is valid until then.
 */
struct process *process_start(
        uv_loop_t *loop, const struct process_options *options, process_done_fn *done, void *context);

/* Lets the child run on unobserved: `done` will not be called. The loop must run again to free the handle. */
void process_abandon(struct process *process);

/* Runs a program to its end, blocking. Returns true if it exited with 0. The caller frees result->output. */
bool process_run(const struct process_options *options, struct process_result *result);

/*
 * Starts a program in a session of its own, whose standard input and output are the other end of `*socket`.
 * Its standard error is ours if `inherits_stderr`, and else /dev/null. Returns its id, for waitpid(); or 0,
 * with errno.
 */
pid_t process_attach(const char *const *argv, bool inherits_stderr, int *socket);

/* Returns true if the program exited with 0. */
static inline bool process_succeeded(const struct process_result *result)
{
	return result->outcome == PROCESS_EXITED && result->exit_status == 0;
}
