/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/web/html.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/assert.h"
#include "store/codec/unicode.h"

static void write_escaped(FILE *out, const char *text)
{
	for (struct bytes rest = text_bytes(text); rest.length > 0;) {
		struct character character = unicode_take(&rest);
		struct bytes shown = character.code == '\n' ? character.bytes : unicode_shown(character);

		if (strchr("<>&\"'", shown.data[0]) != NULL)
			fprintf(out, "&#%d;", shown.data[0]);
		else
			fwrite(shown.data, 1, shown.length, out);
	}
}

/* If `*markup` starts with `conversion`, skips it and returns true. */
static bool skip_prefix(const char **markup, const char *conversion)
{
	size_t length = strlen(conversion);

	if (strncmp(*markup, conversion, length) != 0)
		return false;
	*markup += length;
	return true;
}

void html(FILE *out, const char *markup, ...)
{
	va_list arguments;

	va_start(arguments, markup);
	while (*markup != '\0') {
		if (*markup != '%') {
			fputc(*markup++, out);
		} else if (skip_prefix(&markup, "%s")) {
			write_escaped(out, va_arg(arguments, const char *));
		} else if (skip_prefix(&markup, "%d")) {
			fprintf(out, "%d", va_arg(arguments, int));
		} else if (skip_prefix(&markup, "%lld")) {
			fprintf(out, "%lld", va_arg(arguments, long long));
		} else if (skip_prefix(&markup, "%.0f")) {
			fprintf(out, "%.0f", va_arg(arguments, double));
		} else if (skip_prefix(&markup, "%.1f")) {
			fprintf(out, "%.1f", va_arg(arguments, double));
		} else {
			bool is_percent_sign = skip_prefix(&markup, "%%");

			INVARIANT(is_percent_sign);
			fputc('%', out);
		}
	}
	va_end(arguments);
}

void html_text(FILE *out, const char *format, ...)
{
	va_list arguments;
	char *text;
	int length;

	va_start(arguments, format);
	length = vasprintf(&text, format, arguments);
	va_end(arguments);
	MEMORY(length >= 0);
	write_escaped(out, text);
	free(text);
}

void html_quotation(FILE *out, const char *text)
{
	if (text[0] != '\0')
		html(out, "<q>%s</q>", text);
}
