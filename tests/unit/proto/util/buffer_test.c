/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/util/buffer.h"

static void appends_bytes_strings_and_formats_of_any_length(void **state)
{
	struct buffer buffer = {.max = SIZE_MAX};

	(void)state;
	buffer_append(&buffer, NULL, 0);
	buffer_append(&buffer, "ab", 1);
	buffer_append_texts(&buffer, "b", "", "c");
	buffer_printf(&buffer, "%5000d", 7);
	assert_int_equal(buffer_bytes(&buffer).length, 5003);
	char *text = buffer_take_text(&buffer);

	assert_int_equal(strlen(text), 5003);
	assert_memory_equal(text, "abc ", 4);
	assert_string_equal(text + 5001, " 7");
	assert_int_equal(buffer.length, 0);
	free(text);
}

static void exceeding_the_bound_is_a_sticky_error(void **state)
{
	struct buffer buffer = {.max = 4};
	uint8_t *data;
	size_t length;

	(void)state;
	buffer_append(&buffer, "abc", 3);
	buffer_printf(&buffer, "%d", 42);
	buffer_append(&buffer, "d", 1);
	assert_int_equal(buffer.length, 3);
	assert_int_equal(buffer_take(&buffer, &data, &length), RESULT_TOO_LARGE);
	assert_null(data);
}

static void the_bound_itself_may_be_reached(void **state)
{
	struct buffer buffer = {.max = 2};

	(void)state;
	buffer_printf(&buffer, "%d", 42);
	assert_int_equal(buffer.error, RESULT_OK);
	buffer_fini(&buffer);
}

UNIT_MAIN(T(appends_bytes_strings_and_formats_of_any_length), T(exceeding_the_bound_is_a_sticky_error),
        T(the_bound_itself_may_be_reached))
