/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Mapping the mail server's replies to verdicts.
 */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/ingress/verdict.h"

enum { HOUR_MS = 3600000 };

static const uint8_t relay[KEY_SIZE] = {1};
static const struct envelope queued = {.recipient = "luz@luz.test", .domain = "luz.test"};
static const struct envelope live = {
        .recipient = "luz@luz.test", .domain = "luz.test", .origin.is_live = true};
static const struct exchange_result refusal = {.step = STEP_RCPT, .code = 554};
static const struct exchange_result unknown_user = {.step = STEP_RCPT, .code = 550, .is_unknown_user = true};
static const struct exchange_result deferral = {.step = STEP_RCPT, .code = 451};
static const struct exchange_result no_connection = {.step = STEP_GREETING};
static struct deferrals deferrals;

static enum outcome outcome_of(const struct envelope *envelope, const struct exchange_result *result,
        bool saw_original_client, enum postmaster postmaster)
{
	const struct verdict_facts facts = {.relay = relay,
	        .envelope = envelope,
	        .result = result,
	        .saw_original_client = saw_original_client,
	        .postmaster = postmaster};

	return verdict_after_reply(&deferrals, 0, &facts).outcome;
}

static enum outcome deferred_at(int64_t hour, const struct envelope *envelope, enum postmaster postmaster)
{
	const struct verdict_facts facts = {
	        .relay = relay, .envelope = envelope, .result = &deferral, .postmaster = postmaster};

	return verdict_after_reply(&deferrals, hour * HOUR_MS, &facts).outcome;
}

static void forget_deferrals(void)
{
	free(deferrals.entries);
	deferrals = (struct deferrals){.count = 0};
}

/* SPEC 9.6 */
static void queued_mail_never_bounces(void **state)
{
	(void)state;
	assert_int_equal(outcome_of(&queued, &refusal, true, POSTMASTER_ACCEPTED), OUTCOME_QUARANTINED);
	assert_int_equal(outcome_of(&queued, &unknown_user, true, POSTMASTER_UNKNOWN), OUTCOME_QUARANTINED);
	assert_int_equal(outcome_of(&queued, &refusal, true, POSTMASTER_REFUSED), OUTCOME_DEFERRED);
}

/* SPEC 9.6 */
static void rejection_is_final_only_if_direct_delivery_would_fail(void **state)
{
	(void)state;
	assert_int_equal(outcome_of(&live, &refusal, true, POSTMASTER_ACCEPTED), OUTCOME_REFUSED);
	assert_int_equal(outcome_of(&live, &refusal, true, POSTMASTER_UNKNOWN), OUTCOME_REFUSED);
	assert_int_equal(outcome_of(&live, &unknown_user, false, POSTMASTER_ACCEPTED), OUTCOME_REFUSED);
	assert_int_equal(outcome_of(&live, &refusal, false, POSTMASTER_ACCEPTED), OUTCOME_QUARANTINED);
	assert_int_equal(outcome_of(&live, &unknown_user, true, POSTMASTER_REFUSED), OUTCOME_DEFERRED);
}

static void deferral_limit_requires_queued_mail_and_working_postmaster(void **state)
{
	(void)state;
	for (int64_t hour = 1; hour <= 30; hour++) {
		assert_int_equal(deferred_at(hour, &live, POSTMASTER_ACCEPTED), OUTCOME_DEFERRED);
		assert_int_equal(deferred_at(hour, &queued, POSTMASTER_UNKNOWN), OUTCOME_DEFERRED);
	}
	assert_int_equal(deferrals.count, 0);
	for (int64_t hour = 31; hour < 31 + 24; hour++)
		assert_int_equal(deferred_at(hour, &queued, POSTMASTER_ACCEPTED), OUTCOME_DEFERRED);
	assert_int_equal(deferred_at(31 + 24, &queued, POSTMASTER_ACCEPTED), OUTCOME_QUARANTINED);
	forget_deferrals();
}

static void deferral_timer_resets_after_outage(void **state)
{
	(void)state;
	deferred_at(1, &queued, POSTMASTER_ACCEPTED);
	assert_int_equal(deferred_at(49, &queued, POSTMASTER_ACCEPTED), OUTCOME_DEFERRED);
	forget_deferrals();
}

