/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/sorted.h"

#include <endian.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"

/* Keys are random, so the first 8 bytes nearly always decide. This is faster than calling memcmp(). */
int by_key(const void *a, const void *b)
{
	uint64_t left, right;

	memcpy(&left, a, sizeof left);
	memcpy(&right, b, sizeof right);
	if (left != right)
		return be64toh(left) < be64toh(right) ? -1 : 1;
	return memcmp(a, b, SORTED_KEY_SIZE);
}

int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

int by_name_at(const void *element, const void *name)
{
	return strcmp(*(const char *const *)element, name);
}

void sorted_sort(void *array, size_t count, size_t size, order_fn order)
{
	const char *element = array;
	size_t i = 1;

	for (; i < count && order(element, element + size) <= 0; i++)
		element += size;
	if (i < count)
		qsort(array, count, size, order);
}

unsigned sorted_dedupe(void *array, size_t count, size_t size, order_fn order)
{
	char *first = array;
	size_t unique = 0;

	sorted_sort(array, count, size, order);
	for (size_t i = 0; i < count; i++) {
		if (unique == 0 || order(first + (unique - 1) * size, first + i * size) != 0)
			memmove(first + unique++ * size, first + i * size, size);
	}
	return (unsigned)unique;
}

unsigned sorted_lower_bound(const void *array, size_t count, size_t size, const void *wanted, order_fn order)
{
	size_t low = 0, high = count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (order((const char *)array + middle * size, wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return (unsigned)low;
}

void *sorted_find(const void *array, size_t count, size_t size, const void *wanted, order_fn order)
{
	unsigned index = sorted_lower_bound(array, count, size, wanted, order);

	if (index == count)
		return NULL;
	const char *element = (const char *)array + index * size;

	return order(element, wanted) == 0 ? unconst(element) : NULL;
}

void *sorted_get_or_insert(void *array, unsigned *count, size_t size, const uint8_t *key)
{
	const void *elements;
	void *element;

	memcpy(&elements, array, sizeof elements);
	element = sorted_find(elements, *count, size, key, by_key);
	if (element == NULL) {
		element = array_insert(
		        array, count, sorted_lower_bound(elements, *count, size, key, by_key), size);
		memcpy(element, key, SORTED_KEY_SIZE);
	}
	return element;
}

void *sorted_find_next(
        const void *array, size_t count, size_t size, const void *wanted, order_fn order, unsigned *position)
{
	for (; *position < count; ++*position) {
		const char *element = (const char *)array + *position * size;
		int result = order(element, wanted);

		if (result >= 0)
			return result == 0 ? unconst(element) : NULL;
	}
	return NULL;
}

void sorted_merge(
        void *array, unsigned *count, size_t size, const void *more, unsigned more_count, order_fn order)
{
	char *old, *merged;
	size_t from_old = 0, from_more = 0;

	if (more_count == 0)
		return;
	memcpy(&old, array, sizeof old);
	merged = allocate((size_t)*count + more_count, size);
	while (from_old < *count || from_more < more_count) {
		char *to = merged + (from_old + from_more) * size;
		const char *next = (const char *)more + from_more * size;

		if (from_more == more_count || (from_old < *count && order(old + from_old * size, next) <= 0))
			memcpy(to, old + from_old++ * size, size);
		else
			memcpy(to, (const char *)more + from_more++ * size, size);
	}
	free(old);
	memcpy(array, &merged, sizeof merged);
	*count += more_count;
}
