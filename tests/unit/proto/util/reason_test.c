/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/util/reason.h"

static void a_reason_is_one_line_of_printable_ascii(void **state)
{
	char reason[REASON_SIZE], text[2 * REASON_SIZE];

	(void)state;
	sanitize_text(bytes_of("a\0\n\x1b\x7f\xc3\xb1 ~", 9), reason);
	assert_string_equal(reason, "a?????? ~");
	memset(text, 'x', sizeof text);
	sanitize_text(bytes_of(text, sizeof text), reason);
	assert_int_equal(strlen(reason), REASON_SIZE - 1);
}

UNIT_MAIN(T(a_reason_is_one_line_of_printable_ascii))
