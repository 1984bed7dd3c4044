/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/socketmap.h"

#include <string.h>

/* Reads "LENGTH:TEXT," and stores TEXT as a string. Returns false if it is malformed or too long. */
static bool read_netstring(FILE *in, char *text, size_t size)
{
	size_t length = 0;
	int c;

	while ((c = getc(in)) >= '0' && c <= '9') {
		length = 10 * length + (size_t)(c - '0');
		if (length >= size)
			return false;
	}
	if (c != ':' || fread(text, 1, length, in) != length || getc(in) != ',')
		return false;
	text[length] = '\0';
	return true;
}

char *socketmap_read_key(FILE *in, char *request, size_t size)
{
	char *space = read_netstring(in, request, size) ? strchr(request, ' ') : NULL; /* "TABLE KEY" */

	return space != NULL ? space + 1 : NULL;
}

bool socketmap_reply(FILE *out, const char *value)
{
	int written = value != NULL ? fprintf(out, "%zu:OK %s,", strlen("OK ") + strlen(value), value)
	                            : fputs("9:NOTFOUND ,", out);

	return written >= 0 && fflush(out) == 0;
}
