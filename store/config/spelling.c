/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/spelling.h"

#include <string.h>

enum { LONG_NAME_LENGTH = 10 };

/* Skips the common prefix, then tries each kind of edit. The recursion is at most `edits` deep. */
static bool is_within(const char *a, const char *b, unsigned edits)
{
	while (*a != '\0' && *a == *b) {
		a++;
		b++;
	}
	if (*a == '\0' || *b == '\0')
		return strlen(a) + strlen(b) <= edits;
	if (edits == 0)
		return false;
	bool is_swap = a[0] == b[1] && a[1] == b[0];

	return is_within(a + 1, b, edits - 1) || is_within(a, b + 1, edits - 1) ||
	       is_within(a + 1, b + 1, edits - 1) || (is_swap && is_within(a + 2, b + 2, edits - 1));
}

bool spelling_is_near(const char *typed, const char *known)
{
	return strcmp(typed, known) != 0 && is_within(typed, known, strlen(typed) < LONG_NAME_LENGTH ? 1 : 2);
}
