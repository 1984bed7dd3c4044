/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sorted arrays: sort, deduplicate, binary search, insert. Pure.
 *
 * An element begins with the key or name by which it is sorted, so the same comparison function takes an
 * element or a bare key. Everywhere, `size` is that of one element, in bytes. The searches are inline, so
 * that the compiler can inline the comparison function too: the core spends much of its time in them.
 */
#pragma once

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

enum { SORTED_KEY_SIZE = 32 }; /* equal to KEY_SIZE; types/key.c asserts it */

/* A comparison function as for qsort(). */
typedef int (*order_fn)(const void *a, const void *b);

/* Compares elements that begin with SORTED_KEY_SIZE bytes, like memcmp(). */
static inline int by_key(const void *a, const void *b)
{
	return compare_key_bytes(a, b, SORTED_KEY_SIZE);
}

/* Compares elements that begin with a string in a char array, like strcmp(). */
static inline int by_name(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Compares an element that begins with a `const char *` to a bare string. For searching only. */
static inline int by_name_at(const void *element, const void *name)
{
	return strcmp(*(const char *const *)element, name);
}

/* Sorts in place, not stably. Takes linear time if the array is sorted already, as most are. */
void sorted_sort(void *array, size_t count, size_t size, order_fn order);

/* Sorts, and removes all but one of equal elements. Returns the new count. */
unsigned sorted_dedupe(void *array, size_t count, size_t size, order_fn order);

/* Returns the index of the first element that is not less than `wanted`, or `count`. */
static inline unsigned sorted_lower_bound(
        const void *array, size_t count, size_t size, const void *wanted, order_fn order)
{
	size_t low = 0, high = count;

	INVARIANT(array != NULL || count == 0);
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (order((const char *)array + middle * size, wanted) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return (unsigned)low;
}

/* Returns the first element that equals `wanted`, or NULL. */
static inline void *sorted_find(
        const void *array, size_t count, size_t size, const void *wanted, order_fn order)
{
	unsigned index = sorted_lower_bound(array, count, size, wanted, order);

	if (index == count)
		return NULL;
	INVARIANT(array != NULL);
	const char *element = (const char *)array + index * size;

	return order(element, wanted) == 0 ? unconst(element) : NULL;
}

/*
 * Returns the element with `key` of an array in by_key() order; inserts one, zeroed but for the key, if
 * there is none. `array` and `count` are as for array_insert(), and elements may move.
 */
void *sorted_get_or_insert(void *array, unsigned *count, size_t size, const uint8_t *key);

/*
 * Like sorted_find(), for a series of searches in ascending order, which together take linear time at most.
 * `*position` is 0 for the first search, and is left at the lower bound of `wanted`.
 */
void *sorted_find_next(
        const void *array, size_t count, size_t size, const void *wanted, order_fn order, unsigned *position);

/*
 * Adds the sorted elements of `more` to a sorted array, each after those that equal it. `array` points to the
 * array's pointer, which is replaced; the result must not be passed to array_insert().
 */
void sorted_merge(
        void *array, unsigned *count, size_t size, const void *more, unsigned more_count, order_fn order);
