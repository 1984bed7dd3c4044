/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The steps of `meshctl friend add` that `meshctl init` takes too.
 */
#pragma once

#include "cli/cli.h"
#include "cli/keyline.h"

#define PASTE_BYTES_MAX (4 * KEYLINE_BYTES_MAX) /* a key line, and the chat message around it */

/*
 * Reads pasted text from standard input, after showing `prompt` on a terminal. Drops what does not fit.
 * Leaves none of the text behind: the rest would answer the next question, or go to root's shell.
 */
void friend_read_paste(const char *prompt, char text[PASTE_BYTES_MAX]);

/* Finds and parses the key line in `pasted`. If there is no valid one, prints why and returns false. */
bool friend_parse_key_line(const char *pasted, struct keyline *line);

/*
 * Writes the friend into the configuration and the managed VPN, and says so. Prints any error.
 *
 * `consent` says whether the friend may carry our mail. With REPLY_NONE an existing friend stays as it is.
 * For a new one the operator is asked if `may_ask`; otherwise it may not.
 */
enum exit_status friend_add(
        const struct cli *cli, const struct keyline *line, enum reply consent, bool may_ask);
