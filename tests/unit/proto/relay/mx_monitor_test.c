/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * MX monitor: verdicts, the polling schedule, and fairness between friends.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

#include <stdio.h>

enum { FLOOD_DOMAINS = 2000 };

static const struct mx_status *look_up(void)
{
	core_check(rig.core, rig.now);
	rig_pass(0);
	return mx_monitor_get(&rig.core->mx_monitor, "luz.test");
}

static unsigned lookups_within(int64_t ms)
{
	unsigned before = rig.record.jobs[JOB_MX_LOOKUP];

	rig_pass(ms);
	return rig.record.jobs[JOB_MX_LOOKUP] - before;
}

/* Makes luz claim many domains that sort before paz.test, followed by `last`. */
static void flood_with_domains(const char *last)
{
	size_t length = 0;

	for (unsigned i = 0; i < FLOOD_DOMAINS; i++)
		length += (size_t)sprintf(luz.domains + length, "a%04u.test\n", i);
	snprintf(luz.domains + length, sizeof luz.domains - length, "%s", last);
	rig_send_card(&luz, NULL);
	rig.world.mx_status = MX_LOOKUP_NO_ANSWER;
}

/* SPEC 8.3 */
static void the_lowest_preference_and_then_the_lowest_key_owns_a_domain(void **state)
{
	(void)state;
	rig.world.mx_count = 0;
	rig_add_mx_member(5, &paz);
	rig_add_mx_member(10, &luz);
	assert_true(mx_points_to_member(look_up(), paz.key));
	rig.world.mx[0].preference = 10;
	assert_true(mx_points_to_member(look_up(), luz.key));
	assert_int_equal(rig.record.events[EVENT_MX_CHANGED], 1);
}

/* SPEC 8.3 */
static void keys_are_compared_as_bytes_and_not_as_text(void **state)
{
	(void)state;
	rig.world.mx_count = 0;
	rig_add_mx_member(10, &luz);
	rig_add_mx_member(10, &luz);
	memcpy(rig.world.mx[0].host, "2aaaaaaaaaaaaaaa", KEY_POOL_LENGTH);
	memcpy(rig.world.mx[1].host, "zzzzzzzzzzzzzzzz", KEY_POOL_LENGTH);
	assert_string_equal(look_up()->host, rig.world.mx[1].host);
}

/* SPEC 8.3 */
static void a_mistyped_key_beside_the_right_one_does_not_take_the_domain(void **state)
{
	struct person unknown = luz;

	(void)state;
	memset(unknown.key, 0, KEY_SIZE);
	rig.world.mx_count = 0;
	rig_add_mx_member(10, &unknown);
	rig_add_mx_member(10, &luz);
	assert_true(mx_points_to_member(look_up(), luz.key));
	rig.world.mx[0].preference = 5; /* like a move to a member whose card has not arrived yet */
	assert_true(mx_points_to_member(look_up(), unknown.key));
}

static void lists_the_hosts_that_senders_try_before_the_member(void **state)
{
	const struct mx_status *status;

	(void)state;
	rig.world.mx_count = 0;
	rig_add_mx_host(10, "mail.luz.test");
	rig_add_mx_host(10, "old.luz.test");
	rig_add_mx_host(20, "older.luz.test");
	rig_add_mx_member(50, &luz);
	status = look_up();
	assert_int_equal(status->preference, 50);
	assert_int_equal(status->preferred_count, 2);
	assert_string_equal(status->preferred[1], "old.luz.test");

	rig_set_mx(NULL);
	rig_add_mx_member(10, &luz);
	assert_int_equal(look_up()->preferred_count, 0);
}

static void distinguishes_external_mx_from_missing_mx(void **state)
{
	(void)state;
	rig_set_mx(NULL);
	assert_int_equal(look_up()->verdict, MX_VERDICT_ELSEWHERE);
	assert_string_equal(look_up()->host, "mail.provider.test");
	rig.world.mx_count = 0;
	assert_int_equal(look_up()->verdict, MX_VERDICT_ABSENT);
}

