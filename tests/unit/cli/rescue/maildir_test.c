/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#undef fail /* cli/common/output.h has a function of that name */
#include "cli/rescue/maildir.h"

enum { NOON_S = 1798632000, UNKNOWN = 7 }; /* 30 December 2026, 12:00 UTC */

static time_t arrival_of(const char *message)
{
	return message_arrival_s(text_bytes(message), UNKNOWN);
}

static void parses_arrival_time_in_relay_time_zone(void **state)
{
	(void)state;
	assert_int_equal(arrival_of("Received: by a;\n\tWed, 30 Dec 2026 12:00:00 +0000 (UTC)\n"), NOON_S);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 17:45:00 +0545\n"), NOON_S);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 08:30:00 -0330\n"), NOON_S);
}

static void arrival_time_is_unknown_if_date_is_incomplete(void **state)
{
	(void)state;
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 12:00:00\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 12:00:00 +100000\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a; Wed, 30 Dec 2026 12:00:00 01000\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a; soon\n"), UNKNOWN);
	assert_int_equal(arrival_of("Received: by a\n"), UNKNOWN);
	assert_int_equal(arrival_of("Subject: a; Wed, 30 Dec 2026 12:00:00 +0000\n"), UNKNOWN);
}

UNIT_MAIN(T(parses_arrival_time_in_relay_time_zone), T(arrival_time_is_unknown_if_date_is_incomplete))
