/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for marking a relay as verified or broken.
 */
#include "tests/unit/support/unit.h"

#include "proto/canary/canary_score.h"

static struct canary_score passed_at(int64_t at_ms)
{
	struct canary_score score = {.is_broken = true};

	canary_score_pass(&score, &(struct context){.now.mono_ms = at_ms});
	assert_false(score.is_broken);
	return score;
}

static void fail_at(struct canary_score *score, int64_t at_ms)
{
	canary_score_fail(score, &(struct canary_failure){.outcome = CANARY_DEFERRED, .at_ms = at_ms}, at_ms);
}

static void verification_lasts_15_minutes(void **state)
{
	struct canary_score score = passed_at(1000);

	(void)state;
	assert_true(canary_score_is_verified(&score, 900999));
	assert_false(canary_score_is_verified(&score, 901000));
	assert_false(canary_score_is_verified(&(struct canary_score){.arrived_ms = 0}, 1));
}

static void failing_relay_is_unverified_after_10s_and_broken_after_30s(void **state)
{
	struct canary_score score = passed_at(1);

	(void)state;
	canary_score_fail(&score, &(struct canary_failure){.outcome = CANARY_NONE}, 2);
	fail_at(&score, 1000);
	fail_at(&score, 10999);
	assert_true(canary_score_is_verified(&score, 10999));
	fail_at(&score, 11000);
	assert_false(canary_score_is_verified(&score, 11000));
	fail_at(&score, 30999);
	assert_false(score.is_broken);
	fail_at(&score, 31000);
	canary_score_suspend(&score);
	assert_true(score.is_broken);
}

static void suspend_discards_inconclusive_failures(void **state)
{
	struct canary_score score = passed_at(1);

	(void)state;
	fail_at(&score, 1000);
	canary_score_suspend(&score);
	fail_at(&score, 31000);
	assert_true(canary_score_is_verified(&score, 31000));
}

UNIT_MAIN(T(verification_lasts_15_minutes), T(failing_relay_is_unverified_after_10s_and_broken_after_30s),
        T(suspend_discards_inconclusive_failures))
