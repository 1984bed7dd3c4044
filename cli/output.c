/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/output.h"

#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/i18n.h"
#include "proto/util/assert.h"

void print_escaped(FILE *out, const char *text)
{
	for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
		bool is_c0 = (*at < ' ' && *at != '\n' && *at != '\t') || *at == 0x7f;
		bool is_c1 = at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0; /* U+0080 to U+009F in UTF-8 */

		fputc(is_c0 || is_c1 ? '?' : *at, out);
		if (is_c1)
			at++;
	}
}

__attribute__((format(printf, 2, 0))) static void vprint(FILE *out, const char *format, va_list arguments)
{
	char *text;

	MEMORY(vasprintf(&text, format, arguments) >= 0);
	print_escaped(out, text);
	free(text);
}

void print(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vprint(stdout, format, arguments);
	va_end(arguments);
}

enum exit_status fail(const char *remedy, const char *format, ...)
{
	va_list arguments;

	fflush(stdout);
	fputs("meshctl: ", stderr);
	va_start(arguments, format);
	vprint(stderr, format, arguments);
	va_end(arguments);
	fputc('\n', stderr);
	if (remedy[0] != '\0') {
		fputs(_("To do: "), stderr);
		print_escaped(stderr, remedy);
		fputc('\n', stderr);
	}
	return EXIT_FAILED;
}

enum exit_status fail_file(const char *path)
{
	int error = errno;
	const char *remedy = "";

	if (error == ELOOP || error == ENOTDIR)
		return fail(_("remove it"), _("%s is a symbolic link, or has the wrong file type"), path);
	if ((error == EACCES || error == EPERM) && geteuid() != 0)
		remedy = _("type it as root");
	else if (error == ENOENT)
		remedy = "meshctl init";
	return fail(remedy, "%s: %s", path, strerror(error));
}

enum plugin_status plugin_status_of(enum exit_status status)
{
	if (status == EXIT_OK)
		return PLUGIN_OK;
	if (status == EXIT_WARNING)
		return PLUGIN_WARNING;
	return status == EXIT_CRITICAL ? PLUGIN_CRITICAL : PLUGIN_UNKNOWN;
}
