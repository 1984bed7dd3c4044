/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/upstream/probe_schedule.h"

enum { MINUTE_S = 60, SOCKET = 7 };

static struct probe_schedule schedule;
static int64_t now_ms;

/* Advances the clock by `seconds`. Returns the number of probe rounds. */
static unsigned rounds_in(int seconds, uint32_t socket, bool is_failing)
{
	unsigned rounds = 0;

	for (int i = 0; i < seconds; i++) {
		now_ms += 1000;
		if (probe_schedule_tick(&schedule, now_ms, socket, is_failing)) {
			probe_schedule_begin(&schedule, now_ms);
			rounds++;
		}
	}
	return rounds;
}

/* Leaves the schedule in steady state, two minutes after a round. */
static int setup(void **state)
{
	(void)state;
	schedule = (struct probe_schedule){.socket = SOCKET};
	probe_schedule_refresh(&schedule, now_ms += 1000000);
	assert_int_equal(rounds_in(1, SOCKET, false), 1);
	assert_int_equal(rounds_in(14 * MINUTE_S, SOCKET, false), 14);
	assert_int_equal(rounds_in(32 * MINUTE_S, SOCKET, false), 6);
	return 0;
}

static void server_restart_ends_steady_state(void **state)
{
	(void)state;
	assert_int_equal(rounds_in(1, SOCKET + 1, false), 1);
	assert_int_equal(rounds_in(10 * MINUTE_S, SOCKET + 1, false), 10);
}

static void probes_every_minute_if_socket_is_not_visible(void **state)
{
	(void)state;
	assert_int_equal(rounds_in(1, 0, false), 1);
	assert_int_equal(rounds_in(60 * MINUTE_S, 0, false), 60);
}

static void failure_is_retried_quickly_and_ends_steady_state(void **state)
{
	(void)state;
	assert_int_equal(rounds_in(MINUTE_S, SOCKET, true), 12);
	assert_int_equal(rounds_in(10 * MINUTE_S, SOCKET, false), 10);
}

#define TEST(test) cmocka_unit_test_setup(test, setup)

static void probes_at_once_when_the_server_stops_or_comes_back(void **state)
{
	(void)state;
	probe_schedule_begin(&schedule, now_ms);
	assert_int_equal(rounds_in(1, 0, false), 1);
	assert_int_equal(rounds_in(1, 0, true), 0);
	assert_int_equal(rounds_in(1, SOCKET + 1, true), 1);
}

UNIT_MAIN(TEST(server_restart_ends_steady_state), TEST(probes_every_minute_if_socket_is_not_visible),
        TEST(failure_is_retried_quickly_and_ends_steady_state),
        TEST(probes_at_once_when_the_server_stops_or_comes_back))
