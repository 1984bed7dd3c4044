/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * How soon ana finds that the relay dia has gone, and when she must not. The friendships:
 *
 *   ana - bea - dia
 *     `-- cas --'
 */
#include "tests/unit/unit.h"

#include "tests/unit/network.h"

enum { SECOND_MS = 1000, STEP_MS = 100 };

static struct host *const ana = &hosts[0];
static struct host *const bea = &hosts[1];
static struct host *const cas = &hosts[2];
static struct host *const dia = &hosts[3];

static const struct mta_probe_result mta_up = {.is_up = true, .banner = "mail.dia.test"};

static int setup(void **state)
{
	network_setup(state);
	hosts_befriend(ana, bea);
	hosts_befriend(ana, cas);
	hosts_befriend(bea, dia);
	hosts_befriend(cas, dia);
	for (struct host *host = ana; host <= dia; host++) {
		host->mta = &mta_up;
		host_start(host);
	}
	network_run(60 * SECOND_MS);
	return 0;
}

static bool is_dia_up(void)
{
	const struct member *entry = host_entry(ana, dia);

	return member_is_alive(entry, network_now.mono_ms) && entry->beacon.mail_up;
}

static void dia_stays_up_for(int64_t duration_ms)
{
	for (int64_t passed_ms = 0; passed_ms < duration_ms; passed_ms += STEP_MS) {
		network_run(STEP_MS);
		assert_true(is_dia_up());
	}
}

/* SPEC 7.9 */
static void a_dead_member_is_cut_off_within_a_minute_and_back_at_once(void **state)
{
	(void)state;
	dia->is_cut_off = true;
	network_run(51 * SECOND_MS);
	assert_false(is_dia_up());
	assert_true(member_is_alive(host_entry(ana, bea), network_now.mono_ms));

	host_stop(dia);
	dia->is_cut_off = false;
	host_start(dia);
	network_run(3 * SECOND_MS);
	assert_true(is_dia_up());
}

static void members_that_die_together_do_not_keep_each_other_connected(void **state)
{
	(void)state;
	cas->is_cut_off = dia->is_cut_off = true;
	network_run(51 * SECOND_MS);
	assert_false(is_dia_up());
}

static void twenty_seconds_of_silence_cut_nobody_off(void **state)
{
	(void)state;
	/* Whenever it begins, between two keepalives. */
	for (int64_t offset_ms = 0; offset_ms < KEEPALIVE_MS; offset_ms += 1900) {
		dia_stays_up_for(offset_ms);
		dia->is_cut_off = true;
		dia_stays_up_for(20 * SECOND_MS);
		dia->is_cut_off = false;
		dia_stays_up_for(60 * SECOND_MS);
	}
}

/* SPEC 7.9 */
static void one_friend_is_enough(void **state)
{
	(void)state;
	host_shut_down(bea);
	dia_stays_up_for(600 * SECOND_MS);
}

static void a_member_that_stops_in_good_order_is_cut_off_within_seconds(void **state)
{
	(void)state;
	host_shut_down(dia);
	network_run(RESTART_MS + STEP_MS);
	assert_false(is_dia_up());
}

static void a_restart_goes_unnoticed(void **state)
{
	(void)state;
	host_shut_down(dia);
	dia_stays_up_for(2 * SECOND_MS);
	dia->mta = NULL; /* the probe takes a while */
	host_start(dia);
	dia_stays_up_for(4 * SECOND_MS);
	assert_int_equal(dia->events[EVENT_CLONE_DETECTED], 0);
}

static void the_restart_of_its_only_friend_goes_unnoticed(void **state)
{
	(void)state;
	host_shut_down(cas);
	dia_stays_up_for(10 * SECOND_MS);
	host_shut_down(bea);
	dia_stays_up_for(SECOND_MS);
	host_start(bea);
	dia_stays_up_for(120 * SECOND_MS);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, network_teardown)
UNIT_MAIN(CASE(a_dead_member_is_cut_off_within_a_minute_and_back_at_once),
        CASE(members_that_die_together_do_not_keep_each_other_connected),
        CASE(twenty_seconds_of_silence_cut_nobody_off), CASE(one_friend_is_enough),
        CASE(a_member_that_stops_in_good_order_is_cut_off_within_seconds), CASE(a_restart_goes_unnoticed),
        CASE(the_restart_of_its_only_friend_goes_unnoticed))
