/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * On a machine with several networks, meshctl requires --net. To keep the commands in our messages runnable,
 * translate() (i18n.h) inserts that option into each of them.
 *
 * A command meant for another machine must not get the option, because the network may have a different name
 * there. Write such a command as "{remote}meshctl COMMAND", in translations too. The marker is never printed.
 * translate() in cli/scripts/lib.d/messages.sh does the same for the scripts.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Tests whether the first `length` bytes of `word` are a command name, to tell commands from prose. */
typedef bool is_command_fn(const char *word, size_t length);

/* Adds "--net NET" to the commands in all later messages. */
void net_option_set(const char *net, is_command_fn *is_command);

/* Returns the command prefix for this machine: "meshctl" or "meshctl --net NET". */
const char *net_option_command(void);

/*
 * Returns `text` with --net added to local commands and the {remote} markers removed. Apply it only once: a
 * second pass would treat remote commands as local. The result is `text` itself or is valid until exit.
 */
const char *net_option_add(const char *text);
