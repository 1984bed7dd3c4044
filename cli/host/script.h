/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs or prints the shell scripts in /usr/share/meshd ($MESHD_SHARE in tests). The configuration is passed
 * in the shell variables listed in cli/scripts/variables.sh.
 *
 * When a function returns EXIT_FAILED, the error has already been printed.
 */
#pragma once

#include <sys/types.h>

#include "cli/common/cli.h"
#include "proto/jobs.h"

/*
 * Writes the script for `meshctl setup PART`: the variables, lib.sh with lib.d/, and setup/PART.sh. The code
 * is wrapped in braces, so a truncated script does not run at all.
 */
enum exit_status script_write_setup(
        FILE *out, const struct cli *cli, const struct config *config, const char *part);

/*
 * Runs the script `name` with a NULL-terminated list of up to 8 `arguments`. Unless `config` is NULL, first
 * exports the configuration variables to our environment. Returns EXIT_OK if the script exits with 0.
 */
enum exit_status script_run(
        const struct cli *cli, const struct config *config, const char *name, const char *const *arguments);

/*
 * Runs the script `name` with `input` and returns its JSON output, which the caller json_decref()s. On
 * failure, returns NULL and, with `reports_errors`, prints the script's error.
 */
json_t *script_query(const struct cli *cli, const struct config *config, const char *name,
        const char *argument, const char *input, bool reports_errors);

/* Runs JOB_MX_LOOKUP or JOB_MX_HERE. A failure yields no answers. Free the result with job_result_fini(). */
struct job_result script_look_up_mx(
        const struct cli *cli, const struct config *config, enum job type, const struct domain_list *domains);

/* Like script_run(), with `input` as the script's standard input. */
enum exit_status script_run_with_input(const struct cli *cli, const struct config *config, const char *name,
        const char *const *arguments, const char *input);

/*
 * Like script_run(), but in the background (see process_attach()). Prints an error and returns 0 on failure.
 */
pid_t script_attach(const struct cli *cli, const struct config *config, const char *name,
        const char *const *arguments, int *socket);

/*
 * Runs the relay driver's `verb` (doc/dev/new-mail-server.md) with `input` as standard input. Returns a new
 * reference to the JSON result, or prints an error and returns NULL.
 */
json_t *script_query_driver(const struct cli *cli, const char *verb, const char *input);

/*
 * Runs a program from PATH with our standard output and error, and waits for it. It reads `input`, or our
 * standard input if that is NULL. Returns true if it exits with 0; prints nothing otherwise.
 * With --json, its output goes to standard error.
 */
bool run_program(const char *const *argv, const char *input);

/* Like run_program(), but returns the exit status, or -1 if the program was killed or failed to start. */
int run_for_status(const char *const *argv, const char *input);