/* SPEC 8.4 */
static void a_failed_lookup_keeps_the_verdict_and_is_logged_once(void **state)
{
	(void)state;
	look_up();
	rig.world.mx_status = MX_LOOKUP_NO_QUORUM;
	assert_true(mx_points_to_member(look_up(), luz.key));
	assert_int_equal(look_up()->last_lookup, MX_LOOKUP_NO_QUORUM);
	assert_int_equal(rig.record.events[EVENT_MX_LOOKUP_FAILED], 1);
	rig.world.fails[JOB_MX_LOOKUP] = true;
	assert_true(mx_points_to_member(look_up(), luz.key));
}

static void polls_every_two_minutes_for_an_hour_and_then_hourly(void **state)
{
	(void)state;
	rig_pass(0);
	assert_int_equal(lookups_within(HOUR_MS), 30);
	assert_int_equal(lookups_within(3 * HOUR_MS), 3);
	rig_request_refresh(&luz);
	assert_int_equal(lookups_within(10 * MINUTE_MS), 6);
}

static void a_forged_answer_lasts_two_minutes(void **state)
{
	(void)state;
	rig_pass_hours(5);
	rig_set_mx(&paz);
	rig_pass_hours(1);
	assert_true(mx_points_to_member(mx_monitor_get(&rig.core->mx_monitor, "luz.test"), paz.key));
	rig_set_mx(&luz);
	rig_pass(2 * MINUTE_MS);
	assert_true(mx_points_to_member(mx_monitor_get(&rig.core->mx_monitor, "luz.test"), luz.key));
}

static void a_refresh_during_a_lookup_causes_another(void **state)
{
	(void)state;
	rig.world.hangs[JOB_MX_LOOKUP] = true;
	rig_pass(0);
	rig_request_refresh(&luz);
	assert_int_equal(lookups_within(0), 0);
	core_job_done(rig.core, rig.now,
	        &(struct job_result){.type = JOB_MX_LOOKUP, .id = rig.record.latest_id[JOB_MX_LOOKUP]});
	assert_int_equal(lookups_within(0), 1);
}

static void reconnect_detects_mx_change(void **state)
{
	(void)state;
	rig_set_mx(NULL);
	rig_pass_hours(5);
	rig_set_mx(&luz);
	rig_connect(&luz);
	rig_pass(SECOND_MS);
	assert_true(rig_is_routed_to("luz.test", &luz));
}

static void unresponsive_domains_do_not_starve_other_friends(void **state)
{
	(void)state;
	flood_with_domains("");
	rig_pass(0);
	rig_send_card(&paz, "paz.test\n");
	rig_pass(SECOND_MS);
	assert_int_equal(rig_state("paz.test"), ROUTE_ACTIVE);
	assert_int_equal(rig.record.jobs[JOB_MX_LOOKUP], 2 * job_types[JOB_MX_LOOKUP].task.jobs_max + 1);
}

static void duplicate_claim_cannot_delay_lookup(void **state)
{
	(void)state;
	flood_with_domains("paz.test\n");
	rig_send_card(&paz, "paz.test\n");
	rig_pass(0);
	assert_true(rig_is_routed_to("paz.test", &paz));
}

UNIT_MAIN(RIG_TEST(the_lowest_preference_and_then_the_lowest_key_owns_a_domain),
        RIG_TEST(keys_are_compared_as_bytes_and_not_as_text),
        RIG_TEST(a_mistyped_key_beside_the_right_one_does_not_take_the_domain),
        RIG_TEST(lists_the_hosts_that_senders_try_before_the_member),
        RIG_TEST(distinguishes_external_mx_from_missing_mx),
        RIG_TEST(a_failed_lookup_keeps_the_verdict_and_is_logged_once),
        RIG_TEST(polls_every_two_minutes_for_an_hour_and_then_hourly),
        RIG_TEST(a_forged_answer_lasts_two_minutes), RIG_TEST(a_refresh_during_a_lookup_causes_another),
        RIG_TEST(reconnect_detects_mx_change), RIG_TEST(unresponsive_domains_do_not_starve_other_friends),
        RIG_TEST(duplicate_claim_cannot_delay_lookup))
