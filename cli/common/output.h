/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshctl's output: text, JSON and errors. All text is escaped, because names, reasons and file contents may
 * be untrusted.
 *
 * Commands call both print() and print_json(); --json selects which one produces output. With --json,
 * standard output is exactly one JSON value: the result or {"error": {"code": ...}}. See
 * doc/meshctl.schema.json.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/*
 * The result of a command. After fail(), fail_as() or fail_file(), the error's code decides the exit status
 * instead.
 */
enum exit_status {
	EXIT_OK,
	EXIT_FAILED,    /* the error has been printed */
	EXIT_USAGE,     /* bad input; nothing was changed */
	EXIT_NO_DAEMON, /* meshd does not answer */
	EXIT_WARNING,   /* only from status, check and doctor; see plugin_status_of() */
	EXIT_CRITICAL,
};

/* The exit statuses of a monitoring plugin (https://www.monitoring-plugins.org/doc/guidelines.html). */
enum plugin_status { PLUGIN_OK, PLUGIN_WARNING, PLUGIN_CRITICAL, PLUGIN_UNKNOWN };

/* Returns the exit status of status, check or doctor. Any error of the command itself is PLUGIN_UNKNOWN. */
enum plugin_status plugin_status_of(enum exit_status status);

enum error_code {
	ERROR_NONE,
	ERROR_USAGE,         /* a command, option or argument is unknown or missing */
	ERROR_INVALID_VALUE, /* an argument is malformed, or would make the configuration invalid */
	ERROR_NOT_FOUND,     /* no such friend, domain, file, etc. */
	ERROR_CONFLICT,      /* the command would overwrite existing configuration */
	ERROR_DECLINED,      /* the user did not confirm */
	ERROR_NO_NET,        /* `init` has not run */
	ERROR_NO_PERMISSION,
	ERROR_CONFIG_INVALID, /* a configuration file is invalid */
	ERROR_NO_DAEMON,
	ERROR_FAILED, /* anything else */
};

/*
 * Style markers to embed in a text. print_escaped() turns them into color on a terminal, and drops them
 * elsewhere. These bytes never occur in UTF-8, so no string from meshd's JSON can contain one.
 */
#define STYLE_END "\xf8"
#define STYLE_STRONG "\xf9"
#define STYLE_GOOD "\xfa"
#define STYLE_WARNING "\xfb"
#define STYLE_BAD "\xfc"

/* Selects text or JSON output. With `is_explained`, a JSON error also has "text" and "remedy". */
void output_init(bool is_json, bool is_explained);

/*
 * Ends the output. With --json, if print_json() was never called, prints {} after a success and the error
 * object otherwise. Returns false, after printing a message, if standard output could not be written.
 */
bool output_fini(bool has_succeeded);

/* Writes `text` with "?" for each invalid byte and invisible character, except newline and tab. */
void print_escaped(FILE *out, const char *text);

/* Like printf(), with the result escaped. Prints nothing with --json. */
void print(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* With --json, prints `result` as one line of ASCII. Always releases `result`. */
void print_json(json_t *result);

/* Returns true with --json. A child process's output must then stay out of standard output. */
bool output_is_json(void);

enum reply { REPLY_NONE, REPLY_NO, REPLY_YES };

/* Asks a translated `question`; the default is no. Returns REPLY_NONE at end of input or with --json. */
enum reply ask_yes_or_no(const char *question);

/*
 * Asks a yes/no `question`, already translated, and returns true for yes. Any other answer, the end of input,
 * and --json are reported as ERROR_DECLINED. `remedy` is shown only if no answer could be read.
 */
bool confirm(const char *question, const char *remedy);

/*
 * Prints "meshctl: MESSAGE" and then `remedy` to stderr, and returns error_exit_status(code). `remedy` is "",
 * translated sentences with commands on their own lines, or a bare "meshctl ..." command, which is printed
 * under "Try:". main() adds the usage line after ERROR_USAGE and ERROR_INVALID_VALUE.
 */
enum exit_status fail_as(enum error_code code, const char *remedy, const char *format, ...)
        __attribute__((format(printf, 3, 4)));

/* Like fail_as() with ERROR_FAILED. Not for bad input. */
enum exit_status fail(const char *remedy, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Like fail(), but reports errno after a failed operation on `path` and suggests a fix for common errors. */
enum exit_status fail_file(const char *path);

/* Returns the code of the first error that was reported. */
enum error_code output_error(void);

/* Maps an error code to an exit status. */
enum exit_status error_exit_status(enum error_code code);
