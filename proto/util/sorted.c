/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/sorted.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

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

void *sorted_insert(void *array, unsigned *count, size_t size, const void *key, order_fn order)
{
	const void *elements;

	memcpy(&elements, array, sizeof elements);
	return array_insert(array, count, sorted_lower_bound(elements, *count, size, key, order), size);
}

void *sorted_get_or_insert(void *array, unsigned *count, size_t size, const uint8_t *key)
{
	const void *elements;
	void *element;

	memcpy(&elements, array, sizeof elements);
	element = sorted_find(elements, *count, size, key, by_key);
	if (element == NULL) {
		element = sorted_insert(array, count, size, key, by_key);
		memcpy(element, key, SORTED_KEY_SIZE);
	}
	return element;
}

/*
 * Returns the lower bound of `wanted` from index `first` on. Uses exponential search, so the time is
 * logarithmic in the distance from `first` to the result.
 */
static unsigned gallop(
        const char *array, size_t count, size_t size, const void *wanted, order_fn order, size_t first)
{
	size_t step = 1;

	while (first + step <= count && order(array + (first + step - 1) * size, wanted) < 0) {
		first += step;
		step *= 2;
	}
	if (first == count)
		return (unsigned)count;
	if (first + step <= count)
		count = first + step - 1;
	return (unsigned)first + sorted_lower_bound(array + first * size, count - first, size, wanted, order);
}

void *sorted_find_next(
        const void *array, size_t count, size_t size, const void *wanted, order_fn order, unsigned *position)
{
	const char *element;

	*position = gallop(array, count, size, wanted, order, *position);
	if (*position == count)
		return NULL;
	element = (const char *)array + *position * size;
	return order(element, wanted) == 0 ? unconst(element) : NULL;
}

void sorted_merge(
        void *array, unsigned *count, size_t size, const void *more, unsigned more_count, order_fn order)
{
	char *old, *merged;
	size_t from_old = 0;

	if (more_count == 0)
		return;
	memcpy(&old, array, sizeof old);
	merged = allocate((size_t)*count + more_count, size);
	for (size_t i = 0; i < more_count; i++) {
		const char *next = (const char *)more + i * size;
		size_t end = gallop(old, *count, size, next, order, from_old);

		while (end < *count && order(old + end * size, next) == 0)
			end++;
		if (end > from_old)
			memcpy(merged + (from_old + i) * size, old + from_old * size,
			        (end - from_old) * size);
		memcpy(merged + (end + i) * size, next, size);
		from_old = end;
	}
	if (*count > from_old)
		memcpy(merged + (from_old + more_count) * size, old + from_old * size,
		        (*count - from_old) * size);
	free(old);
	memcpy(array, &merged, sizeof merged);
	*count += more_count;
}
