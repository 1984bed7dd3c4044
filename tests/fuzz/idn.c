/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/fuzz/idn.h"

#include <stdlib.h>

#include "agent/idn_filter.h"
#include "proto/smtp/smtp_command.h"
#include "proto/types/idn.h"
#include "tests/fuzz/fuzz.h"

/* Only a non-ASCII domain between "@" and ">" may change, and the new one must be valid. */
static void check_conversion(const char *before, const char *after)
{
	size_t start = 0;

	INVARIANT(strcmp(before, after) != 0);
	for (size_t i = 0; before[i] == after[i]; i++) {
		if (before[i] == '@')
			start = i + 1;
	}
	INVARIANT(start > 0 && !text_is_ascii(before + start));
	size_t length = strcspn(after + start, ">");
	const char *tail = after + start + length;

	INVARIANT(domain_check(after + start, length) == RESULT_OK);
	INVARIANT(tail[0] == '>' && strlen(tail) < strlen(before + start));
	INVARIANT(strcmp(before + strlen(before) - strlen(tail), tail) == 0);
}

/* A request gets either one well-formed netstring or no reply. */
static void check_request(char *request, size_t length)
{
	char *reply, *colon;
	size_t size;
	FILE *in = fmemopen(request, length, "r"), *out = open_memstream(&reply, &size);

	MEMORY(in != NULL && out != NULL);
	bool is_answered = idn_filter_serve(in, out);

	fclose(in);
	fclose(out);
	INVARIANT(is_answered == (size > 0));
	if (is_answered) {
		size_t declared = strtoul(reply, &colon, 10);

		INVARIANT(*colon == ':' && strlen(colon) == declared + 2 && reply[size - 1] == ',');
	}
	free(reply);
}

void fuzz_idn_filter(struct bytes input)
{
	char *text = fuzz_string(input), converted[COMMAND_LINE_MAX];

	if (command_to_ascii(text, converted))
		check_conversion(text, converted);
	check_request(text, strlen(text) + 1);
	free(text);
}
