/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/common/output.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/common/i18n.h"
#include "cli/common/net_option.h"
#include "proto/util/assert.h"
#include "store/codec/unicode.h"

static const struct {
	const char *name; /* the "code" in JSON output */
	enum exit_status status;
} errors[] = {
        [ERROR_NONE] = {"failed", EXIT_FAILED}, /* a script failed and printed its own error */
        [ERROR_USAGE] = {"usage", EXIT_USAGE},
        [ERROR_INVALID_VALUE] = {"invalid_value", EXIT_USAGE},
        [ERROR_NOT_FOUND] = {"not_found", EXIT_USAGE},
        [ERROR_CONFLICT] = {"conflict", EXIT_USAGE},
        [ERROR_DECLINED] = {"declined", EXIT_FAILED},
        [ERROR_NO_NET] = {"no_net", EXIT_FAILED},
        [ERROR_NO_PERMISSION] = {"no_permission", EXIT_FAILED},
        [ERROR_CONFIG_INVALID] = {"config_invalid", EXIT_FAILED},
        [ERROR_NO_DAEMON] = {"no_daemon", EXIT_NO_DAEMON},
        [ERROR_FAILED] = {"failed", EXIT_FAILED},
};

/* Process-wide, like standard output itself. */
static struct {
	bool is_json, is_explained, has_result;
	enum error_code error;
	json_t *text, *remedy; /* message and fix for `error`; NULL if not valid UTF-8 */
} output;

void output_init(bool is_json, bool is_explained)
{
	output.is_json = is_json;
	output.is_explained = is_explained;
}

bool output_is_json(void)
{
	return output.is_json;
}

enum error_code output_error(void)
{
	return output.error;
}

enum exit_status error_exit_status(enum error_code code)
{
	return errors[code].status;
}

/* --- Text --- */

/* See https://no-color.org. */
static bool uses_color(FILE *out)
{
	const char *no_color = getenv("NO_COLOR"), *terminal = getenv("TERM");

	return (no_color == NULL || no_color[0] == '\0') && terminal != NULL &&
	       strcmp(terminal, "dumb") != 0 && isatty(fileno(out));
}

void print_escaped(FILE *out, const char *text)
{
	static const char marks[] = STYLE_END STYLE_STRONG STYLE_GOOD STYLE_WARNING STYLE_BAD;
	static const char *const sequences[] = {
	        "\033[0m", "\033[1m", "\033[1;32m", "\033[1;33m", "\033[1;31m"};
	bool has_color = uses_color(out);

	for (struct bytes rest = text_bytes(text); rest.length > 0;) {
		struct character character = unicode_take(&rest);
		bool is_layout = character.code == '\n' || character.code == '\t';
		struct bytes shown = is_layout ? character.bytes : unicode_shown(character);
		const char *mark = strchr(marks, character.bytes.data[0]);

		if (mark == NULL)
			fwrite(shown.data, 1, shown.length, out);
		else if (has_color)
			fputs(sequences[mark - marks], out);
	}
}

void print(const char *format, ...)
{
	va_list arguments;
	char *text;

	if (output.is_json)
		return;
	va_start(arguments, format);
	MEMORY(vasprintf(&text, format, arguments) >= 0);
	va_end(arguments);
	print_escaped(stdout, text);
	free(text);
}

enum reply ask_yes_or_no(const char *question)
{
	char answer[16] = "";
	bool is_answered;

	if (output.is_json)
		return REPLY_NONE;
	print(STYLE_STRONG "%s" STYLE_END " %s ", question, _("[y/N]"));
	fflush(stdout);
	is_answered = fgets(answer, sizeof answer, stdin) != NULL;
	if (!is_answered || !isatty(STDIN_FILENO))
		print("\n");
	answer[strcspn(answer, " \r\n")] = '\0';
	for (const char *const *yes = (const char *const[]){"y", "yes", "s", "si", "sí", NULL}; *yes != NULL;
	        yes++) {
		if (strcasecmp(answer, *yes) == 0)
			return REPLY_YES;
	}
	return is_answered ? REPLY_NO : REPLY_NONE;
}

