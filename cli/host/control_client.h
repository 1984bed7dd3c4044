/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshctl's client for the control socket (store/ipc/control_socket.h), including error reporting.
 */
#pragma once

#include <jansson.h>

#include "cli/common/cli.h"

/*
 * Sends one command and waits for the response. Prints nothing. The caller json_decref()s `*answer`.
 *
 * EXIT_OK          `*answer` is the result.
 * EXIT_FAILED      `*answer` is meshd's error object.
 * EXIT_NO_DAEMON   `*answer` is NULL, and errno says why: meshd is not running, access is denied, it does
 *                  not answer in time, or the response is not understood.
 */
enum exit_status client_call(
        const struct cli *cli, const char *command, unsigned count, char *const *arguments, json_t **answer);

/* Prints why client_call() returned EXIT_NO_DAEMON, according to errno. Returns EXIT_NO_DAEMON. */
enum exit_status client_fail(void);

/* Prints an error object returned by client_call(). Returns EXIT_FAILED. */
enum exit_status client_fail_with(const struct cli *cli, const json_t *error);

/*
 * Resolves a name or key prefix to one member. The operator's name for a friend takes precedence over names
 * that members chose themselves; any other ambiguous match fails.
 *
 * Returns EXIT_OK with the member in `*member`, which the caller json_decref()s; EXIT_FAILED if there is no
 * such member; or EXIT_NO_DAEMON. Prints nothing.
 */
enum exit_status client_find_member(const struct cli *cli, char *word, json_t **member);

/*
 * Returns the only member that matches `word`; the caller json_decref()s it. If none or several match, prints
 * the error and returns NULL.
 */
json_t *client_require_member(const struct cli *cli, char *word);
