/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

static void allocates_zeroes_even_for_no_elements(void **state)
{
	uint32_t *none = allocate(0, sizeof *none), *three = allocate(3, sizeof *three);

	(void)state;
	assert_non_null(none);
	assert_int_equal(three[2], 0);
	free(none);
	free(three);
}

static void array_copy_terminates_strings(void **state)
{
	char *text = array_copy("abcdef", 3, 1);

	(void)state;
	assert_string_equal(text, "abc");
	text_set(&text, bytes_of("longer text", 6));
	assert_string_equal(text, "longer");
	text_set(&text, bytes_of(NULL, 0));
	assert_string_equal(text, "");
	free(text);
}

static void an_array_keeps_its_elements_while_it_grows(void **state)
{
	unsigned *numbers = NULL, count = 0;

	(void)state;
	for (unsigned i = 0; i < 100; i++)
		*(unsigned *)array_add(&numbers, &count, sizeof *numbers) = i + 1;
	assert_int_equal(*(unsigned *)array_insert(&numbers, &count, 50, sizeof *numbers), 0);
	assert_int_equal(count, 101);
	assert_int_equal(numbers[49], 50);
	assert_int_equal(numbers[51], 51);
	assert_int_equal(numbers[100], 100);
	free(numbers);
}

static void reserving_never_shrinks(void **state)
{
	char *bytes = NULL;
	size_t capacity = 0;

	(void)state;
	array_reserve(&bytes, &capacity, 1000);
	bytes[999] = 'x';
	array_reserve(&bytes, &capacity, 1);
	assert_int_equal(capacity, 1024);
	assert_int_equal(bytes[999], 'x');
	free(bytes);
}

UNIT_MAIN(T(allocates_zeroes_even_for_no_elements), T(array_copy_terminates_strings),
        T(an_array_keeps_its_elements_while_it_grows), T(reserving_never_shrinks))
