/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/reports/expired_mail.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

enum { HOUR_S = 3600, DAY_S = 24 * HOUR_S };

/* The queue listing at eva's relay. */
static struct expiry_counter counter;
static unsigned lifetime_days;

static void list_at_eva(enum node_index node, struct job_result *result)
{
	if (node != EVA || result->type != JOB_QUEUE)
		return;
	result->queue.expired = array_copy(&counter, 1, sizeof counter);
	result->queue.expired_count = 1;
	result->queue.lifetime_s = (uint64_t)lifetime_days * DAY_S;
}

static int setup(void **state)
{
	int status = cluster_setup(state);

	counter = (struct expiry_counter){"luz.test", 0, 1000, 2000};
	lifetime_days = 30;
	cluster.tamper = list_at_eva;
	return status;
}

#define EXPIRY_TEST(test) cmocka_unit_test_setup_teardown(test, setup, cluster_teardown)

static int64_t days_ago_s(int64_t days)
{
	return cluster.now.wall_ms / 1000 - days * DAY_S;
}

/* SPEC 8.11 */
static void warns_three_days_ahead_until_the_lifetime_is_raised(void **state)
{
	struct queue_stats *queued = &cluster.nodes[EVA].queued;

	(void)state;
	*queued = (struct queue_stats){.domain = "luz.test", .count = 4, .oldest_s = days_ago_s(27) + 100};
	assert_warnings(EVA, "");
	cluster_run(100);
	assert_int_equal(cluster_warning(EVA, FINDING_MAIL_EXPIRING)->count, 4);
	assert_int_equal(
	        cluster_warning(EVA, FINDING_MAIL_EXPIRING)->expired_s, queued->oldest_s + 30 * DAY_S);
	assert_null(cluster_warning(EVA, FINDING_MAIL_EXPIRING)->detail);
	lifetime_days = 100;
	assert_warnings(EVA, "");
	queued->oldest_s = days_ago_s(98);
	cluster_run(20);
	cluster_assert_finding(cluster_warning(EVA, FINDING_MAIL_EXPIRING), "mail_expiring/longest_lifetime");
}

static void held_mail_does_not_hide_the_expiry_of_later_mail(void **state)
{
	struct queue_stats *queued = &cluster.nodes[EVA].queued;

	(void)state;
	*queued = (struct queue_stats){
	        .domain = "luz.test", .count = 2, .oldest_s = days_ago_s(40), .deferral = DEFERRAL_HELD};
	assert_warnings(EVA, "");
	queued->oldest_unheld_s = days_ago_s(28);
	cluster_run(20);
	assert_non_null(cluster_warning(EVA, FINDING_MAIL_EXPIRING));
}

/* SPEC 6.2 */
static void both_sides_report_expiry_rather_than_deleted_queue(void **state)
{
	(void)state;
	counter.count = 7;
	assert_warnings(EVA, "friend_mail_expired luz 7 2000");
	assert_warnings(LUZ, "mail_expired eva 7 2000");
	assert_warnings(ANA, "");
	counter = (struct expiry_counter){"luz.test", 2, 3000, 3000}; /* the relay's log was deleted */
	assert_warnings(LUZ, "mail_expired eva 9 3000");
}

static void a_former_relay_reports_too(void **state)
{
	(void)state;
	cluster.nodes[EVA].settings.relay = false;
	cluster.nodes[EVA].settings.has_relay_queue = true;
	cluster_configure(EVA);
	cluster_run(60);
	counter.count = 7;
	cluster_run(20);
	assert_non_null(cluster_warning(LUZ, FINDING_MAIL_EXPIRED));
}

static void skip_hours(unsigned hours)
{
	for (unsigned i = 0; i < hours; i++) {
		cluster.now.mono_ms += HOUR_S * 1000;
		cluster.now.wall_ms += HOUR_S * 1000;
		cluster_wait(1);
	}
	cluster_run(60);
}

static void the_week_of_warnings_starts_when_the_home_returns(void **state)
{
	(void)state;
	cluster.nodes[LUZ].is_offline = true;
	counter.count = 7;
	skip_hours(EXPIRY_SHOWN_HOURS + 2);
	assert_non_null(cluster_warning(EVA, FINDING_FRIEND_MAIL_EXPIRED));
	cluster.nodes[LUZ].is_offline = false;
	cluster_run(120);
	skip_hours(EXPIRY_SHOWN_HOURS - 1);
	assert_non_null(cluster_warning(LUZ, FINDING_MAIL_EXPIRED));
	skip_hours(1);
	assert_null(cluster_warning(LUZ, FINDING_MAIL_EXPIRED));
	counter.count = 9;
	cluster_run(20);
	assert_int_equal(cluster_warning(LUZ, FINDING_MAIL_EXPIRED)->count, 2);
}

static void the_owner_gets_one_alert(void **state)
{
	struct node *luz = &cluster.nodes[LUZ];

	(void)state;
	snprintf(luz->settings.alert_to, sizeof luz->settings.alert_to, "luz@other.test");
	cluster_configure(LUZ);
	counter.count = 7;
	cluster_run(HOUR_S / 2);
	assert_int_equal(luz->events[EVENT_ALERT_RAISED], 1);
}

static void a_deleted_queue_is_reported_for_the_whole_lifetime(void **state)
{
	(void)state;
	lifetime_days = 100;
	cluster.nodes[EVA].lost_s = days_ago_s(99);
	cluster.nodes[EVA].lost[0] = (struct queue_stats){.domain = "luz.test", .count = 7};
	cluster_run(120);
	assert_non_null(cluster_warning(LUZ, FINDING_QUEUED_MAIL_LOST));
}

UNIT_MAIN(EXPIRY_TEST(a_deleted_queue_is_reported_for_the_whole_lifetime),
        EXPIRY_TEST(warns_three_days_ahead_until_the_lifetime_is_raised),
        EXPIRY_TEST(held_mail_does_not_hide_the_expiry_of_later_mail),
        EXPIRY_TEST(both_sides_report_expiry_rather_than_deleted_queue),
        EXPIRY_TEST(a_former_relay_reports_too),
        EXPIRY_TEST(the_week_of_warnings_starts_when_the_home_returns), EXPIRY_TEST(the_owner_gets_one_alert))
