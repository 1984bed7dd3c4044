/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * MTA monitor: what is asked of the local MTA, and what outlasts a failed probe.
 */
#include "tests/unit/unit.h"

#include "tests/unit/relay_rig.h"

static void show_key(uint8_t byte)
{
	rig.world.mta.port = 2525;
	rig.world.mta.pin_count = 1;
	memset(rig.world.mta.pins[0], byte, PIN_SIZE);
	rig_pass(MINUTE_MS);
}

static void asks_at_once_about_new_domains_of_friends_only(void **state)
{
	(void)state;
	rig_pass(0);
	person_select(&eva, &ana);
	rig_send_card(&eva, "eva.test\n");
	rig_pass(0);
	assert_int_equal(rig.record.jobs[JOB_MTA_PROBE], 1);
	rig_send_card(&paz, "paz.test\n");
	rig_pass(0);
	assert_int_equal(rig.record.jobs[JOB_MTA_PROBE], 2);
	assert_int_equal(rig.record.latest[JOB_MTA_PROBE].domains.count, 2);
}

static void the_previous_pin_stays_behind_the_new_one(void **state)
{
	(void)state;
	show_key(1);
	show_key(2);
	show_key(2);
	assert_int_equal(rig.mta.home.pin_count, 2);
	assert_int_equal(rig.mta.home.pins[0][0], 2);
	assert_int_equal(rig.mta.home.pins[1][0], 1);
}

static void home_and_banner_stay_while_the_mta_is_down(void **state)
{
	(void)state;
	strcpy(rig.world.mta.banner, "mail.ana.test");
	show_key(1);
	rig.world.mta = (struct mta_probe_result){.reason = "connection refused"};
	rig_pass(5 * MINUTE_MS);
	assert_false(rig.mta.is_up);
	assert_string_equal(rig.mta.reason, "connection refused");
	assert_string_equal(rig.mta.banner, "mail.ana.test");
	assert_int_equal(rig.mta.home.port, 2525);
	assert_int_equal(rig.mta.home.pin_count, 1);
	assert_int_equal(rig.record.events[EVENT_MTA_DOWN], 1);
}

static void the_last_card_holds_until_the_first_probe(void **state)
{
	(void)state;
	mta_monitor_restore(&rig.mta, &ana.card);
	rig.world.fails[JOB_MTA_PROBE] = true;
	rig_pass(MINUTE_MS);
	assert_false(rig.mta.is_known);
	assert_string_equal(rig.mta.reason, "it failed");
	assert_true(home_equal(&rig.mta.home, &ana.card.home));
}

static void a_failed_driver_keeps_the_local_domains_but_shows_up_and_down(void **state)
{
	(void)state;
	rig.world.local_domain = "luz.test";
	rig_pass(0);
	rig.world.local_domain = NULL;
	rig.world.mta = (struct mta_probe_result){.driver_failed = true, .reason = "connection refused"};
	rig_pass(MINUTE_MS);
	assert_false(rig.mta.is_up);
	rig.world.mta.is_up = true;
	rig_pass(15 * SECOND_MS);
	assert_true(rig.mta.is_up);
	assert_string_equal(rig.mta.reason, "");
	assert_true(mta_has_domain(&rig.mta, "luz.test"));
	assert_int_equal(rig.record.events[EVENT_MTA_DRIVER_FAILED], 1);
}

UNIT_MAIN(RIG_TEST(asks_at_once_about_new_domains_of_friends_only),
        RIG_TEST(the_previous_pin_stays_behind_the_new_one),
        RIG_TEST(home_and_banner_stay_while_the_mta_is_down),
        RIG_TEST(the_last_card_holds_until_the_first_probe),
        RIG_TEST(a_failed_driver_keeps_the_local_domains_but_shows_up_and_down))
