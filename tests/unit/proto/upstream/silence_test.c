/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/upstream/silence.h"

static struct silence silence;

static int setup(void **state)
{
	(void)state;
	silence = (struct silence){.began_ms = 0};
	return 0;
}

/* SPEC 9.6 */
static void outage_begins_ten_minutes_after_the_first_silent_probe(void **state)
{
	(void)state;
	assert_false(silence_is_outage(&silence, 9000000));
	silence_on_timeout(&silence, 1000);
	silence_on_timeout(&silence, 56000);
	assert_false(silence_is_outage(&silence, 600999));
	assert_true(silence_is_outage(&silence, 601000));
}

static void any_byte_restarts_the_count(void **state)
{
	(void)state;
	silence_on_timeout(&silence, 1000);
	silence_end(&silence, 700000);
	assert_false(silence_is_outage(&silence, 9000000));
	silence_on_timeout(&silence, 701000);
	assert_false(silence_is_outage(&silence, 1300999));
	assert_true(silence_is_outage(&silence, 1301000));
}

static void probe_does_not_count_if_the_server_spoke_while_it_waited(void **state)
{
	(void)state;
	silence_end(&silence, 2000);
	silence_on_timeout(&silence, 1000);
	silence_on_timeout(&silence, 2000);
	assert_false(silence_is_outage(&silence, 9000000));
}

#define TEST(test) cmocka_unit_test_setup(test, setup)

UNIT_MAIN(TEST(outage_begins_ten_minutes_after_the_first_silent_probe), TEST(any_byte_restarts_the_count),
        TEST(probe_does_not_count_if_the_server_spoke_while_it_waited))
