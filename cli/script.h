/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs, or prints, the shell scripts in /usr/share/meshd ($MESHD_SHARE in tests). They get the configuration
 * as shell variables, which cli/scripts/lib.sh lists.
 *
 * A function that returns EXIT_FAILED has printed the error, or the script has.
 */
#pragma once

#include <sys/types.h>

#include "cli/cli.h"

/*
 * Writes the self-contained script of `meshctl setup PART`: the variables, lib.sh, and setup/PART.sh. The
 * code is one compound command, so a shell runs nothing of a truncated script.
 */
enum exit_status script_write_setup(
        FILE *out, const struct cli *cli, const struct config *config, const char *part);

/*
 * Runs the script `name` with at most 8 `arguments`, which end with NULL. First exports the configuration
 * variables to our own environment, unless `config` is NULL. Returns EXIT_OK if the script exits with 0.
 */
enum exit_status script_run(
        const struct cli *cli, const struct config *config, const char *name, const char *const *arguments);

/*
 * Runs the script `name` with `input` and returns its JSON output, which the caller json_decref()s. On
 * failure, returns NULL and, with `reports_errors`, prints the script's error.
 */
json_t *script_query(const struct cli *cli, const struct config *config, const char *name,
        const char *argument, const char *input, bool reports_errors);

/* Runs the script `name` silently with `input`. Returns its output ("" on failure); the caller frees it. */
char *script_output(const struct cli *cli, const struct config *config, const char *name, struct bytes input);

/* Like script_run(), with `input` as the script's standard input. */
enum exit_status script_run_with_input(const struct cli *cli, const struct config *config, const char *name,
        const char *const *arguments, const char *input);

/*
 * Like script_run(), but in the background (see process_attach()). Prints an error and returns 0 on failure.
 */
pid_t script_attach(const struct cli *cli, const struct config *config, const char *name,
        const char *const *arguments, int *socket);

/* Runs the relay's driver with this verb (doc/dev/new-mail-server.md), and `input` as its standard input. */
enum exit_status script_run_driver(const struct cli *cli, const char *verb, const char *input);

/* Like script_run_driver(), but returns the JSON result, for json_decref(); or NULL after an error. */
json_t *script_query_driver(const struct cli *cli, const char *verb, const char *input);

/*
 * Runs a program from PATH with our standard output and error, and waits for it. It reads `input`, or our
 * standard input if that is NULL. Returns true if it exits with 0; prints nothing otherwise.
 * With --json, its output goes to standard error.
 */
bool run_program(const char *const *argv, const char *input);

/* Like run_program(), but returns the exit status, or -1 if the program did not exit. */
int run_for_status(const char *const *argv, const char *input);
