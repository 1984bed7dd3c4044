/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/spelling.h"

#include <string.h>

enum { SHORT_LENGTH = 10 };

/* What both begin with is right. At the first difference each kind of slip is tried. */
static bool is_within(const char *a, const char *b, unsigned slips)
{
	while (*a != '\0' && *a == *b)
		a++, b++;
	if (*a == '\0' || *b == '\0')
		return strlen(a) + strlen(b) <= slips;
	return slips > 0 && (is_within(a + 1, b, slips - 1) || is_within(a, b + 1, slips - 1) ||
	                            is_within(a + 1, b + 1, slips - 1) ||
	                            (a[0] == b[1] && a[1] == b[0] && is_within(a + 2, b + 2, slips - 1)));
}

bool spelling_is_near(const char *written, const char *meant)
{
	return strcmp(written, meant) != 0 &&
	       is_within(written, meant, strlen(written) < SHORT_LENGTH ? 1 : 2);
}
