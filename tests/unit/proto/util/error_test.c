/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <string.h>

#include "proto/util/error.h"

static void every_result_has_its_own_one_word_name(void **state)
{
	(void)state;
	for (enum result result = RESULT_OK; result < RESULT_COUNT; result++) {
		assert_null(strchr(result_name(result), ' '));
		for (enum result other = RESULT_OK; other < result; other++)
			assert_string_not_equal(result_name(result), result_name(other));
	}
}

UNIT_MAIN(T(every_result_has_its_own_one_word_name))
