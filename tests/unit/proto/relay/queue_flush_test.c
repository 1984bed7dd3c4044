/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue flush: when meshd makes the MTA retry a friend's mail.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

/* Starts with mail queued for luz and the startup flushes already done. */
static struct queue_stats *start_with_queued_mail(void)
{
	struct queue_stats *queued = rig_queue("luz.test", 1);

	rig_send_card(&paz, "paz.test\n");
	rig_pass(10 * MINUTE_MS);
	rig.record.jobs[JOB_FLUSH] = 0;
	return queued;
}

static void flushes_a_members_domains_when_its_home_is_back(void **state)
{
	const struct domain_list *flushed = &rig.record.latest[JOB_FLUSH].domains;

	(void)state;
	start_with_queued_mail();
	rig.world.home_status = HOME_UNREACHABLE;
	rig_pass(5 * MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 0);
	rig.world.home_status = HOME_GOOD;
	rig_pass(30 * SECOND_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 1);
	assert_int_equal(flushed->count, 1);
	assert_string_equal(flushed->names[0], "luz.test");
}

static void endless_refresh_requests_cause_few_flushes(void **state)
{
	(void)state;
	start_with_queued_mail();
	for (unsigned second = 0; second < 60; second += 2) {
		rig_request_refresh(&luz);
		rig_pass(2 * SECOND_MS);
	}
	assert_in_range(rig.record.jobs[JOB_FLUSH], 3, 4);
}

static void flushes_after_outage_missed_by_probes(void **state)
{
	struct queue_stats *queued = start_with_queued_mail();

	(void)state;
	queued->deferral = DEFERRAL_REPLY;
	/* text supplied by the home */
	strcpy(queued->reason.text, "connect to 10.66.0.12: Connection timed out");
	rig_pass(5 * MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 0);
	queued->deferral = DEFERRAL_CONNECTION;
	rig_pass(MINUTE_MS);
	assert_in_range(rig.record.jobs[JOB_FLUSH], 1, 2);
	rig_pass(10 * MINUTE_MS);
	rig.record.jobs[JOB_FLUSH] = 0;
	rig_pass(30 * MINUTE_MS);
	assert_in_range(rig.record.jobs[JOB_FLUSH], 5, 6);
}

static void flushes_after_server_restart_missed_by_probes(void **state)
{
	struct queue_stats *queued = start_with_queued_mail();

	(void)state;
	queued->deferral = DEFERRAL_REPLY;
	queued->reply_code = 451;
	rig_pass(5 * MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 0);
	queued->reply_code = 421;
	rig_pass(MINUTE_MS);
	assert_in_range(rig.record.jobs[JOB_FLUSH], 1, 2);
}

static void flushes_again_for_a_delivery_that_fails_after_the_recovery(void **state)
{
	struct queue_stats *queued = start_with_queued_mail();

	(void)state;
	queued->deferral = DEFERRAL_CONNECTION;
	rig_pass(20 * MINUTE_MS);
	rig_request_refresh(&luz);
	rig_pass(10 * SECOND_MS);
	rig.record.jobs[JOB_FLUSH] = 0;
	rig_pass(MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 1);
}

static void waits_until_the_maps_have_the_new_next_hop(void **state)
{
	(void)state;
	start_with_queued_mail();
	rig.world.fails[JOB_ROUTE_MAPS] = true;
	luz.card.home.port = 2525;
	rig_send_card(&luz, NULL);
	rig_request_refresh(&luz);
	rig_pass(MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 0);
	rig.world.fails[JOB_ROUTE_MAPS] = false;
	rig_pass(MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 1);
}

static void does_not_wait_for_another_friends_changes(void **state)
{
	(void)state;
	start_with_queued_mail();
	rig.world.hangs[JOB_ROUTE_MAPS] = true;
	paz.card.home.port = 2525;
	rig_send_card(&paz, NULL);
	rig_pass(0);
	rig_request_refresh(&luz);
	rig_pass(0);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 1);
}

