/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/vectors.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "proto/util/assert.h"

FILE *vectors_open(const char *name)
{
	const char *directory = getenv("VECTORS_DIR"); /* set by meson */
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s/%s", directory != NULL ? directory : "tests/vectors", name);
	FILE *file = fopen(path, "r");

	INVARIANT(file != NULL);
	return file;
}

bool vector_next(FILE *file, struct vector *out)
{
	char hex[2 * VECTOR_SIZE_MAX + 1];
	int count = fscanf(file, "%63s %15s %8192s", out->name, out->outcome, hex);

	if (count == EOF)
		return false;
	INVARIANT(count == 3);
	int status = sodium_hex2bin(out->data, sizeof out->data, hex, strlen(hex), NULL, &out->length, NULL);

	INVARIANT(status == 0);
	return true;
}

void vector_load(const char *file_name, const char *name, struct vector *out)
{
	FILE *file = vectors_open(file_name);
	bool is_found = false;

	while (!is_found && vector_next(file, out))
		is_found = strcmp(out->name, name) == 0;
	fclose(file);
	INVARIANT(is_found);
}

struct bytes vector_bytes(const struct vector *vector)
{
	return bytes_of(vector->data, vector->length);
}