/* SPEC 9.6 */
static void full_mailbox_is_final_only_for_a_live_sender(void **state)
{
	const struct exchange_result full = {.step = STEP_RCPT, .code = 552, .is_mailbox_full = true};

	(void)state;
	assert_int_equal(outcome_of(&live, &full, true, POSTMASTER_ACCEPTED), OUTCOME_REFUSED);
	assert_int_equal(outcome_of(&live, &full, false, POSTMASTER_ACCEPTED), OUTCOME_REFUSED);
	assert_int_equal(outcome_of(&queued, &full, true, POSTMASTER_ACCEPTED), OUTCOME_DEFERRED);
	forget_deferrals();
}

static void full_table_quarantines_instead_of_letting_mail_expire(void **state)
{
	const struct attempt attempt = {relay, &queued, queued.recipient, 0};

	(void)state;
	deferrals = (struct deferrals){
	        .entries = calloc(DEFERRALS_MAX, sizeof *deferrals.entries), .count = DEFERRALS_MAX};
	assert_true(deferrals_record_full_mailbox(&deferrals, &attempt));
	assert_true(deferrals_end_mailbox_wait(&deferrals, &attempt, 60));
	assert_false(deferrals_record_full_quarantine(&deferrals, &attempt));
	forget_deferrals();
}

static void expect_local_answer(struct verdict verdict, enum outcome outcome, enum answer answer)
{
	assert_int_equal(verdict.outcome, outcome);
	assert_int_equal(verdict_local_answer(verdict), answer);
}

static struct verdict before_recipient(struct envelope envelope, const char *sender, const char *recipient)
{
	strcpy(envelope.sender, sender);
	strcpy(envelope.recipient, recipient);
	return verdict_before_recipient(&envelope);
}

/* SPEC 9.6 */
static void queued_loops_and_unsafe_addresses_are_quarantined(void **state)
{
	(void)state;
	expect_local_answer(verdict_before_message(&queued, INGRESS_MESSAGE_MAX, PASSES_BEFORE_LOOP - 1),
	        OUTCOME_DELIVERED, ANSWER_OK);
	expect_local_answer(
	        verdict_before_message(&queued, INGRESS_MESSAGE_MAX + 1, 0), OUTCOME_QUARANTINED, ANSWER_OK);
	expect_local_answer(
	        verdict_before_message(&queued, 0, PASSES_BEFORE_LOOP), OUTCOME_QUARANTINED, ANSWER_OK);
	expect_local_answer(verdict_before_recipient(&queued), OUTCOME_DELIVERED, ANSWER_OK);
	expect_local_answer(before_recipient(queued, "", "a%b@luz.test"), OUTCOME_QUARANTINED, ANSWER_OK);
	expect_local_answer(before_recipient(queued, "\177", "a@luz.test"), OUTCOME_QUARANTINED, ANSWER_OK);
}

/* SPEC 9.6 */
static void unforwardable_live_mail_fails_in_session(void **state)
{
	(void)state;
	expect_local_answer(verdict_before_message(&live, INGRESS_MESSAGE_MAX + 1, 0), OUTCOME_DEFERRED,
	        ANSWER_TOO_LARGE);
	expect_local_answer(
	        verdict_before_message(&live, 0, PASSES_BEFORE_LOOP), OUTCOME_DEFERRED, ANSWER_LOOP);
	expect_local_answer(
	        before_recipient(live, "", "a b@luz.test"), OUTCOME_DEFERRED, ANSWER_UNSUPPORTED_ADDRESS);
	expect_local_answer(
	        before_recipient(live, "\"", "a@luz.test"), OUTCOME_DEFERRED, ANSWER_UNSUPPORTED_ADDRESS);
	expect_local_answer(
	        before_recipient(live, "", "a%b@luz.test"), OUTCOME_REFUSED, ANSWER_HARMFUL_ADDRESS);
	expect_local_answer(
	        before_recipient(live, "\177", "a@luz.test"), OUTCOME_REFUSED, ANSWER_HARMFUL_ADDRESS);
}

