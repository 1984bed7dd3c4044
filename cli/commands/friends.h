/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parts of `meshctl friend add` that `init` and `setup` share.
 */
#pragma once

#include "cli/common/cli.h"
#include "cli/common/keyline.h"

#define PASTE_BYTES_MAX (4 * KEYLINE_BYTES_MAX) /* a key line, and the chat message around it */

/*
 * Reads pasted text from standard input, showing `prompt` on a terminal. Excess input is discarded, because
 * it would otherwise answer the next prompt or be run by root's shell.
 */
void friend_read_paste(const char *prompt, char text[PASTE_BYTES_MAX]);

/* Finds and parses the key line in `pasted`. If there is no valid one, prints why and returns false. */
bool friend_parse_key_line(const char *pasted, struct keyline *line);

/*
 * Adds the friend to the configuration and the managed VPN, and prints the outcome.
 *
 * `consent` is whether the friend may carry our mail. With REPLY_NONE, an existing friend keeps the current
 * setting; for a new friend, the operator is prompted if `may_ask`, and otherwise consent is denied.
 */
enum exit_status friend_add(
        const struct cli *cli, const struct keyline *line, enum reply consent, bool may_ask);

/* Prints this server's key line, or an error. */
bool print_own_key_line(const struct cli *cli);

/* Prints our key line for a first friend. With `waits`, then prompts for theirs and adds it. */
enum exit_status friend_invite(const struct cli *cli, bool waits);