static unsigned flushes_in(int64_t duration_ms)
{
	rig.record.jobs[JOB_FLUSH] = 0;
	rig_pass(duration_ms);
	return rig.record.jobs[JOB_FLUSH];
}

static void pass_outage(int64_t duration_ms)
{
	rig.world.home_status = HOME_UNREACHABLE;
	assert_int_equal(flushes_in(duration_ms), 0);
	rig.world.home_status = HOME_GOOD;
	assert_int_equal(flushes_in(30 * SECOND_MS), 1);
}

/* SPEC 8.11 */
static void flushes_once_more_when_greylisting_has_run_out(void **state)
{
	struct queue_stats *queued = start_with_queued_mail();

	(void)state;
	queued->deferral = DEFERRAL_REPLY;
	queued->reply_code = 450;
	pass_outage(60 * MINUTE_MS);
	assert_int_equal(flushes_in(5 * MINUTE_MS), 0);
	assert_int_equal(flushes_in(3 * MINUTE_MS), 1);
	assert_int_equal(flushes_in(120 * MINUTE_MS), 0);
}

static void refresh_does_not_postpone_the_second_flush(void **state)
{
	(void)state;
	start_with_queued_mail();
	pass_outage(60 * MINUTE_MS);
	rig_pass(4 * MINUTE_MS);
	rig_request_refresh(&luz);
	rig_pass(MINUTE_MS);
	assert_int_equal(flushes_in(3 * MINUTE_MS), 1);
}

static void another_outage_restarts_the_wait_for_the_second_flush(void **state)
{
	(void)state;
	start_with_queued_mail();
	pass_outage(60 * MINUTE_MS);
	pass_outage(3 * MINUTE_MS);
	assert_int_equal(flushes_in(5 * MINUTE_MS), 0);
	assert_int_equal(flushes_in(3 * MINUTE_MS), 1);
}

/* Starts with mail for luz.test but not shop.test, and ends an outage during a slow listing. */
static void return_during_a_listing(void)
{
	rig_send_card(&luz, "luz.test\nshop.test\n");
	start_with_queued_mail();
	rig.world.home_status = HOME_UNREACHABLE;
	rig_pass(5 * MINUTE_MS);
	rig.world.hangs[JOB_QUEUE] = true;
	rig_pass(MINUTE_MS);
	rig.world.home_status = HOME_GOOD;
	rig_pass(30 * SECOND_MS);
}

static void assert_flushed_only(unsigned flushes, const char *domain)
{
	const struct domain_list *flushed = &rig.record.latest[JOB_FLUSH].domains;

	assert_int_equal(rig.record.jobs[JOB_FLUSH], flushes);
	assert_int_equal(flushed->count, 1);
	assert_string_equal(flushed->names[0], domain);
}

static void flushes_listed_mail_at_once_and_only_once(void **state)
{
	(void)state;
	return_during_a_listing();
	assert_flushed_only(1, "luz.test");
	rig_finish_job(JOB_QUEUE);
	rig_finish_job(JOB_QUEUE);
	assert_flushed_only(1, "luz.test");
}

static void flushes_another_domain_when_the_running_listing_ends(void **state)
{
	(void)state;
	return_during_a_listing();
	rig_queue("shop.test", 1);
	rig_finish_job(JOB_QUEUE);
	assert_flushed_only(2, "shop.test");
}

static void flushes_a_domain_that_the_running_listing_was_too_early_for(void **state)
{
	(void)state;
	return_during_a_listing();
	rig_finish_job(JOB_QUEUE);
	rig_queue("shop.test", 1);
	rig_finish_job(JOB_QUEUE);
	assert_flushed_only(2, "shop.test");
}

