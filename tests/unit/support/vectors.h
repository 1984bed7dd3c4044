/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads the files of tests/vectors (SPEC 14).
 */
#pragma once

#include <stdbool.h>
#include <stdio.h>

#include "proto/util/bytes.h"

enum { VECTOR_SIZE_MAX = 4096 };

struct vector {
	char name[64];
	char outcome[16]; /* "valid", "invalid" or "ignored" */
	uint8_t data[VECTOR_SIZE_MAX];
	size_t length;
};

/* Opens a file of vectors, such as "cards.txt", or aborts. The caller closes it. */
FILE *vectors_open(const char *name);

/* Reads the next vector. Returns false at the end of the file, and aborts on a bad line. */
bool vector_next(FILE *file, struct vector *out);

/* Reads the vector with this name, or aborts. */
void vector_load(const char *file_name, const char *name, struct vector *out);

/* Returns a view of the vector's bytes. */
struct bytes vector_bytes(const struct vector *vector);
