/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The length limit on an SMTP command whose domain grows when it is converted to ASCII.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/smtp/smtp_command.h"

#define UNICODE "RCPT TO:<a@ñandú.test> X="
#define ASCII "RCPT TO:<a@xn--and-6ma2c.test> X="

static void converts_a_command_only_if_its_parameters_still_fit(void **state)
{
	const int room = COMMAND_LINE_MAX - sizeof ASCII;
	char command[COMMAND_LINE_MAX], expected[COMMAND_LINE_MAX], converted[COMMAND_LINE_MAX];

	(void)state;
	snprintf(command, sizeof command, UNICODE "%0*d", room, 1);
	snprintf(expected, sizeof expected, ASCII "%0*d", room, 1);
	assert_true(command_to_ascii(command, converted));
	assert_string_equal(converted, expected);
	snprintf(command, sizeof command, UNICODE "%0*d", room + 1, 1);
	assert_false(command_to_ascii(command, converted));
}

UNIT_MAIN(cmocka_unit_test(converts_a_command_only_if_its_parameters_still_fit))
