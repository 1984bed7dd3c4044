/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Helpers for commands that query meshd and print the response.
 */
#pragma once

#include "cli/common/cli.h"
#include "cli/render/render.h"

/* Queries meshd. Returns EXIT_OK with a new reference to the response in `*view`, or prints an error. */
enum exit_status query_fetch(
        const struct cli *cli, const char *command, unsigned count, char *const *arguments, json_t **view);

/* Prints `view` as JSON or through `render`, escaping control characters, and frees it. Returns EXIT_OK. */
enum exit_status query_print(const struct cli *cli, render_fn *render, json_t *view);
