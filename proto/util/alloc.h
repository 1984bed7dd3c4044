/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Allocation helpers and growable arrays. The process exits when out of memory (assert.h), so nothing here
 * returns NULL. Release all results with free().
 */
#pragma once

#include "proto/util/bytes.h"

#define ARRAY_COUNT(array) (sizeof(array) / sizeof(array)[0])

/* Returns zeroed memory for `count` elements of `size` bytes; `count` may be 0. */
void *allocate(size_t count, size_t size) __attribute__((returns_nonnull));

/* Returns a copy of `count` elements plus a zeroed terminator, so copying characters yields a C string. */
void *array_copy(const void *elements, size_t count, size_t size) __attribute__((returns_nonnull));

/* Frees `*text` (NULL is allowed) and replaces it with a NUL-terminated copy of `value`. */
void text_set(char **text, struct bytes value);

/*
 * array_add() appends a zeroed element, and array_insert() inserts one at `index` (0 to *count). Both
 * increment *count and return the element.
 *
 * `array` is the address of the array pointer, which may change. The capacity is implicit (the count rounded
 * up to a power of two), so the array must start as NULL and only grow through these functions. The caller
 * may reduce *count.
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
