/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/health/alerts/quarantine_notice.h"
#include "tests/unit/support/fixtures.h"

enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS, NOTICE_INTERVAL_MS = 24 * HOUR_MS };

static struct person luz;
static struct members members;
static struct context ctx;
static struct ingress_monitor ingress;
static struct relay_status relays;
static struct queue_monitor own_queue;
static const struct health_inputs inputs = {
        .ingress = &ingress, .relay_status = &relays, .queue = &own_queue};
static struct quarantine_notice notice;
static struct buffer stored;

static bool prepare(struct core *core, struct bytes subject, struct job_request *request)
{
	(void)core;
	(void)subject;
	return quarantine_notice_prepare(&notice, &ctx, &inputs, request);
}

static bool finish(struct core *core, const struct observation *seen, const struct job_result *result)
{
	(void)core;
	(void)seen;
	return quarantine_notice_on_result(&notice, &ctx, result);
}

static int setup(void **state)
{
	static const struct domain_name domains[] = {{"hosted.test"}, {"luz.test"}};
	struct settings settings;

	(void)state;
	person_init(&luz, 'l', "luz");
	settings = settings_of(&luz);
	settings.domains = domains;
	settings.domain_count = 2;
	settings.first_domain = domains[1];
	relays = (struct relay_status){.report_count = 0};
	node_hooks[JOB_QUARANTINE_NOTICE] = (struct task_hooks){prepare, finish};
	node_init(&ctx, &members, &luz, &settings);
	ingress = (struct ingress_monitor){.is_known = true};
	notice = (struct quarantine_notice){.is_restored = false};
	stored = (struct buffer){.max = SIZE_MAX};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	buffer_fini(&stored);
	node_fini(&ctx, &members);
	return 0;
}

/* Advances `ms`, runs the module and completes its job with `error`. Returns true if a job started. */
static bool mails_after(int64_t ms, enum job_error error)
{
	bool has_mailed = false;
	struct effect effect;

	ctx.now.mono_ms += ms;
	ctx.now.wall_ms += ms;
	quarantine_notice_run(&notice, &ctx, &inputs);
	tasks_run(&ctx);
	while (context_effect_next(&ctx, &effect)) {
		if (effect_is_job(&effect, JOB_QUARANTINE_NOTICE)) {
			has_mailed = true;
			assert_string_equal(effect.request->domains.names[0], "luz.test");
			tasks_on_result(&ctx, &(struct job_result){.id = effect.id, .error = error});
		} else if (effect.type == EFFECT_PERSIST) {
			stored.length = 0;
			buffer_append(&stored, effect.data, effect.length);
		}
		effect_fini(&effect);
	}
	assert_true(tasks_deadline(&ctx) > ctx.now.mono_ms);
	return has_mailed;
}

static void quarantine_a_message(void)
{
	ingress.status.quarantine_count++;
	ingress.status.quarantine_newest_s = ctx.now.wall_ms / 1000;
}

/* Sends a first notice, and quarantines another message an hour later. */
static void notify_and_quarantine_again(void)
{
	quarantine_a_message();
	assert_true(mails_after(0, JOB_OK));
	assert_false(mails_after(HOUR_MS, JOB_OK));
	quarantine_a_message();
}

static void restart(void)
{
	notice = (struct quarantine_notice){.is_restored = false};
	ctx.now.mono_ms = 1;
	tasks_fini(&ctx);
	tasks_init(&ctx, node_hooks, NULL);
	quarantine_notice_restore(&notice, buffer_bytes(&stored));
}

static void only_new_messages_cause_a_notice(void **state)
{
	(void)state;
	assert_false(mails_after(NOTICE_INTERVAL_MS, JOB_OK));
	quarantine_a_message();
	assert_true(mails_after(0, JOB_OK));
	assert_false(mails_after(2 * NOTICE_INTERVAL_MS, JOB_OK));
	restart();
	assert_false(mails_after(0, JOB_OK));
}

static void second_notice_waits_a_day_across_restart(void **state)
{
	(void)state;
	notify_and_quarantine_again();
	assert_false(mails_after(HOUR_MS, JOB_OK));
	restart();
	assert_false(mails_after(0, JOB_OK));
	assert_false(mails_after(NOTICE_INTERVAL_MS - 2 * HOUR_MS - 1, JOB_OK));
	assert_true(mails_after(1, JOB_OK));
}

static void fast_clock_delays_notice_by_at_most_a_day(void **state)
{
	(void)state;
	notify_and_quarantine_again();
	ctx.now.wall_ms -= INT64_C(365) * NOTICE_INTERVAL_MS;
	restart();
	assert_false(mails_after(0, JOB_OK));
	assert_false(mails_after(HOUR_MS, JOB_OK));
	quarantine_a_message();
	assert_true(mails_after(NOTICE_INTERVAL_MS - HOUR_MS, JOB_OK));
}

static void retries_failed_notice(void **state)
{
	(void)state;
	quarantine_a_message();
	assert_true(mails_after(0, JOB_ERROR_FAILED));
	assert_false(mails_after(1000, JOB_OK));
	assert_true(mails_after(HOUR_MS, JOB_OK));
}

static void report_queued_mail(unsigned count)
{
	static struct queue_stats stats = {.domain = "luz.test"};
	static struct relay_report report = {.queued = &stats, .queued_count = 1};

	stats.count = count;
	relays = (struct relay_status){.reports = &report, .report_count = 1};
}

static void waits_until_backlog_has_arrived(void **state)
{
	(void)state;
	report_queued_mail(100);
	quarantine_a_message();
	assert_false(mails_after(0, JOB_OK));
	assert_false(mails_after(20 * MINUTE_MS, JOB_OK));
	report_queued_mail(0);
	quarantine_a_message();
	ingress.status.kept_last_s = ctx.now.wall_ms / 1000;
	assert_false(mails_after(4 * MINUTE_MS, JOB_OK));
	assert_true(mails_after(MINUTE_MS, JOB_OK));
	assert_false(mails_after(2 * NOTICE_INTERVAL_MS, JOB_OK));
}

static void each_notice_waits_at_most_an_hour(void **state)
{
	(void)state;
	report_queued_mail(100);
	quarantine_a_message();
	assert_false(mails_after(0, JOB_OK));
	assert_false(mails_after(HOUR_MS - 1000, JOB_OK));
	assert_true(mails_after(1000, JOB_OK));
	assert_false(mails_after(HOUR_MS, JOB_OK));
	quarantine_a_message();
	assert_false(mails_after(0, JOB_OK));
	assert_false(mails_after(NOTICE_INTERVAL_MS - 1000, JOB_OK));
	assert_true(mails_after(1000, JOB_OK));
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(TEST(only_new_messages_cause_a_notice), TEST(second_notice_waits_a_day_across_restart),
        TEST(fast_clock_delays_notice_by_at_most_a_day), TEST(retries_failed_notice),
        TEST(waits_until_backlog_has_arrived), TEST(each_notice_waits_at_most_an_hour))
