/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Allocation that cannot fail, and growing arrays. Without memory the process exits (assert.h), so no
 * function here returns NULL. The caller releases every result with free().
 */
#pragma once

#include "proto/util/bytes.h"

#define ARRAY_COUNT(array) (sizeof(array) / sizeof(array)[0])

/* Returns zeroed memory for `count` elements of `size` bytes; `count` may be 0. */
void *allocate(size_t count, size_t size) __attribute__((returns_nonnull));

/* Returns a copy of `count` elements, followed by one zeroed element, so a copy of characters is a string. */
void *array_copy(const void *elements, size_t count, size_t size) __attribute__((returns_nonnull));

/* Frees `*text` (NULL is allowed) and replaces it with a NUL-terminated copy of `value`. */
void text_set(char **text, struct bytes value);

/*
 * array_add() appends a zeroed element; array_insert() inserts one at `index` (0 to *count). Both increment
 * *count, and return the element.
 *
 * `array` is the address of the pointer to the elements, which may move. The capacity is not stored: it is
 * the count rounded up to a power of two. So the array must start as NULL and grow only by these functions.
 * The caller may lower *count.
 */
void *array_add(void *array, unsigned *count, size_t size) __attribute__((returns_nonnull));
void *array_insert(void *array, unsigned *count, unsigned index, size_t size)
        __attribute__((returns_nonnull));

/* Grows a byte array to at least `wanted` bytes. `array` is the address of its pointer, initially NULL. */
void array_reserve(void *array, size_t *capacity, size_t wanted);

/* Drops const, for the owner of memory that others see as read-only, and for APIs that lack const. */
static inline void *unconst(const void *pointer)
{
	return (void *)(uintptr_t)pointer;
}
