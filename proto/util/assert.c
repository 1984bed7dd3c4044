/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/assert.h"

#include <stdio.h>
#include <stdlib.h>

void invariant_failed(const char *text, const char *file, int line)
{
	fprintf(stderr, "invariant failed: %s (%s:%d)\n", text, file, line);
	abort();
}

void memory_lost(const char *file, int line)
{
	fprintf(stderr, "meshd: out of memory (%s:%d)\n", file, line);
	_Exit(EXIT_FAILURE);
}
