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

static void fail_as(struct canary_score *score, enum canary_outcome outcome, int64_t at_ms)
{
	canary_score_fail(score, &(struct canary_failure){.outcome = outcome, .at_ms = at_ms}, at_ms);
}

static void fail_at(struct canary_score *score, int64_t at_ms)
{
	fail_as(score, CANARY_DEFERRED, at_ms);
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

/* Returns the failure that is shown after two failed canaries `gap_ms` apart, and then silence. */
static enum canary_outcome after_silence(
        enum canary_outcome first, enum canary_outcome second, int64_t gap_ms)
{
	struct canary_score score = passed_at(1);

	fail_as(&score, first, 1000);
	fail_as(&score, second, 1000 + gap_ms);
	fail_as(&score, CANARY_UNREACHABLE, 100000);
	fail_as(&score, CANARY_UNREACHABLE, 200000);
	assert_true(score.is_broken);
	return score.failure.outcome;
}

static void silence_does_not_hide_that_a_relay_loses_mail(void **state)
{
	(void)state;
	assert_int_equal(after_silence(CANARY_REFUSED, CANARY_REFUSED, 30000), CANARY_REFUSED);
	assert_int_equal(after_silence(CANARY_ACCEPTED, CANARY_ACCEPTED, 30000), CANARY_ACCEPTED);
}

static void silence_replaces_a_harmless_or_unconfirmed_failure(void **state)
{
	(void)state;
	assert_int_equal(after_silence(CANARY_DEFERRED, CANARY_DEFERRED, 30000), CANARY_UNREACHABLE);
	assert_int_equal(after_silence(CANARY_REFUSED, CANARY_REFUSED, 29999), CANARY_UNREACHABLE);
	/* A link that fails right after the relay's 250 loses one canary. */
	assert_int_equal(after_silence(CANARY_UNREACHABLE, CANARY_ACCEPTED, 30000), CANARY_UNREACHABLE);
}

static void any_reply_replaces_the_evidence_of_lost_mail(void **state)
{
	struct canary_score score = passed_at(1);

	(void)state;
	fail_as(&score, CANARY_REFUSED, 1000);
	fail_as(&score, CANARY_REFUSED, 31000);
	fail_as(&score, CANARY_DEFERRED, 32000);
	assert_int_equal(score.failure.outcome, CANARY_DEFERRED);
	fail_as(&score, CANARY_UNREACHABLE, 33000);
	assert_int_equal(score.failure.outcome, CANARY_UNREACHABLE);
}

UNIT_MAIN(T(silence_does_not_hide_that_a_relay_loses_mail),
        T(silence_replaces_a_harmless_or_unconfirmed_failure),
        T(any_reply_replaces_the_evidence_of_lost_mail), T(verification_lasts_15_minutes),
        T(failing_relay_is_unverified_after_10s_and_broken_after_30s),
        T(suspend_discards_inconclusive_failures))
