/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/sorted.h"

#include <endian.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/types/key.h"

/* Keys look like chance: mostly the first eight bytes tell. */
int by_key(const void *a, const void *b)
{
	uint64_t left, right;

	memcpy(&left, a, sizeof left);
	memcpy(&right, b, sizeof right);
	if (left != right)
		return be64toh(left) < be64toh(right) ? -1 : 1;
	return memcmp(a, b, KEY_SIZE);
}

int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

int by_name_at(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, b);
}

/* What comes from a file or from ourselves mostly is in order. */
void sorted_sort(void *rows, size_t count, size_t size, order_fn order)
{
	const char *row = rows;
	size_t i = 1;

	for (; i < count && order(row, row + size) <= 0; i++)
		row += size;
	if (i < count)
		qsort(rows, count, size, order);
}

unsigned sorted_once(void *rows, size_t count, size_t size, order_fn order)
{
	char *first = rows;
	size_t kept = 0;

	sorted_sort(rows, count, size, order);
	for (size_t i = 0; i < count; i++) {
		if (kept == 0 || order(first + (kept - 1) * size, first + i * size) != 0)
			memmove(first + kept++ * size, first + i * size, size);
	}
	return (unsigned)kept;
}

unsigned sorted_place(const void *rows, size_t count, size_t size, const void *wanted, order_fn order)
{
	size_t low = 0, high = count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (order((const char *)rows + middle * size, wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return (unsigned)low;
}

void *sorted_find(const void *rows, size_t count, size_t size, const void *wanted, order_fn order)
{
	unsigned place = sorted_place(rows, count, size, wanted, order);
	uintptr_t row = (uintptr_t)rows + place * size;

	return place < count && order((const void *)row, wanted) == 0 ? (void *)row : NULL;
}

void *sorted_reach(void *list, unsigned *count, size_t size, const uint8_t *key)
{
	const void *rows;
	void *row;

	memcpy(&rows, list, sizeof rows);
	row = sorted_find(rows, *count, size, key, by_key);
	if (row == NULL) {
		row = array_insert(list, count, sorted_place(rows, *count, size, key, by_key), size);
		memcpy(row, key, KEY_SIZE);
	}
	return row;
}
