/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Queue monitor: a listing that fails is never an empty queue.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

static bool may_have_mail(const char *domain)
{
	return queue_monitor_may_have_mail(&rig.core->queue, &rig.core->ctx, domain);
}

static void lists_nothing_without_routes(void **state)
{
	(void)state;
	rig_send_card(&luz, ""); /* a claim alone gives luz's name a route */
	rig_pass(HOUR_MS);
	assert_int_equal(rig.record.jobs[JOB_QUEUE], 0);
	assert_true(may_have_mail("luz.test"));
}

static void keeps_only_the_domains_that_it_asked_for(void **state)
{
	(void)state;
	rig_queue("luz.test", 2);
	rig_queue("other.test", 3);
	rig_pass(0);
	assert_int_equal(rig.core->queue.count, 1);
	assert_int_equal(queue_monitor_get(&rig.core->queue, "luz.test")->count, 2);
}

static void failed_listing_keeps_counts_and_assumes_mail_is_queued(void **state)
{
	(void)state;
	rig_send_card(&paz, "paz.test\n");
	rig_queue("luz.test", 2);
	rig_pass(0);
	assert_false(may_have_mail("paz.test"));
	rig.world.fails[JOB_QUEUE] = true;
	rig_pass(3 * MINUTE_MS);
	assert_true(may_have_mail("paz.test"));
	assert_int_equal(queue_monitor_get(&rig.core->queue, "luz.test")->count, 2);
	assert_string_equal(rig.core->queue.reason.text, "it failed");
	assert_int_equal(rig.record.events[EVENT_QUEUE_LISTING_FAILED], 1);

	rig.world.fails[JOB_QUEUE] = false;
	rig_pass(MINUTE_MS);
	assert_false(may_have_mail("paz.test"));
	assert_int_equal(rig.record.events[EVENT_QUEUE_LISTING_OK], 1);
}

/* SPEC 8.12 */
static void nothing_is_queued_until_the_queue_can_be_listed_again(void **state)
{
	(void)state;
	rig.world.hangs[JOB_QUEUE] = true;
	rig_pass(30 * SECOND_MS);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);
	rig.world.hangs[JOB_QUEUE] = false;
	rig.world.fails[JOB_QUEUE] = true;
	rig_finish_job(JOB_QUEUE);
	rig_pass(HOUR_MS);
	assert_int_equal(rig_state("luz.test"), ROUTE_PAUSED);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_OVER_QUOTA);
	rig.world.fails[JOB_QUEUE] = false;
	rig_pass(15 * SECOND_MS);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);
}

static void counts_remaining_entries_after_bad_one(void **state)
{
	(void)state;
	rig_pass(0);
	rig.world.queue_rejected = 1;
	rig_queue("luz.test", QUOTA_DEFAULT_MESSAGES);
	rig_pass(MINUTE_MS);
	assert_true(rig.core->queue.is_failing);
	assert_int_equal(rig_state("luz.test"), ROUTE_OVER_QUOTA);
}

static void a_listing_goes_stale_after_ten_minutes(void **state)
{
	(void)state;
	rig_pass(0);
	rig.world.hangs[JOB_QUEUE] = true;
	rig_pass(11 * MINUTE_MS);
	assert_true(may_have_mail("luz.test"));
}

UNIT_MAIN(RIG_TEST(lists_nothing_without_routes), RIG_TEST(keeps_only_the_domains_that_it_asked_for),
        RIG_TEST(failed_listing_keeps_counts_and_assumes_mail_is_queued),
        RIG_TEST(nothing_is_queued_until_the_queue_can_be_listed_again),
        RIG_TEST(counts_remaining_entries_after_bad_one), RIG_TEST(a_listing_goes_stale_after_ten_minutes))
