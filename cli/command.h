/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The table of meshctl's commands. Parsing, help and completion are all derived from it.
 *
 * A new command is one entry in command_table.c, one function in commands/, a paragraph in meshctl(1), and
 * the shape of its JSON in doc/meshctl.schema.json.
 */
#pragma once

#include "cli/cli.h"

enum command_group {
	GROUP_INSPECT,
	GROUP_MAIL,
	GROUP_SET_UP,
	GROUP_CONFIGURE,
	GROUP_STOP,
	GROUP_HIDDEN, /* for the MTA, meshd, the scripts and the tests */
};

enum {
	MANY_ARGUMENTS = 1000, /* as max_arguments */
	COMMAND_EXAMPLES_MAX = 4,
};

struct command_option {
	const char *name;  /* "--since" */
	const char *value; /* its placeholder, such as N_("TIME"); NULL: it takes no value */
	const char *help;
};

/* All texts are untranslated. */
struct command {
	const char *name; /* "status", or a noun and a verb: "friend add". "NOUN" alone means "NOUN list" */
	enum exit_status (*run)(struct cli *cli);
	enum command_group group;
	const char *synopsis; /* of the arguments; NULL: none. complete.c knows some of the placeholders */
	unsigned min_arguments, max_arguments;
	const char *summary; /* at most 58 columns */
	const char *details; /* one paragraph for `COMMAND --help`; NULL: none */
	struct command_option options[COMMAND_OPTIONS_MAX];
	const char *examples[COMMAND_EXAMPLES_MAX]; /* at least one; each is what follows "meshctl " */
	bool needs_no_net;                          /* it works before `init` */
	bool parses_own_options;                    /* they are passed among its arguments */
	bool is_plugin; /* it exits as a monitoring plugin does; see plugin_status_of() */
};

/* Ends with an entry whose name is NULL. */
extern const struct command command_table[];

/* The options of every command. Ends with an entry whose name is NULL. */
extern const struct command_option global_options[];

/* Returns the command that is named `first`, or `first` and `second`; NULL if there is none. */
const struct command *command_find(const char *first, const char *second);

/* Returns true if `command` is `noun` followed by a verb. */
bool command_has_noun(const struct command *command, const char *noun);

/* --- help.c --- */

/* Lists all commands or, unless `noun` is NULL, those of that noun. */
void help_print_list(const char *noun);

/* Prints the form, description, options and examples of one command. */
void help_print_command(const struct command *command);

/* Prints "usage: meshctl NAME OPTIONS ARGUMENTS". */
void help_print_usage(FILE *out, const struct command *command);

/* Prints the same for each command of `noun`. */
void help_print_usages(FILE *out, const char *noun);
