/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What meshctl writes to the terminal: messages and errors. All text is escaped, since a name, a reason or
 * a file's content may come from somebody else.
 */
#pragma once

#include <stdio.h>

/* The result of a command, which is also meshctl's exit status, unless the command is a monitoring plugin. */
enum exit_status {
	EXIT_OK,
	EXIT_FAILED,    /* the error has been printed */
	EXIT_USAGE,     /* main() prints the command's synopsis */
	EXIT_NO_DAEMON, /* meshd does not answer */
	EXIT_WARNING,   /* only of a plugin: something is untested, or needs the operator */
	EXIT_CRITICAL,  /* only of a plugin: something is broken */
};

/* The exit statuses of `status`, `check` and `doctor` (Monitoring Plugins Development Guidelines). */
enum plugin_status { PLUGIN_OK, PLUGIN_WARNING, PLUGIN_CRITICAL, PLUGIN_UNKNOWN };

/* Returns the exit status of a plugin that has ended with `status`. Each error is PLUGIN_UNKNOWN. */
enum plugin_status plugin_status_of(enum exit_status status);

/* Writes `text` with each C0 or C1 control character, except newline and tab, replaced by "?". */
void print_escaped(FILE *out, const char *text);

/* Like printf(), with the result escaped. */
void print(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Prints "meshctl: MESSAGE" and, unless `remedy` is "", "To do: REMEDY" to stderr. Returns EXIT_FAILED. */
enum exit_status fail(const char *remedy, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Like fail(), for errno after an operation on `path`, with a remedy for the common errors. */
enum exit_status fail_file(const char *path);
