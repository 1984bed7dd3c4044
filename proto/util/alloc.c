/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/alloc.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/assert.h"

enum { INITIAL_CAPACITY = 256 };

void *allocate(size_t count, size_t size)
{
	void *memory = calloc(count > 0 ? count : 1, size);

	MEMORY(memory != NULL);
	return memory;
}

void *array_copy(const void *elements, size_t count, size_t size)
{
	uint8_t *copy = malloc((count + 1) * size); /* cannot overflow: `elements` are already in memory */

	MEMORY(copy != NULL);
	if (count > 0)
		memcpy(copy, elements, count * size);
	memset(copy + count * size, 0, size);
	return copy;
}

void text_set(char **text, struct bytes value)
{
	free(*text);
	*text = array_copy(value.data, value.length, 1);
}

/* Reallocates `*array`. The pointer is copied with memcpy(), since its real type is not known here. */
static void resize(void *array, size_t size)
{
	void *old, *grown;

	memcpy(&old, array, sizeof old);
	grown = realloc(old, size);
	MEMORY(grown != NULL);
	memcpy(array, &grown, sizeof grown);
}

void *array_insert(void *array, unsigned *count, unsigned index, size_t size)
{
	bool is_full = (*count & (*count - 1)) == 0; /* at 0 and the powers of two */
	uint8_t *first, *at;

	if (is_full)
		resize(array, (*count > 0 ? 2 * (size_t)*count : 1) * size);
	memcpy(&first, array, sizeof first);
	at = first + index * size;
	memmove(at + size, at, (*count - index) * size);
	memset(at, 0, size);
	++*count;
	return at;
}

void *array_add(void *array, unsigned *count, size_t size)
{
	return array_insert(array, count, *count, size);
}

void array_reserve(void *array, size_t *capacity, size_t wanted)
{
	size_t size = *capacity > 0 ? *capacity : INITIAL_CAPACITY;

	while (size < wanted)
		size *= 2;
	if (size > *capacity)
		resize(array, size);
	*capacity = size;
}
