/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Memory, and arrays and buffers that grow. A process that gets none ends (proto/util/assert.h). Pure.
 * `list` and `buffer` are the addresses of the pointers, which begin as NULL and are the caller's to free().
 */
#pragma once

#include "proto/util/bytes.h"

/* Zeroes, for free(). */
void *allocate(size_t count, size_t size) __attribute__((returns_nonnull));

/* A copy, for free(). An element of zeroes stands behind it, so that text ends there. */
void *array_copy(const void *list, size_t count, size_t size) __attribute__((returns_nonnull));

/* Gives `*text` a copy of these bytes, for free(). What it had before is freed. */
void text_set(char **text, struct bytes to);

/* A new element of zeroes, at the end or at a place. The list must have got all its room here: it doubles. */
void *array_add(void *list, unsigned *count, size_t size) __attribute__((returns_nonnull));
void *array_insert(void *list, unsigned *count, unsigned index, size_t size) __attribute__((returns_nonnull));

/* Room for so many bytes. */
void buffer_reserve(void *buffer, size_t *capacity, size_t wanted);
