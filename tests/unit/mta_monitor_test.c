/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * MTA monitor: what is asked of the local MTA, and what outlasts a failed probe.
 */
#include "tests/unit/unit.h"

#include "tests/unit/relay_rig.h"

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

static void the_banner_stays_while_the_mta_is_down(void **state)
{
	(void)state;
	strcpy(rig.world.mta.banner, "mail.ana.test");
	rig_pass(MINUTE_MS);
	rig.world.mta = (struct mta_probe_result){.reason = "connection refused"};
	rig_pass(5 * MINUTE_MS);
	assert_false(rig.mta.is_up);
	assert_string_equal(rig.mta.reason, "connection refused");
	assert_string_equal(rig.mta.banner, "mail.ana.test");
	assert_int_equal(rig.record.events[EVENT_MTA_DOWN], 1);
}

static void the_last_card_holds_until_the_first_probe(void **state)
{
	(void)state;
	strcpy(ana.card.banner, "mail.ana.test");
	mta_monitor_restore(&rig.mta, &ana.card);
	rig.world.fails[JOB_MTA_PROBE] = true;
	rig_pass(MINUTE_MS);
	assert_false(rig.mta.is_known);
	assert_string_equal(rig.mta.reason, "it failed");
	assert_string_equal(rig.mta.banner, "mail.ana.test");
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

static void announces_the_mx_keys_and_then_the_default_key(void **state)
{
	const struct settings settings = {.relay = true, .mx_pins = {{{1}, {2}}, 2}};
	const struct card last = {.mx_pins = {{{9}, {3}}, 2}};
	struct mta_monitor mta = {.pool_key = {{{3}}, 1}};

	(void)state;
	mta_monitor_restore(&mta, &last);
	struct mx_pins pins = mta_announced_pins(&mta, &settings);

	assert_int_equal(pins.count, 3);
	for (unsigned i = 0; i < pins.count; i++)
		assert_int_equal(pins.pins[i][0], i + 1);
	assert_false(mta_shows_mx_key(&mta, &settings));
	mta.pool_key.pins[0][0] = 2;
	assert_true(mta_shows_mx_key(&mta, &settings));
}

UNIT_MAIN(T(announces_the_mx_keys_and_then_the_default_key),
        RIG_TEST(asks_at_once_about_new_domains_of_friends_only),
        RIG_TEST(the_banner_stays_while_the_mta_is_down), RIG_TEST(the_last_card_holds_until_the_first_probe),
        RIG_TEST(a_failed_driver_keeps_the_local_domains_but_shows_up_and_down))
