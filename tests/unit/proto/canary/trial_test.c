/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * When canaries prove a relay, and when they show it broken.
 */
#include "tests/unit/support/unit.h"

#include "proto/canary/trial.h"

static struct trial passed_at(int64_t at_ms)
{
	struct trial trial = {.is_broken = true};

	trial_pass(&trial, &(struct context){.now.mono_ms = at_ms});
	assert_false(trial.is_broken);
	return trial;
}

static void fail_at(struct trial *trial, int64_t at_ms)
{
	trial_fail(trial, &(struct canary_failure){.outcome = CANARY_DEFERRED, .at_ms = at_ms}, at_ms);
}

static void a_proof_lasts_15_minutes(void **state)
{
	struct trial trial = passed_at(1000);

	(void)state;
	assert_true(trial_is_proven(&trial, 900999));
	assert_false(trial_is_proven(&trial, 901000));
	assert_false(trial_is_proven(&(struct trial){.arrived_ms = 0}, 1));
}

static void failures_end_the_proof_after_10_seconds_and_break_the_relay_after_30(void **state)
{
	struct trial trial = passed_at(1);

	(void)state;
	trial_fail(&trial, &(struct canary_failure){.outcome = CANARY_NONE}, 2);
	fail_at(&trial, 1000);
	fail_at(&trial, 10999);
	assert_true(trial_is_proven(&trial, 10999));
	fail_at(&trial, 11000);
	assert_false(trial_is_proven(&trial, 11000));
	fail_at(&trial, 30999);
	assert_false(trial.is_broken);
	fail_at(&trial, 31000);
	trial_suspend(&trial);
	assert_true(trial.is_broken);
}

static void a_suspension_forgets_failures_that_have_decided_nothing(void **state)
{
	struct trial trial = passed_at(1);

	(void)state;
	fail_at(&trial, 1000);
	trial_suspend(&trial);
	fail_at(&trial, 31000);
	assert_true(trial_is_proven(&trial, 31000));
}

UNIT_MAIN(T(a_proof_lasts_15_minutes),
        T(failures_end_the_proof_after_10_seconds_and_break_the_relay_after_30),
        T(a_suspension_forgets_failures_that_have_decided_nothing))
