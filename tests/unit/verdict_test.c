/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What becomes of a message or a probe, given the reply of the home's server.
 */
#include "tests/unit/unit.h"

#include "proto/ingress/verdict.h"

enum { HOUR_MS = 3600000 };

static const struct envelope plain = {.recipient = "luz@luz.test", .domain = "luz.test"};
static struct deferrals deferrals;

static enum outcome outcome_at(int64_t hour, unsigned code, bool is_healthy)
{
	static const uint8_t id[MESSAGE_ID_SIZE] = {1};
	struct exchange_result result = {.step = STEP_RCPT, .code = code};

	return verdict_after_delivery(&deferrals, hour * HOUR_MS, id, &result, is_healthy).outcome;
}

/* SPEC 9.6 */
static void no_message_bounces(void **state)
{
	(void)state;
	assert_int_equal(outcome_at(0, 550, true), OUTCOME_QUARANTINED);
	assert_int_equal(outcome_at(0, 550, false), OUTCOME_DEFERRED);
	assert_int_equal(verdict_answer((struct verdict){OUTCOME_QUARANTINED, CAUSE_REFUSED}), ANSWER_OK);
	assert_int_equal(verdict_answer((struct verdict){OUTCOME_DEFERRED, CAUSE_NONE}), ANSWER_DEFERRED);
	deferrals_fini(&deferrals);
}

static void a_day_of_deferrals_counts_only_while_other_mail_is_accepted(void **state)
{
	(void)state;
	for (int64_t hour = 1; hour <= 30; hour++)
		assert_int_equal(outcome_at(hour, 451, true), OUTCOME_DEFERRED);
	assert_int_equal(outcome_at(30, 250, true), OUTCOME_DELIVERED);
	assert_int_equal(outcome_at(31, 451, true), OUTCOME_QUARANTINED);
	deferrals_fini(&deferrals);
}

static void the_day_starts_anew_after_an_outage(void **state)
{
	(void)state;
	outcome_at(1, 451, true);
	outcome_at(48, 250, true);
	assert_int_equal(outcome_at(49, 451, true), OUTCOME_DEFERRED);
	deferrals_fini(&deferrals);
}

static void loops_and_unsafe_addresses_never_reach_the_server(void **state)
{
	struct envelope routed = {.recipient = "a%b@luz.test", .domain = "luz.test"};
	struct verdict verdict;

	(void)state;
	assert_false(verdict_before_delivery(&plain, INGRESS_MESSAGE_MAX, PASSES_BEFORE_LOOP - 1, &verdict));
	assert_true(verdict_before_delivery(&plain, INGRESS_MESSAGE_MAX + 1, 0, &verdict));
	assert_string_equal(refusal_cause_name(verdict.cause), "too-large");
	assert_true(verdict_before_delivery(&plain, 0, PASSES_BEFORE_LOOP, &verdict));
	assert_string_equal(refusal_cause_name(verdict.cause), "loop");
	assert_true(verdict_before_delivery(&routed, 0, 0, &verdict));
	assert_string_equal(outcome_name(verdict.outcome), "quarantined");
}

static void a_probe_fails_only_by_a_healthy_servers_reply_to_rcpt(void **state)
{
	struct exchange_result result = {.step = STEP_RCPT, .code = 550};

	(void)state;
	assert_true(verdict_needs_postmaster(&result));
	assert_int_equal(verdict_of_probe(&result, true), ANSWER_NO_RECIPIENT);
	assert_int_equal(verdict_of_probe(&result, false), ANSWER_DEFERRED);
	result.step = STEP_MAIL;
	assert_int_equal(verdict_of_probe(&result, true), ANSWER_DEFERRED);
	result.code = 250;
	assert_int_equal(verdict_of_probe(&result, false), ANSWER_OK);
}

UNIT_MAIN(T(no_message_bounces), T(a_day_of_deferrals_counts_only_while_other_mail_is_accepted),
        T(the_day_starts_anew_after_an_outage), T(loops_and_unsafe_addresses_never_reach_the_server),
        T(a_probe_fails_only_by_a_healthy_servers_reply_to_rcpt))
