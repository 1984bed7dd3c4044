/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/cli.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void put_text(FILE *out, const char *text)
{
	const unsigned char *at = (const unsigned char *)text;

	for (; *at != '\0'; at++) {
		bool is_wide_control = at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0;

		fputc((*at < ' ' && *at != '\n' && *at != '\t') || *at == 0x7f || is_wide_control ? '?' : *at,
		        out);
		at += is_wide_control;
	}
}

static void put_format(FILE *out, const char *format, va_list arguments)
        __attribute__((format(printf, 2, 0)));
static void put_format(FILE *out, const char *format, va_list arguments)
{
	char *text = NULL;

	if (vasprintf(&text, format, arguments) >= 0)
		put_text(out, text);
	free(text);
}

void tell(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	put_format(stdout, format, arguments);
	va_end(arguments);
}

enum status fail(const char *remedy, const char *format, ...)
{
	va_list arguments;

	fflush(stdout);
	fputs("meshctl: ", stderr);
	va_start(arguments, format);
	put_format(stderr, format, arguments);
	va_end(arguments);
	fputc('\n', stderr);
	if (remedy[0] == '\0')
		return FAILED;
	fputs(_("To do: "), stderr);
	put_text(stderr, remedy);
	fputc('\n', stderr);
	return FAILED;
}

enum status fail_file(const char *path)
{
	int error = errno;
	bool is_rights = (error == EACCES || error == EPERM) && geteuid() != 0;

	if (error == ELOOP || error == ENOTDIR)
		return fail(_("remove it"), _("%s is a symbolic link, or something else than it should be"),
		        path);
	return fail(is_rights         ? _("type it as root")
	            : error == ENOENT ? "meshctl init"
	                              : "",
	        "%s: %s", path, strerror(error));
}

bool load_config(const struct cli *cli, struct config *out)
{
	struct fault fault;

	if (config_load(cli->paths.etc, NULL, out, &fault) == RESULT_OK)
		return true;
	fail(fault.remedy, "%s", fault_text(&cli->paths, &fault).text);
	return false;
}

bool read_domain(const char *word, char out[DOMAIN_LENGTH_MAX + 1])
{
	size_t length = strlen(word);
	const char *wrong;

	if (length > 1 && word[length - 1] == '.')
		length--;
	snprintf(out, DOMAIN_LENGTH_MAX + 1, "%.*s", (int)length, word);
	for (char *at = out; *at != '\0'; at++)
		*at = *at >= 'A' && *at <= 'Z' ? (char)(*at + 32) : *at;
	wrong = domain_fault(out, length);
	if (wrong != NULL)
		fail("", "%s: %s", word, wrong);
	return wrong == NULL;
}
