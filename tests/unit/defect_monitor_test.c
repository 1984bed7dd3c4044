/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "tests/unit/cluster.h"

static void a_lost_setting_is_known_at_both_ends_within_a_minute(void **state)
{
	struct defects *audit = &cluster.nodes[ANA].audit;

	(void)state;
	audit->has[DEFECT_SETTING_MISSING] = true;
	strcpy(audit->text[DEFECT_SETTING_MISSING], "transport_maps");
	cluster_wait(40);
	assert_int_equal(cluster_view(ANA).health.cause->code, FINDING_SETTING_MISSING);
	assert_string_equal(cluster_warning(LUZ, FINDING_RELAY_SETTING_MISSING)->reason, "transport_maps");

	*audit = (struct defects){0};
	cluster_wait(40);
	assert_null(cluster_warning(ANA, FINDING_SETTING_MISSING));
	assert_null(cluster_warning(LUZ, FINDING_RELAY_SETTING_MISSING));
}

static void a_bounce_for_a_dead_server_is_no_defect(void **state)
{
	(void)state;
	cluster.nodes[ANA].outbound = (struct outbound_stats){.count = 1};
	cluster_wait(70);
	assert_null(cluster_warning(ANA, FINDING_OUTBOUND_STUCK));
}

static void outbound_mail_is_stuck_if_no_other_relay_is_reached_either(void **state)
{
	(void)state;
	cluster.nodes[ANA].outbound = (struct outbound_stats){.count = 2, .reason = "connect to x.test"};
	cluster.nodes[ANA].is_port25_shut = true;
	cluster_wait(70);
	assert_int_equal(cluster_warning(ANA, FINDING_OUTBOUND_STUCK)->count, 2);
	assert_string_equal(cluster_warning(LUZ, FINDING_RELAY_OUTBOUND_STUCK)->reason, "");

	cluster.nodes[ANA].is_port25_shut = false;
	cluster_run(10);
	assert_null(cluster_warning(LUZ, FINDING_RELAY_OUTBOUND_STUCK));
}

static void outbound_mail_is_stuck_if_the_smarthost_is_not_reached(void **state)
{
	(void)state;
	cluster.nodes[ANA].outbound = (struct outbound_stats){.count = 1, .has_smarthost = true};
	cluster_wait(70);
	assert_non_null(cluster_warning(ANA, FINDING_OUTBOUND_STUCK));
}

static void queue_at_ana(uint64_t count, int64_t age_s)
{
	cluster.nodes[ANA].queued = (struct queue_stats){
	        .domain = "luz.test", .count = count, .oldest_s = cluster.now.wall_ms / 1000 - age_s};
}

static void old_mail_for_a_home_that_is_up_is_stuck(void **state)
{
	(void)state;
	queue_at_ana(3, 0);
	cluster_wait(STUCK_AGE_S - 10);
	assert_null(cluster_warning(ANA, FINDING_QUEUE_STUCK));
	cluster_wait(80);
	assert_int_equal(cluster_warning(ANA, FINDING_QUEUE_STUCK)->count, 3);
	assert_non_null(cluster_warning(LUZ, FINDING_RELAY_QUEUE_STUCK));

	cluster.nodes[ANA].home_status = HOME_UNREACHABLE;
	cluster_run(10);
	assert_null(cluster_warning(ANA, FINDING_QUEUE_STUCK));
}

static void every_member_learns_the_level_of_a_queue(void **state)
{
	const struct beacon *beacon;

	(void)state;
	queue_at_ana(QUOTA_DEFAULT_MESSAGES, 7 * 3600);
	cluster_wait(70);
	beacon = core_view_member(cluster.nodes[PAZ].core, cluster.nodes[ANA].person.key).beacon;
	assert_int_equal(queue_level_messages(beacon->queued_step), 10000);
	assert_int_equal(queue_level_age_s(beacon->oldest_step), 6 * 3600);
	assert_true(beacon->is_full);
	assert_int_equal(queue_level_messages(UINT8_MAX), 10000);
}

UNIT_MAIN(CLUSTER_TEST(a_lost_setting_is_known_at_both_ends_within_a_minute),
        CLUSTER_TEST(a_bounce_for_a_dead_server_is_no_defect),
        CLUSTER_TEST(outbound_mail_is_stuck_if_no_other_relay_is_reached_either),
        CLUSTER_TEST(outbound_mail_is_stuck_if_the_smarthost_is_not_reached),
        CLUSTER_TEST(old_mail_for_a_home_that_is_up_is_stuck),
        CLUSTER_TEST(every_member_learns_the_level_of_a_queue))
