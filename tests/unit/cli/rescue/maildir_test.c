/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#undef fail /* cli/output.h has a function of that name */
#include "cli/rescue/maildir.h"

enum { NOON_S = 1798632000, UNKNOWN = 7 }; /* 30 December 2026, 12:00 UTC */

static time_t arrival_of(const char *message)
{
	return message_arrival_s(text_bytes(message), UNKNOWN);
}

static void the_arrival_is_read_in_the_zone_of_the_relay(void **state)
{
	(void)state;
	assert_int_equal(arrival_of("Received: by a;\n\tWed, 30 Dec 2026 12:00:00 +0000 (UTC)\n"), NOON_S);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 17:45:00 +0545\n"), NOON_S);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 08:30:00 -0330\n"), NOON_S);
}

static void without_a_whole_date_the_arrival_is_unknown(void **state)
{
	(void)state;
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 12:00:00\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 12:00:00 +100000\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 12:00:00 01000\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a; soon\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a\n"), UNKNOWN);
	assert_int_equal(arrival_of("Subject: a; Wed, 30 Dec 2026 12:00:00 +0000\n"), UNKNOWN);
}

UNIT_MAIN(T(the_arrival_is_read_in_the_zone_of_the_relay), T(without_a_whole_date_the_arrival_is_unknown))
