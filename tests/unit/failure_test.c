/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "proto/util/failure.h"

static void each_failure_is_recognized_by_its_reason(void **state)
{
	(void)state;
	for (enum failure failure = FAILURE_NONE + 1; failure < FAILURES; failure++)
		assert_int_equal(reason_parse(failure_reason(failure)).failure, failure);
}

static void a_subject_is_split_off(void **state)
{
	struct parsed_reason parsed = reason_parse("[fd66::21]:25: (no-route)");

	(void)state;
	assert_int_equal(parsed.failure, FAILURE_NO_ROUTE);
	assert_string_equal(parsed.subject, "[fd66::21]:25");
}

static void a_reply_is_never_a_failure(void **state)
{
	static const char *const replies[] = {
	        "", " ", "550 (timeout)", "550 host: (timeout)", "(timeout) 1", "(other)"};

	(void)state;
	for (size_t i = 0; i < sizeof replies / sizeof *replies; i++)
		assert_int_equal(reason_parse(replies[i]).failure, FAILURE_NONE);
}

UNIT_MAIN(cmocka_unit_test(each_failure_is_recognized_by_its_reason),
        cmocka_unit_test(a_subject_is_split_off), cmocka_unit_test(a_reply_is_never_a_failure))
