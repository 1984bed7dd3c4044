/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/assert.h"

#include <stdio.h>
#include <stdlib.h>

void invariant_failed(const char *condition, const char *file, int line)
{
	fprintf(stderr, "invariant failed: %s (%s:%d)\n", condition, file, line);
	abort();
}

void out_of_memory(const char *file, int line)
{
	fprintf(stderr, "out of memory (%s:%d)\n", file, line);
	_Exit(EXIT_FAILURE);
}
