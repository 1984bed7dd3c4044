/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/idn_filter.h"

#include "proto/smtp/smtp_command.h"

/* Reads "LENGTH:TEXT," and stores TEXT as a string. Returns false if it is malformed or too long. */
static bool read_netstring(FILE *in, char text[COMMAND_LINE_MAX])
{
	size_t length = 0;
	int c;

	while ((c = getc(in)) >= '0' && c <= '9') {
		length = 10 * length + (size_t)(c - '0');
		if (length >= COMMAND_LINE_MAX)
			return false;
	}
	if (c != ':' || fread(text, 1, length, in) != length || getc(in) != ',')
		return false;
	text[length] = '\0';
	return true;
}

static bool write_reply(FILE *out, const char *status, const char *value)
{
	return fprintf(out, "%zu:%s %s,", strlen(status) + 1 + strlen(value), status, value) > 0 &&
	       fflush(out) == 0;
}

bool idn_filter_serve(FILE *in, FILE *out)
{
	char request[COMMAND_LINE_MAX], converted[COMMAND_LINE_MAX];

	if (!read_netstring(in, request))
		return false;
	const char *space = strchr(request, ' '); /* the request is "TABLE KEY" */

	if (space == NULL)
		return false;
	if (!command_to_ascii(space + 1, converted))
		return write_reply(out, "NOTFOUND", "");
	return write_reply(out, "OK", converted);
}