static void banned_probe_leaves_postmaster_unknown(void **state)
{
	const struct exchange_result banned = {.step = STEP_GREETING, .code = 554};

	(void)state;
	assert_true(verdict_needs_postmaster(&refusal) && verdict_needs_postmaster(&no_connection));
	assert_false(verdict_needs_postmaster(&deferral));
	assert_int_equal(verdict_on_postmaster(&refusal, &unknown_user), POSTMASTER_REFUSED);
	assert_int_equal(verdict_on_postmaster(&banned, &banned), POSTMASTER_REFUSED);
	assert_int_equal(verdict_on_postmaster(&refusal, &banned), POSTMASTER_UNKNOWN);
	assert_int_equal(verdict_on_postmaster(&refusal, &no_connection), POSTMASTER_UNKNOWN);
}

/* SPEC 9.6 */
static void a_server_is_down_only_if_neither_client_nor_probe_can_connect(void **state)
{
	const struct exchange_result slow = {.step = STEP_GREETING, .timed_out = true};
	const struct exchange_result hung_up = {.step = STEP_RCPT};

	(void)state;
	assert_int_equal(verdict_on_postmaster(&no_connection, &no_connection), POSTMASTER_UNREACHABLE);
	assert_int_equal(verdict_on_postmaster(&no_connection, &deferral), POSTMASTER_UNKNOWN);
	assert_int_equal(verdict_on_postmaster(&no_connection, &slow), POSTMASTER_UNKNOWN);
	assert_int_equal(verdict_on_postmaster(&slow, &no_connection), POSTMASTER_UNKNOWN);
	assert_int_equal(verdict_on_postmaster(&hung_up, &no_connection), POSTMASTER_UNKNOWN);
}

/* SPEC 9.4 */
static void only_the_sole_recipient_of_queued_mail_can_wait(void **state)
{
	struct relay_session sole = {.smtp.envelope = queued}, second = sole,
	                     waiting = {.smtp.envelope = live};
	const struct bytes data = text_bytes("DATA\r\n");

	(void)state;
	forget_deferrals();
	second.smtp.recipient_count = 1;
	assert_true(verdict_can_wait(&deferrals, relay, &sole, data));
	assert_false(verdict_can_wait(&deferrals, relay, &second, data));
	assert_false(verdict_can_wait(&deferrals, relay, &waiting, data));
	assert_false(
	        verdict_can_wait(&deferrals, relay, &sole, text_bytes("RCPT TO:<a@luz.test>\r\nDATA\r\n")));
	assert_false(verdict_can_wait(&deferrals, relay, &sole, text_bytes("DATA")));
	assert_false(verdict_can_wait(&deferrals, relay, &sole, text_bytes("")));
}

static void verdict_does_not_wait_if_a_deferral_is_likely(void **state)
{
	struct relay_session retry = {.smtp.envelope = queued}, other = retry;
	const struct bytes data = text_bytes("DATA\r\n");

	(void)state;
	forget_deferrals();
	other.smtp.envelope.origin.queue_id[0] = 'B';
	outcome_of(&live, &deferral, true, POSTMASTER_ACCEPTED);
	assert_true(verdict_can_wait(&deferrals, relay, &other, data));
	outcome_of(&queued, &deferral, true, POSTMASTER_ACCEPTED);
	assert_false(verdict_can_wait(&deferrals, relay, &other, data));
	outcome_of(&other.smtp.envelope, &unknown_user, true, POSTMASTER_ACCEPTED);
	assert_true(verdict_can_wait(&deferrals, relay, &other, data));
	assert_false(verdict_can_wait(&deferrals, relay, &retry, data));
	forget_deferrals();
}

UNIT_MAIN(T(only_the_sole_recipient_of_queued_mail_can_wait),
        T(verdict_does_not_wait_if_a_deferral_is_likely), T(full_mailbox_is_final_only_for_a_live_sender),
        T(full_table_quarantines_instead_of_letting_mail_expire), T(queued_mail_never_bounces),
        T(rejection_is_final_only_if_direct_delivery_would_fail),
        T(deferral_limit_requires_queued_mail_and_working_postmaster), T(deferral_timer_resets_after_outage),
        T(queued_loops_and_unsafe_addresses_are_quarantined), T(unforwardable_live_mail_fails_in_session),
        T(banned_probe_leaves_postmaster_unknown),
        T(a_server_is_down_only_if_neither_client_nor_probe_can_connect))