bool confirm(const char *question, const char *remedy)
{
	enum reply reply = ask_yes_or_no(question);

	if (reply != REPLY_YES)
		fail_as(ERROR_DECLINED, reply == REPLY_NO ? "" : remedy, "%s", _("nothing was changed"));
	return reply == REPLY_YES;
}

/* --- JSON --- */

void print_json(json_t *result)
{
	MEMORY(result != NULL);
	if (output.is_json) {
		json_dumpf(result, stdout, JSON_COMPACT | JSON_ENSURE_ASCII | JSON_ENCODE_ANY);
		putchar('\n');
		output.has_result = true;
	}
	json_decref(result);
}

static json_t *error_to_json(void)
{
	json_t *error = json_pack("{s:s}", "code", errors[output.error].name);

	if (output.is_explained) {
		json_object_set(error, "text", output.text);
		json_object_set(error, "remedy", output.remedy);
	}
	return json_pack("{s:o}", "error", error);
}

bool output_fini(bool has_succeeded)
{
	if (!output.has_result)
		print_json(has_succeeded ? json_object() : error_to_json());
	json_decref(output.text);
	json_decref(output.remedy);
	if (fflush(stdout) == 0 && !ferror(stdout))
		return true;
	fprintf(stderr, "meshctl: %s\n", _("cannot write to standard output"));
	return false;
}

/* --- Errors --- */

__attribute__((format(printf, 3, 0))) static enum exit_status report(
        enum error_code code, const char *remedy, const char *format, va_list arguments)
{
	bool is_bare_command = strncmp(remedy, "meshctl ", strlen("meshctl ")) == 0;
	char *text;

	MEMORY(vasprintf(&text, format, arguments) >= 0);
	/* A bare command has not been through translate(), so it may still need --net. */
	if (is_bare_command)
		remedy = net_option_add(remedy);
	if (output.error == ERROR_NONE) {
		output.error = code;
		output.text = json_string(text);
		output.remedy = json_string(remedy);
	}
	fflush(stdout);
	print_escaped(stderr, STYLE_BAD "meshctl:" STYLE_END " ");
	print_escaped(stderr, text);
	fputc('\n', stderr);
	if (remedy[0] != '\0') {
		if (is_bare_command)
			fprintf(stderr, "%s\n  ", _("Try:"));
		print_escaped(stderr, remedy);
		fputc('\n', stderr);
	}
	free(text);
	return error_exit_status(code);
}

enum exit_status fail_as(enum error_code code, const char *remedy, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	enum exit_status status = report(code, remedy, format, arguments);

	va_end(arguments);
	return status;
}

enum exit_status fail(const char *remedy, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	enum exit_status status = report(ERROR_FAILED, remedy, format, arguments);

	va_end(arguments);
	return status;
}

enum exit_status fail_file(const char *path)
{
	int error = errno;

	if (error == ELOOP || error == ENOTDIR)
		return fail(_("Remove it and try again."),
		        _("%s is a symbolic link or has the wrong file type"), path);
	if ((error == EACCES || error == EPERM) && geteuid() != 0)
		return fail_as(
		        ERROR_NO_PERMISSION, _("Run this command as root."), "%s: %s", path, strerror(error));
	return fail(error == ENOENT ? "meshctl init" : "", "%s: %s", path, strerror(error));
}

enum plugin_status plugin_status_of(enum exit_status status)
{
	if (status == EXIT_OK)
		return PLUGIN_OK;
	if (status == EXIT_WARNING)
		return PLUGIN_WARNING;
	return status == EXIT_CRITICAL ? PLUGIN_CRITICAL : PLUGIN_UNKNOWN;
}
