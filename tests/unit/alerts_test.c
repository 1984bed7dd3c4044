/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "proto/health/alerts.h"
#include "tests/unit/fixtures.h"

enum mail { NO_MAIL, FAILURE_MAIL, RECOVERY_MAIL };

static struct person luz;
static struct members members;
static struct context ctx;
static struct alerts alerts;
static struct path_check domains[2];
static struct path_checks checks;
static struct {
	uint8_t value;
	size_t length;
} stored; /* under "alert a.test" */

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&luz, 'l', "luz");
	settings = settings_of(&luz);
	node_init(&ctx, &members, &luz, &settings);
	domains[0] = (struct path_check){.domain = "a.test", .diagnosis.code = FINDING_MX_ABSENT};
	domains[1] = (struct path_check){.domain = "b.test", .diagnosis.code = FINDING_MX_ABSENT};
	checks = (struct path_checks){.list = domains, .count = 2, .generation = 1};
	stored.length = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	alerts_fini(&alerts);
	node_fini(&ctx, &members);
	return 0;
}

static void diagnose(unsigned index, enum finding_code code)
{
	domains[index].diagnosis.code = code;
	domains[index].state = finding_state(code);
	domains[index].changed_ms = ctx.now.mono_ms;
	checks.generation++;
}

/* Lets `ms` pass, runs the module, and answers its job with `error`. Returns the mail that it asked for. */
static enum mail run_after(int64_t ms, enum job_error error)
{
	enum mail mail = NO_MAIL;
	struct effect effect;

	ctx.now.mono_ms += ms;
	alerts_run(&alerts, &ctx, &checks);
	assert_true(alerts_deadline(&alerts, &checks) > ctx.now.mono_ms);
	while (context_effect_next(&ctx, &effect)) {
		if (effect.type == EFFECT_JOB) {
			mail = effect.request->alert.is_recovery ? RECOVERY_MAIL : FAILURE_MAIL;
			alerts_on_result(
			        &alerts, &ctx, &(struct job_result){.id = effect.id, .error = error});
		} else if (effect.type == EFFECT_PERSIST && strcmp(effect.name, "alert a.test") == 0) {
			stored.length = effect.length;
			stored.value = effect.length > 0 ? effect.data[0] : 0;
		}
		effect_fini(&effect);
	}
	return mail;
}

static void work_and_then_fail(void)
{
	diagnose(0, FINDING_NONE);
	diagnose(1, FINDING_NONE);
	assert_int_equal(run_after(1000, JOB_OK), NO_MAIL);
	diagnose(0, FINDING_MTA_DOWN);
}

static void restart(void)
{
	alerts_fini(&alerts);
	alerts_restore(&alerts, "a.test", bytes_of(&stored.value, stored.length));
	diagnose(0, FINDING_MTA_PENDING);
}

static void a_domain_that_never_worked_raises_no_alert(void **state)
{
	(void)state;
	assert_int_equal(run_after(2 * ALERT_DELAY_MS, JOB_OK), NO_MAIL);
	assert_int_equal(alerts_deadline(&alerts, &checks), NEVER_MS);
}

static void a_lasting_failure_and_its_end_are_mailed_once_each(void **state)
{
	(void)state;
	work_and_then_fail();
	assert_int_equal(run_after(ALERT_DELAY_MS - 1, JOB_OK), NO_MAIL);
	assert_int_equal(alerts_deadline(&alerts, &checks), ctx.now.mono_ms + 1);
	assert_int_equal(run_after(1, JOB_OK), FAILURE_MAIL);
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_OK), NO_MAIL);
	diagnose(0, FINDING_NONE);
	assert_int_equal(run_after(0, JOB_OK), RECOVERY_MAIL);
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_OK), NO_MAIL);
}

static void a_short_failure_is_not_mailed(void **state)
{
	(void)state;
	work_and_then_fail();
	assert_int_equal(run_after(ALERT_DELAY_MS / 2, JOB_OK), NO_MAIL);
	diagnose(0, FINDING_NONE);
	assert_int_equal(run_after(2 * ALERT_DELAY_MS, JOB_OK), NO_MAIL);
}

static void domains_that_fail_together_share_one_mail(void **state)
{
	(void)state;
	work_and_then_fail();
	diagnose(1, FINDING_MTA_DOWN);
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_OK), FAILURE_MAIL);
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_OK), NO_MAIL);
}

static void a_mail_that_could_not_be_sent_is_retried_with_back_off(void **state)
{
	(void)state;
	work_and_then_fail();
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_ERROR_FAILED), FAILURE_MAIL);
	assert_int_equal(run_after(ALERT_RETRY_FIRST_MS, JOB_ERROR_FAILED), FAILURE_MAIL);
	assert_int_equal(run_after(ALERT_RETRY_FIRST_MS, JOB_OK), NO_MAIL);
	assert_int_equal(run_after(ALERT_RETRY_FIRST_MS, JOB_OK), FAILURE_MAIL);
}

static void a_restart_neither_loses_an_alert_nor_repeats_it(void **state)
{
	(void)state;
	work_and_then_fail();
	restart();
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_OK), FAILURE_MAIL);
	restart();
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_OK), NO_MAIL);
	diagnose(0, FINDING_NONE);
	assert_int_equal(run_after(0, JOB_OK), RECOVERY_MAIL);
}

static void a_released_domain_is_forgotten(void **state)
{
	(void)state;
	work_and_then_fail();
	assert_int_equal(stored.length, 1);
	checks = (struct path_checks){.list = &domains[1], .count = 1, .generation = checks.generation + 1};
	assert_int_equal(run_after(ALERT_DELAY_MS, JOB_OK), NO_MAIL);
	assert_int_equal(stored.length, 0);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(TEST(a_domain_that_never_worked_raises_no_alert),
        TEST(a_lasting_failure_and_its_end_are_mailed_once_each), TEST(a_short_failure_is_not_mailed),
        TEST(domains_that_fail_together_share_one_mail),
        TEST(a_mail_that_could_not_be_sent_is_retried_with_back_off),
        TEST(a_restart_neither_loses_an_alert_nor_repeats_it), TEST(a_released_domain_is_forgotten))
