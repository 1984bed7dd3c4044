/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

struct keyed {
	uint8_t key[SORTED_KEY_SIZE];
	unsigned value;
};

static void keys_are_ordered_like_memcmp(void **state)
{
	static const uint8_t keys[][SORTED_KEY_SIZE] = {{0}, {[31] = 1}, {[7] = 1}, {1}, {0x80}};

	(void)state;
	for (size_t i = 1; i < ARRAY_COUNT(keys); i++) {
		assert_true(by_key(keys[i - 1], keys[i]) < 0);
		assert_true(by_key(keys[i], keys[i - 1]) > 0);
		assert_int_equal(by_key(keys[i], keys[i]), 0);
	}
}

static void dedupe_sorts_and_leaves_one_of_each(void **state)
{
	char names[][4] = {"eva", "ana", "luz", "ana", "eva"};

	(void)state;
	assert_int_equal(sorted_dedupe(names, ARRAY_COUNT(names), sizeof *names, by_name), 3);
	assert_memory_equal(names, "ana\0eva\0luz", 12);
	assert_int_equal(sorted_dedupe(NULL, 0, sizeof *names, by_name), 0);
}

static void a_search_finds_the_first_of_equal_elements(void **state)
{
	static const char *const names[] = {"ana", "eva", "eva", "luz"};

	(void)state;
	assert_ptr_equal(sorted_find(names, 4, sizeof *names, "eva", by_name_at), &names[1]);
	assert_null(sorted_find(names, 4, sizeof *names, "bea", by_name_at));
	assert_null(sorted_find(names, 4, sizeof *names, "zoe", by_name_at));
	assert_null(sorted_find(NULL, 0, sizeof *names, "ana", by_name_at));
	assert_int_equal(sorted_lower_bound(names, 4, sizeof *names, "ivo", by_name_at), 3);
}

static void get_or_insert_adds_each_key_once_and_in_order(void **state)
{
	static const uint8_t first_bytes[] = {3, 1, 2, 1};
	struct keyed *table = NULL;
	unsigned count = 0;

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(first_bytes); i++) {
		const uint8_t key[SORTED_KEY_SIZE] = {first_bytes[i]};
		struct keyed *element = sorted_get_or_insert(&table, &count, sizeof *table, key);

		element->value++;
	}
	assert_int_equal(count, 3);
	for (unsigned i = 0; i < count; i++) {
		assert_int_equal(table[i].key[0], i + 1);
		assert_int_equal(table[i].value, i == 0 ? 2 : 1);
	}
	free(table);
}

static int by_first_letter(const void *a, const void *b)
{
	return *(const char *)a - *(const char *)b;
}

static void find_next_resumes_from_last_position(void **state)
{
	static const char letters[] = "bdf";
	unsigned position = 0;

	(void)state;
	assert_null(sorted_find_next(letters, 3, 1, "a", by_first_letter, &position));
	assert_ptr_equal(sorted_find_next(letters, 3, 1, "d", by_first_letter, &position), &letters[1]);
	assert_ptr_equal(sorted_find_next(letters, 3, 1, "d", by_first_letter, &position), &letters[1]);
	assert_null(sorted_find_next(letters, 3, 1, "g", by_first_letter, &position));
	assert_int_equal(position, 3);
}

static void merging_puts_new_elements_after_equal_ones(void **state)
{
	char *pairs = NULL;
	unsigned count = 0;

	(void)state;
	sorted_merge(&pairs, &count, 2, "b1d1", 2, by_first_letter);
	sorted_merge(&pairs, &count, 2, "a2b2e2", 3, by_first_letter);
	assert_int_equal(count, 5);
	assert_memory_equal(pairs, "a2b1b2d1e2", 10);
	free(pairs);
}

UNIT_MAIN(T(find_next_resumes_from_last_position), T(merging_puts_new_elements_after_equal_ones),
        T(keys_are_ordered_like_memcmp), T(dedupe_sorts_and_leaves_one_of_each),
        T(a_search_finds_the_first_of_equal_elements), T(get_or_insert_adds_each_key_once_and_in_order))
