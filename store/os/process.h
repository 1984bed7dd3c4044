/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Child processes. meshd and meshctl run all programs through this module.
 *
 * No shell is involved. Input and captured output use memfd_create(2), so neither side can block on a pipe,
 * even if a grandchild keeps a descriptor open. We use posix_spawn(3) because the fork in uv_spawn() took a
 * third of meshd's idle CPU time. Exits are detected with SIGCHLD, since old kernels lack pidfd_open(2) and
 * container runtimes filter it.
 */
#pragma once

#include <stdbool.h>
#include <uv.h>

#include "proto/util/bytes.h"

enum { PROCESS_OUTPUT_MAX = 256 * 1024 * 1024 }; /* bytes; exceeding it gives PROCESS_FAILED */

struct process_options {
	const char *const *argv;        /* ends with NULL; argv[0] is searched in PATH if it has no slash */
	const char *file;               /* program to run, or NULL for argv[0] */
	const char *const *environment; /* NULL-terminated "NAME=VALUE" list; NULL to inherit */
	struct bytes input;             /* stdin; if `data` is NULL, empty (inherited if `is_interactive`) */

	/* The child shares our standard output and error and our process group, so nothing is captured. */
	bool is_interactive;

	/*
	 * Keep the child in our process group. Workers set this so that their children die with them. By
	 * default, a non-interactive child gets its own session, and its group is killed on exit or timeout.
	 */
	bool shares_group;

	unsigned timeout_ms; /* kill the child after this long; 0 for no limit */
	unsigned output_max; /* bytes; further writes to a captured stdout fail. 0 for no such limit */
	unsigned memory_max; /* bytes (RLIMIT_DATA), set as soon as the child has started; 0 for no limit */
};

enum process_outcome {
	PROCESS_EXITED,    /* exited normally; see `exit_status` */
	PROCESS_FAILED,    /* killed by a signal, or its output is unreadable or too large */
	PROCESS_TIMED_OUT, /* killed after `timeout_ms` */
	PROCESS_NOT_STARTED,
};

struct process_result {
	enum process_outcome outcome;
	int exit_status;
	char *output; /* standard output, NUL-terminated; never NULL */
	size_t output_length;
	/*
	 * On failure: the first line of stderr, falling back to stdout, then to an English description. Not
	 * sanitized.
	 */
	char message[400];
};

struct process;

/* Receives the result, which is valid during the call. */
typedef void process_done_fn(void *context, const struct process_result *result);

/*
 * Starts a program. `options` is borrowed for the call. `done` is called exactly once from the event loop,
 * never synchronously, even if the program fails to start. The returned handle is valid until then.
 */
struct process *process_start(
        uv_loop_t *loop, const struct process_options *options, process_done_fn *done, void *context);

/*
 * Kills the child and any group it leads, and waits for the child to exit. `done` will not be called. The
 * loop must run again to free the handle.
 */
void process_cancel(struct process *process);

/* Runs a program and waits for it. Returns true if it exited with 0. The caller frees result->output. */
bool process_run(const struct process_options *options, struct process_result *result);

/*
 * Starts a program in a new session, with stdin and stdout connected to `*socket`. Its stderr is discarded
 * unless `inherits_stderr`. Returns the PID, or 0 with errno set.
 */
pid_t process_attach(const char *const *argv, bool inherits_stderr, int *socket);

/*
 * Runs a program and returns its stdout, which the caller frees, or NULL. Ignores its stderr and exit status.
 * Unlike process_run(), this uses a pipe, so it works if AppArmor keeps the program from writing to files.
 */
char *process_read(const char *const *argv);

/* Keeps future children from inheriting any descriptor that is open now, apart from the standard three. */
void process_withhold_descriptors(void);

/* Returns true if the program exited with 0. */
static inline bool process_succeeded(const struct process_result *result)
{
	return result->outcome == PROCESS_EXITED && result->exit_status == 0;
}
