/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The command table, which drives parsing, help and completion.
 *
 * To add a command, add an entry to command_table.c, a function in commands/, a paragraph in meshctl(1), and
 * its JSON output to doc/meshctl.schema.json.
 */
#pragma once

#include <limits.h>

#include "cli/common/cli.h"

enum command_group {
	GROUP_INSPECT,
	GROUP_MAIL,
	GROUP_SET_UP,
	GROUP_CONFIGURE,
	GROUP_STOP,
	GROUP_HIDDEN, /* omitted from help; run by the MTA, meshd, scripts and tests */
};

enum {
	MANY_ARGUMENTS = INT_MAX, /* max_arguments value for "unlimited" */
	COMMAND_EXAMPLES_MAX = 4,
};

struct command_option {
	const char *name;  /* "--since" */
	const char *value; /* placeholder for the argument, such as N_("TIME"); NULL for a flag */
	const char *help;
};

/* One command. Its help strings are stored in English and translated when printed. */
struct command {
	const char *name; /* "status", or a noun and a verb: "friend add". "NOUN" alone means "NOUN list" */
	enum exit_status (*run)(struct cli *cli);
	enum command_group group;
	/* The arguments for the usage line, or NULL. complete.c recognizes some placeholders. */
	const char *synopsis;
	unsigned min_arguments, max_arguments;
	const char *summary; /* at most 58 columns */
	const char *details; /* for `COMMAND --help`, or NULL; wrapped unless it contains newlines */
	struct command_option options[COMMAND_OPTIONS_MAX];
	const char *examples[COMMAND_EXAMPLES_MAX]; /* at least one, without the leading "meshctl " */
	bool needs_no_net;                          /* the command works before `init` */
	bool parses_own_options;                    /* its options stay in cli->argv */
	bool may_init;                              /* runs `init` if needed, and accepts its options */
	bool is_plugin; /* uses the exit statuses of a monitoring plugin; see plugin_status_of() */
};

/* Ends with an entry whose name is NULL. */
extern const struct command command_table[];

/* Options accepted by every command. Ends with an entry whose name is NULL. */
extern const struct command_option global_options[];

/* Looks up a one-word (`first`) or two-word (`first` `second`) command. Returns NULL if not found. */
const struct command *command_find(const char *first, const char *second);

/* Returns true if the name of `command` is `noun` followed by a verb, as in "friend add". */
bool command_has_noun(const struct command *command, const char *noun);

/* --- help.c --- */

/* Lists all commands or, if `noun` is not NULL, those whose first word is `noun` (such as "friend"). */
void help_print_list(const char *noun);

/* Prints the usage line, description, options and examples of one command. */
void help_print_command(const struct command *command);

/* Prints "usage: meshctl NAME OPTIONS ARGUMENTS". */
void help_print_usage(FILE *out, const struct command *command);

/* Prints the usage line of each command whose first word is `noun`. */
void help_print_usages(FILE *out, const char *noun);
