/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/sorted.h"

#include <endian.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "proto/types/key.h"
#include "proto/util/alloc.h"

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
void sorted_sort(void *table, size_t count, size_t size, order_fn order)
{
	const char *entry = table;
	size_t i = 1;

	for (; i < count && order(entry, entry + size) <= 0; i++)
		entry += size;
	if (i < count)
		qsort(table, count, size, order);
}

unsigned sorted_dedupe(void *table, size_t count, size_t size, order_fn order)
{
	char *first = table;
	size_t kept = 0;

	sorted_sort(table, count, size, order);
	for (size_t i = 0; i < count; i++) {
		if (kept == 0 || order(first + (kept - 1) * size, first + i * size) != 0)
			memmove(first + kept++ * size, first + i * size, size);
	}
	return (unsigned)kept;
}

unsigned sorted_lower_bound(const void *table, size_t count, size_t size, const void *wanted, order_fn order)
{
	size_t low = 0, high = count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (order((const char *)table + middle * size, wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return (unsigned)low;
}

void *sorted_find(const void *table, size_t count, size_t size, const void *wanted, order_fn order)
{
	unsigned index = sorted_lower_bound(table, count, size, wanted, order);
	uintptr_t entry = (uintptr_t)table + index * size;

	return index < count && order((const void *)entry, wanted) == 0 ? (void *)entry : NULL;
}

void *sorted_get_or_insert(void *list, unsigned *count, size_t size, const uint8_t *key)
{
	const void *table;
	void *entry;

	memcpy(&table, list, sizeof table);
	entry = sorted_find(table, *count, size, key, by_key);
	if (entry == NULL) {
		entry = array_insert(list, count, sorted_lower_bound(table, *count, size, key, by_key), size);
		memcpy(entry, key, KEY_SIZE);
	}
	return entry;
}
