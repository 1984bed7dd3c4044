/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks meshd over its control socket. The protocol stands in agent/control/server.h.
 */
#pragma once

#include "cli/cli.h"

/* GOOD or FAILED as meshd says; *answer is its text, the caller's. NO_MESHD: it doesn't run, or we may not
 * ask; *answer is NULL and errno says why. */
enum status client_ask(
        const struct cli *cli, const char *command, unsigned count, char *const *words, char **answer);

/* Says why meshd couldn't be asked. NO_MESHD. */
enum status client_fail(const struct cli *cli);
