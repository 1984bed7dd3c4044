/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The shell files in /usr/share/meshd (env MESHD_SHARE overrides), which a person can read. The values that
 * they get are listed in cli/scripts/lib.sh.
 */
#pragma once

#include "cli/cli.h"

/* Prints all that a shell needs to set up this part: the values, lib.sh, what the parts of this mail server
 * share, and the part: setup/postfix.sh and setup/postfix-relay.sh, or setup/dns.sh. The shell begins only
 * when it has read all. */
enum exit_status script_setup(const struct cli *cli, const struct config *config, const char *part);

/* Runs such a file with the values in its environment, and these words (NULL at their end). EXIT_FAILED: it
 * wasn't content. */
enum exit_status script_run(
        const struct cli *cli, const struct config *config, const char *file, const char *const *words);

/* Runs the mail server's script with that word, and lines as its input. */
enum exit_status script_mail(const struct cli *cli, const char *word, const char *input);

/* Runs a program to its end. Its output is ours; `input` NULL: so is its input. Its exit status, -1: it
 * couldn't be run. */
int run(const char *const *arguments, const char *input);

/* Where a shell file is; false: it isn't there. */
bool script_find(const char *file, char path[PATH_SIZE]);
