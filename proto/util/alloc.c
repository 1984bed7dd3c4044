/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/alloc.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/assert.h"

enum { BUFFER_FIRST = 256 };

void *allocate(size_t count, size_t size)
{
	void *memory = calloc(count > 0 ? count : 1, size);

	MEMORY(memory != NULL);
	return memory;
}

void *array_copy(const void *list, size_t count, size_t size)
{
	void *copy = allocate(count + 1, size);

	if (count > 0)
		memcpy(copy, list, count * size);
	return copy;
}

void text_set(char **text, struct bytes to)
{
	free(*text);
	*text = array_copy(to.data, to.length, 1);
}

/* Returns the new place of what `list` points to. */
static uint8_t *resize(void *list, size_t size)
{
	void *old, *grown;

	memcpy(&old, list, sizeof old);
	grown = realloc(old, size);
	MEMORY(grown != NULL);
	memcpy(list, &grown, sizeof grown);
	return grown;
}

void *array_insert(void *list, unsigned *count, unsigned index, size_t size)
{
	bool is_full = (*count & (*count - 1)) == 0; /* at 0 and the powers of two */
	uint8_t *first, *at;

	if (is_full)
		resize(list, (*count > 0 ? 2 * (size_t)*count : 1) * size);
	memcpy(&first, list, sizeof first);
	at = first + index * size;
	memmove(at + size, at, (*count - index) * size);
	memset(at, 0, size);
	++*count;
	return at;
}

void *array_add(void *list, unsigned *count, size_t size)
{
	return array_insert(list, count, *count, size);
}

void buffer_reserve(void *buffer, size_t *capacity, size_t wanted)
{
	size_t room = *capacity > 0 ? *capacity : BUFFER_FIRST;

	while (room < wanted)
		room *= 2;
	if (room > *capacity)
		resize(buffer, room);
	*capacity = room;
}
