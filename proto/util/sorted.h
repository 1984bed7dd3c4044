/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sorted arrays: sort, deduplicate, binary search, insert. Pure.
 *
 * Each element starts with its sort key, so one comparison function works for both elements and bare keys.
 * `size` is always the element size in bytes. The searches are hot paths, and are inline so that the compiler
 * can inline the comparison too.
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

/* Compares two elements that begin with a `const char *`. */
static inline int by_first_text(const void *a, const void *b)
{
	return by_name_at(a, *(const char *const *)b);
}

/* Sorts in place, not stably. Takes linear time if the array is sorted already, as most are. */
void sorted_sort(void *array, size_t count, size_t size, order_fn order);

/* Sorts and removes duplicates. Returns the new count. */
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
 * Finds `key` in an array sorted with by_key(), inserting an otherwise zeroed element if it is missing.
 * `array` and `count` are as for array_insert(), and elements may move.
 */
void *sorted_get_or_insert(void *array, unsigned *count, size_t size, const uint8_t *key);

/* Like array_insert(), at the position where `key` belongs. The caller stores the key in the new element. */
void *sorted_insert(void *array, unsigned *count, size_t size, const void *key, order_fn order)
        __attribute__((returns_nonnull));

/*
 * Like sorted_find(), for a series of searches in ascending order, which together take linear time at most.
 * `*position` is 0 for the first search, and is left at the lower bound of `wanted`.
 */
void *sorted_find_next(
        const void *array, size_t count, size_t size, const void *wanted, order_fn order, unsigned *position);

/*
 * Merges sorted `more` into a sorted array, placing new elements after equal ones. `array` is the address of
 * the array pointer, which is replaced. The result must not be passed to array_insert().
 */
void sorted_merge(
        void *array, unsigned *count, size_t size, const void *more, unsigned more_count, order_fn order);
