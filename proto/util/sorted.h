/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sorts arrays, and finds rows in sorted arrays. Most rows begin with the key or name by which they are
 * sorted. Pure.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* As qsort() takes it. */
typedef int (*order_fn)(const void *a, const void *b);

/* Of rows that begin with a key; with a domain's name or any other text; with a pointer to a text, when a
 * text is wanted. */
int by_key(const void *a, const void *b);
int by_name(const void *a, const void *b);
int by_name_at(const void *a, const void *b);
void sorted_sort(void *table, size_t count, size_t size, order_fn order);

/* The same, and of equal rows only one stays. How many are left. */
unsigned sorted_dedupe(void *table, size_t count, size_t size, order_fn order);

/* The place of the first row that isn't before `wanted`, which begins as rows do. */
unsigned sorted_lower_bound(const void *table, size_t count, size_t size, const void *wanted, order_fn order);

/* The first row that equals it; NULL: none does. */
void *sorted_find(const void *table, size_t count, size_t size, const void *wanted, order_fn order);

/* The row of a key in a list that array_add() made, whose rows begin with their keys; a new one of zeroes if
 * there is none. */
void *sorted_get_or_insert(void *list, unsigned *count, size_t size, const uint8_t *key);
