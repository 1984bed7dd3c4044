/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/reports/outage_notice.h"
#include "tests/unit/support/cluster.h"
#include "tests/unit/support/relay_rig.h"

static void set_alert_address(const char *address)
{
	snprintf(cluster.nodes[LUZ].settings.alert_to, MAIL_ADDRESS_MAX + 1, "%s", address);
	cluster_configure(LUZ);
	cluster_wait(10);
}

static void set_home(enum home_status status)
{
	cluster.nodes[ANA].home_status = cluster.nodes[EVA].home_status = status;
	cluster_run(60);
}

/* Advances the wall clock and gives the relays time to react. */
static void skip_s(int64_t seconds)
{
	cluster.now.wall_ms += seconds * 1000;
	cluster_wait(70);
}

static void expect(enum notice_kind kind, unsigned from_ana, unsigned from_eva)
{
	assert_int_equal(cluster.nodes[ANA].notices[kind], from_ana);
	assert_int_equal(cluster.nodes[EVA].notices[kind], from_eva);
}

static void first_relay_notifies_after_an_hour_and_next_a_day_later(void **state)
{
	(void)state;
	set_alert_address("luz@other.test");
	set_home(HOME_UNREACHABLE);
	skip_s(OUTAGE_DELAY_S - 200);
	expect(NOTICE_HOME_DOWN, 0, 0);
	skip_s(200);
	expect(NOTICE_HOME_DOWN, 1, 0);
	skip_s(OUTAGE_DAY_S);
	expect(NOTICE_HOME_DOWN, 1, 1);
	skip_s(OUTAGE_DAY_S);
	expect(NOTICE_HOME_DOWN, 1, 1);
}

static void does_not_wait_for_dead_relay(void **state)
{
	(void)state;
	set_alert_address("luz@other.test");
	set_home(HOME_UNREACHABLE);
	cluster.nodes[LUZ].is_offline = cluster.nodes[ANA].is_offline = true;
	cluster_wait(400);
	skip_s(OUTAGE_DELAY_S);
	expect(NOTICE_HOME_DOWN, 0, 1);
}

/* SPEC 8.14 */
static void new_address_or_outage_does_not_reset_limits(void **state)
{
	static const char *const addresses[] = {"a@victim.test", "", "b@victim.test", "c@victim.test"};

	(void)state;
	for (unsigned i = 0; i < ARRAY_COUNT(addresses); i++) {
		set_home(HOME_GOOD);
		set_alert_address(addresses[i]);
		set_home(HOME_UNREACHABLE);
		skip_s(OUTAGE_DELAY_S);
	}
	expect(NOTICE_HOME_DOWN, 1, 0);
}

static void nothing_goes_to_a_withdrawn_or_malformed_address(void **state)
{
	(void)state;
	set_alert_address("luz@other.test");
	set_alert_address("a@b.test>\r\nRCPT TO:<c@d.test");
	set_home(HOME_UNREACHABLE);
	skip_s(2 * OUTAGE_DAY_S);
	expect(NOTICE_HOME_DOWN, 0, 0);
}

/* SPEC 8.14 */
static void notifies_once_about_expiring_mail(void **state)
{
	(void)state;
	set_alert_address("luz@other.test");
	cluster.nodes[ANA].queued = (struct queue_stats){
	        .domain = "luz.test", .count = 1, .oldest_s = cluster.now.wall_ms / 1000};
	skip_s(26 * OUTAGE_DAY_S);
	expect(NOTICE_EXPIRING, 0, 0);
	skip_s(OUTAGE_DAY_S);
	expect(NOTICE_EXPIRING, 1, 0);
	skip_s(2 * OUTAGE_DAY_S);
	expect(NOTICE_EXPIRING, 1, 0);
}

/* --- One relay, with its requests and its state DB (relay_rig.h) --- */

static const struct outage_notice_request *const notice = &rig.record.latest[JOB_OUTAGE_NOTICE].outage;

static void receive_address(void)
{
	rig_pass(0);
	for (unsigned i = 0; i < 2; i++)
		rig_receive(&luz,
		        &(struct message){.type = MESSAGE_ALERT_ADDRESS, .text = text_bytes("luz@far.test")});
	rig_pass(0);
	assert_int_equal(rig.record.events[EVENT_ALERT_ADDRESS_CHANGED], 1);
}

static void a_restart_neither_delays_nor_repeats_a_notice(void **state)
{
	(void)state;
	receive_address();
	rig_restart();
	rig.world.home_status = HOME_UNREACHABLE;
	rig_pass(40 * MINUTE_MS);
	rig_restart();
	rig_pass(25 * MINUTE_MS);
	assert_int_equal(rig.record.events[EVENT_OUTAGE_NOTICE], 1);
	assert_string_equal(notice->name, settings_friend(&rig.settings, luz.key)->name);
	assert_string_equal(notice->address, "luz@far.test");
	assert_in_range(notice->duration_s, 3600, 3660);
	rig_restart();
	rig_pass(5 * MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_OUTAGE_NOTICE], 1);
}

static void ignores_short_outages_and_retries_failed_notice(void **state)
{
	(void)state;
	receive_address();
	for (unsigned i = 0; i < 3; i++) {
		rig.world.home_status = i == 1 ? HOME_GOOD : HOME_UNREACHABLE;
		rig_pass(30 * MINUTE_MS);
	}
	assert_int_equal(rig.record.jobs[JOB_OUTAGE_NOTICE], 0);
	rig.world.fails[JOB_OUTAGE_NOTICE] = true;
	rig_pass(2 * HOUR_MS);
	assert_true(rig.record.jobs[JOB_OUTAGE_NOTICE] > 1);
	assert_int_equal(rig.record.events[EVENT_OUTAGE_NOTICE], 0);
}

static void remembers_removed_friend_but_drops_its_address(void **state)
{
	unsigned count = rig.settings.friend_count;

	(void)state;
	receive_address();
	rig.settings.friend_count = 0;
	rig_reload();
	rig_pass(MINUTE_MS);
	rig_restart();
	assert_true(former_friends_has(&rig.core->former_friends, luz.key));
	rig.settings.friend_count = count;
	rig_restart();
	assert_false(former_friends_has(&rig.core->former_friends, luz.key));
	assert_int_equal(rig.core->outages.count, 0);
}

UNIT_MAIN(CLUSTER_TEST(first_relay_notifies_after_an_hour_and_next_a_day_later),
        CLUSTER_TEST(does_not_wait_for_dead_relay), CLUSTER_TEST(new_address_or_outage_does_not_reset_limits),
        CLUSTER_TEST(nothing_goes_to_a_withdrawn_or_malformed_address),
        CLUSTER_TEST(notifies_once_about_expiring_mail),
        RIG_TEST(a_restart_neither_delays_nor_repeats_a_notice),
        RIG_TEST(ignores_short_outages_and_retries_failed_notice),
        RIG_TEST(remembers_removed_friend_but_drops_its_address))
