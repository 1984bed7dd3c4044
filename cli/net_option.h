/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * On a server that is in several nets, meshctl refuses a command without --net. So there the commands in our
 * messages get that option when they are translated (i18n.h), and no message has to know of it.
 *
 * A command for another machine stays as it is, since the net may have another name there. A line of an
 * English message is for another machine if it has one of the phrases in net_option.c, such as "ask".
 * translate() in cli/scripts/lib.sh does the same for the scripts.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Tests whether the `length` bytes of `word` are the first word of a command. After others, "meshctl" is
 * prose. */
typedef bool is_command_fn(const char *word, size_t length);

/* Gives all later messages the option "--net NET". */
void net_option_set(const char *net, is_command_fn *is_command);

/* Returns what the operator has to type before a command: "meshctl", or "meshctl --net NET". */
const char *net_option_command(void);

/*
 * Returns `text` with the option after each "meshctl" that begins a command for this machine. `english` is
 * the message of which `text` is a translation, line by line; with "", all commands are for this machine. The
 * result is `text` itself, or lasts until the process ends.
 */
const char *net_option_add(const char *text, const char *english);