static void flushes_another_domain_after_a_failed_listing(void **state)
{
	(void)state;
	return_during_a_listing();
	rig_queue("shop.test", 1);
	rig.world.fails[JOB_QUEUE] = true;
	rig.world.hangs[JOB_QUEUE] = false;
	rig_finish_job(JOB_QUEUE);
	rig.world.fails[JOB_QUEUE] = false;
	rig_pass(15 * SECOND_MS);
	assert_flushed_only(2, "shop.test");
}

static void leaves_mail_that_is_deferred_after_the_recovery_to_the_mta(void **state)
{
	(void)state;
	return_during_a_listing();
	rig.world.hangs[JOB_QUEUE] = false;
	rig_finish_job(JOB_QUEUE);
	rig_queue("shop.test", 1);
	assert_int_equal(flushes_in(2 * MINUTE_MS), 0);
}

/* Starts with mail queued for ana's own domain, which her ingress defers. */
static struct queue_stats *start_with_own_mail(void)
{
	static struct domain_name own = {"ana.test"};
	struct queue_stats *queued = rig_queue("ana.test", 1);

	queued->deferral = DEFERRAL_REPLY;
	queued->reply_code = 451;
	rig.settings.domains = &own;
	rig.settings.domain_count = 1;
	rig_set_mx(&ana);
	rig_reload();
	rig_pass(10 * MINUTE_MS);
	return queued;
}

static unsigned flushes_after_setting_domain_count(unsigned count)
{
	rig.record.jobs[JOB_FLUSH] = 0;
	rig.settings.domain_count = count;
	rig_reload();
	rig_pass(SECOND_MS);
	return rig.record.jobs[JOB_FLUSH];
}

static void flushes_when_a_removed_domain_is_added_again(void **state)
{
	(void)state;
	start_with_own_mail();
	assert_int_equal(flushes_after_setting_domain_count(0), 0);
	assert_int_equal(flushes_in(HOUR_MS), 0);
	assert_int_equal(flushes_after_setting_domain_count(1), 1);
	assert_string_equal(rig.record.latest[JOB_FLUSH].domains.names[0], "ana.test");
}

static void does_not_flush_when_a_route_only_passes_its_quota(void **state)
{
	struct queue_stats *queued = start_with_own_mail();

	(void)state;
	queued->count = 10 * 1000 * 1000;
	assert_int_equal(flushes_in(HOUR_MS), 0);
	assert_int_equal(rig_state("ana.test"), ROUTE_OVER_QUOTA);
	queued->count = 1;
	assert_int_equal(flushes_in(HOUR_MS), 0);
	assert_int_equal(rig_state("ana.test"), ROUTE_ACTIVE);
}

UNIT_MAIN(RIG_TEST(flushes_a_members_domains_when_its_home_is_back),
        RIG_TEST(flushes_when_a_removed_domain_is_added_again),
        RIG_TEST(does_not_flush_when_a_route_only_passes_its_quota),
        RIG_TEST(flushes_listed_mail_at_once_and_only_once),
        RIG_TEST(flushes_another_domain_when_the_running_listing_ends),
        RIG_TEST(flushes_a_domain_that_the_running_listing_was_too_early_for),
        RIG_TEST(flushes_another_domain_after_a_failed_listing),
        RIG_TEST(leaves_mail_that_is_deferred_after_the_recovery_to_the_mta),
        RIG_TEST(endless_refresh_requests_cause_few_flushes), RIG_TEST(flushes_after_outage_missed_by_probes),
        RIG_TEST(flushes_after_server_restart_missed_by_probes),
        RIG_TEST(flushes_again_for_a_delivery_that_fails_after_the_recovery),
        RIG_TEST(waits_until_the_maps_have_the_new_next_hop),
        RIG_TEST(does_not_wait_for_another_friends_changes),
        RIG_TEST(flushes_once_more_when_greylisting_has_run_out),
        RIG_TEST(refresh_does_not_postpone_the_second_flush),
        RIG_TEST(another_outage_restarts_the_wait_for_the_second_flush))
