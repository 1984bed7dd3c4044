/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "proto/reports/absence_notice.h"
#include "tests/unit/cluster.h"

static void give_address(const char *address)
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

/* Sets the wall clock forward, and gives the relays time to look at it. */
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

static void one_relay_writes_after_an_hour_and_the_next_a_day_later(void **state)
{
	(void)state;
	give_address("luz@other.test");
	set_home(HOME_UNREACHABLE);
	skip_s(ABSENCE_DELAY_S - 200);
	expect(NOTICE_AWAY, 0, 0);
	skip_s(200);
	expect(NOTICE_AWAY, 1, 0);
	skip_s(ABSENCE_DAY_S);
	expect(NOTICE_AWAY, 1, 1);
	skip_s(ABSENCE_DAY_S);
	expect(NOTICE_AWAY, 1, 1);
}

static void a_dead_relay_is_not_waited_for(void **state)
{
	(void)state;
	give_address("luz@other.test");
	set_home(HOME_UNREACHABLE);
	cluster.nodes[LUZ].is_offline = cluster.nodes[ANA].is_offline = true;
	cluster_wait(400);
	skip_s(ABSENCE_DELAY_S);
	expect(NOTICE_AWAY, 0, 1);
}

/* SPEC 8.14 */
static void new_addresses_and_outages_do_not_buy_more_notices(void **state)
{
	static const char *const addresses[] = {"a@victim.test", "", "b@victim.test", "c@victim.test"};

	(void)state;
	for (unsigned i = 0; i < ARRAY_COUNT(addresses); i++) {
		set_home(HOME_GOOD);
		give_address(addresses[i]);
		set_home(HOME_UNREACHABLE);
		skip_s(ABSENCE_DELAY_S);
	}
	expect(NOTICE_AWAY, 1, 0);
}

static void nothing_goes_to_a_withdrawn_or_malformed_address(void **state)
{
	(void)state;
	give_address("luz@other.test");
	give_address("a@b.test>\r\nRCPT TO:<c@d.test");
	set_home(HOME_UNREACHABLE);
	skip_s(2 * ABSENCE_DAY_S);
	expect(NOTICE_AWAY, 0, 0);
}

/* SPEC 8.14 */
static void mail_that_nears_its_end_is_announced_once(void **state)
{
	(void)state;
	give_address("luz@other.test");
	cluster.nodes[ANA].queued = (struct queue_stats){
	        .domain = "luz.test", .count = 1, .oldest_s = cluster.now.wall_ms / 1000};
	skip_s(10 * ABSENCE_DAY_S);
	expect(NOTICE_EXPIRING, 0, 0);
	skip_s(ABSENCE_DAY_S);
	expect(NOTICE_EXPIRING, 1, 0);
	skip_s(2 * ABSENCE_DAY_S);
	expect(NOTICE_EXPIRING, 1, 0);
}

UNIT_MAIN(CLUSTER_TEST(one_relay_writes_after_an_hour_and_the_next_a_day_later),
        CLUSTER_TEST(a_dead_relay_is_not_waited_for),
        CLUSTER_TEST(new_addresses_and_outages_do_not_buy_more_notices),
        CLUSTER_TEST(nothing_goes_to_a_withdrawn_or_malformed_address),
        CLUSTER_TEST(mail_that_nears_its_end_is_announced_once))
