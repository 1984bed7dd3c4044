/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP dialog between the ingress and the mail server.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/smtp/exchange.h"

static const struct mailbox accepted[] = {{"luz@luz.test"}, {"paz@luz.test"}};
static const struct exchange_plan first_recipient = {
        .envelope = {.sender = "x@out.test", .recipient = "luz@luz.test", .size = 12, .is_8bit = true},
        .helo = "mx.out.test",
};
static struct exchange exchange;

static enum exchange_action reply(const char *text)
{
	return exchange_feed(&exchange, text_bytes(text));
}

static void expect_command(const char *text, const char *command)
{
	assert_int_equal(reply(text), ACTION_SEND_COMMAND);
	assert_string_equal(exchange.line, command);
}

/* Returns a plan that sends RCPT for `recipient`, or the message if `recipient` is NULL. */
static struct exchange_plan plan_after(unsigned accepted_count, const char *recipient)
{
	struct exchange_plan plan = first_recipient;

	plan.accepted = accepted;
	plan.accepted_count = accepted_count;
	plan.has_message = recipient == NULL;
	if (recipient != NULL)
		snprintf(plan.envelope.recipient, sizeof plan.envelope.recipient, "%s", recipient);
	return plan;
}

/* Runs a new connection up to the first RCPT. */
static void connect_with(struct exchange_plan plan)
{
	exchange_init(&exchange, &plan);
	reply("220 home.test\r\n");
	reply("250 home.test\r\n");
	expect_command("250 Ok\r\n", "RCPT TO:<luz@luz.test>\r\n");
}

static void continue_with(struct exchange_plan plan, const char *command)
{
	assert_true(exchange_can_continue(&exchange));
	assert_int_equal(exchange_continue(&exchange, &plan), ACTION_SEND_COMMAND);
	assert_string_equal(exchange.line, command);
}

static void expect_result(const char *text, unsigned code)
{
	assert_int_equal(reply(text), ACTION_DONE);
	assert_int_equal(exchange.result.code, code);
}

/* SPEC 9.5 */
static void one_connection_serves_all_recipients_and_the_message(void **state)
{
	(void)state;
	exchange_init(&exchange, &first_recipient);
	assert_int_equal(reply("220-wait\r\n22"), ACTION_READ);
	expect_command("0 home.test\r\n", "EHLO mx.out.test\r\n");
	expect_command("250-home.test\r\n250-SIZE 99\r\n250-STARTTLS\r\n250 8BITMIME\r\n",
	        "MAIL FROM:<x@out.test> SIZE=12 BODY=8BITMIME\r\n");
	expect_command("250 Ok\r\n550 Not asked for\r\n", "RCPT TO:<luz@luz.test>\r\n");
	expect_result("250 Ok\r\n", 250);
	continue_with(plan_after(1, "nobody@luz.test"), "RCPT TO:<nobody@luz.test>\r\n");
	expect_result("550 5.1.1 Who?\r\n", 550);
	assert_true(exchange.result.is_unknown_user);
	continue_with(plan_after(1, "paz@luz.test"), "RCPT TO:<paz@luz.test>\r\n");
	expect_result("250 Ok\r\n", 250);
	continue_with(plan_after(2, NULL), "DATA\r\n");
	assert_int_equal(reply("354 Go on\r\n"), ACTION_SEND_MESSAGE);
	expect_result("250 Queued\r\n", 250);
	assert_false(exchange_can_continue(&exchange));

	assert_int_equal(exchange_restart(&exchange, &first_recipient), ACTION_SEND_COMMAND);
	assert_string_equal(exchange.line, "MAIL FROM:<x@out.test> SIZE=12 BODY=8BITMIME\r\n");
	assert_int_equal(exchange.result.code, 0);
	assert_int_equal(exchange.recipient_count, 0);
	expect_command("250 Ok\r\n", "RCPT TO:<luz@luz.test>\r\n");
}

static void sends_message_only_after_354(void **state)
{
	(void)state;
	connect_with(plan_after(1, NULL));
	expect_command("250 Ok\r\n", "DATA\r\n");
	expect_result("250 Ok\r\n", 0);
}

static void new_connection_replays_accepted_recipients(void **state)
{
	(void)state;
	connect_with(plan_after(2, "eva@luz.test"));
	expect_command("250 Ok\r\n", "RCPT TO:<paz@luz.test>\r\n");
	expect_command("250 Ok\r\n", "RCPT TO:<eva@luz.test>\r\n");
	expect_result("450 Later\r\n", 450);
	continue_with(plan_after(2, NULL), "DATA\r\n");
}

/* The reply would be mistaken for the verdict on another recipient, or on the whole message. */
static void rejection_during_replay_yields_no_result(void **state)
{
	(void)state;
	connect_with(plan_after(2, NULL));
	reply("250 Ok\r\n");
	expect_result("550 5.1.1 Gone\r\n", 0);
	assert_false(exchange_can_continue(&exchange));
}

static void a_421_ends_the_connection(void **state)
{
	(void)state;
	connect_with(first_recipient);
	expect_result("421 Bye\r\n", 421);
	assert_false(exchange_can_continue(&exchange));
}

static void result_text_starts_with_final_code(void **state)
{
	(void)state;
	connect_with(first_recipient);
	expect_result("550-No\r\n450 or later\r\n", 450);
	assert_string_equal(exchange.result.text, "450 No or later");
}

static void falls_back_to_helo_if_ehlo_is_rejected(void **state)
{
	(void)state;
	exchange_init(&exchange, &first_recipient);
	reply("220 home.test\r\n");
	expect_command("502 What?\r\n", "HELO mx.out.test\r\n");
	expect_command("250 home.test\r\n", "MAIL FROM:<x@out.test>\r\n");
}

static void uses_opportunistic_tls_if_offered(void **state)
{
	struct exchange greeted;

	(void)state;
	exchange_init(&exchange, &first_recipient);
	exchange.plan.wants_tls = true;
	reply("220 home.test\r\n");
	greeted = exchange;
	expect_command("250 home.test\r\n", "MAIL FROM:<x@out.test>\r\n");
	exchange = greeted;
	expect_command("250-home.test\r\n250 STARTTLS\r\n", "STARTTLS\r\n");
	expect_command("454 Not now\r\n", "MAIL FROM:<x@out.test>\r\n");
}

static void ignores_replies_before_required_tls(void **state)
{
	struct exchange before_tls;

	(void)state;
	exchange_init(&exchange, &first_recipient);
	exchange.plan.needs_tls = true;
	reply("220 home.test\r\n");
	expect_command("250 home.test\r\n", "STARTTLS\r\n");
	before_tls = exchange;
	expect_result("554 No\r\n", 0);
	exchange = before_tls;
	assert_int_equal(reply("220 Go on\r\n"), ACTION_START_TLS);
	assert_int_equal(exchange_tls_ready(&exchange), ACTION_SEND_COMMAND);
	expect_result("554 No\r\n", 554);
}

static void sends_utf8_address_even_without_smtputf8(void **state)
{
	(void)state;
	exchange_init(&exchange, &first_recipient);
	strcpy(exchange.plan.envelope.sender, "jos\303\251@out.test");
	strcpy(exchange.plan.envelope.recipient, "pe\303\261a@luz.test");
	exchange.plan.envelope.is_utf8 = true;
	reply("220 home.test\r\n");
	expect_command("250 home.test\r\n", "MAIL FROM:<jos\303\251@out.test>\r\n");
	expect_command("250 Ok\r\n", "RCPT TO:<pe\303\261a@luz.test>\r\n");
}

static void a_parameter_is_sent_only_if_it_is_needed_and_offered(void **state)
{
	static const char *const offers[] = {
	        "250 a\r\n", "250-a\r\n250-SIZE\r\n250-8BITMIME\r\n250 SMTPUTF8\r\n"};

	(void)state;
	for (unsigned i = 0; i < 4; i++) {
		bool is_needed = i >= 2;

		exchange_init(&exchange,
		        &(struct exchange_plan){
		                .envelope = {.size = is_needed, .is_8bit = is_needed, .is_utf8 = is_needed}});
		reply("220 a\r\n");
		expect_command(offers[i % 2],
		        i == 3 ? "MAIL FROM:<> SIZE=1 BODY=8BITMIME SMTPUTF8\r\n" : "MAIL FROM:<>\r\n");
	}
}

static void classifies_rejections_by_code_or_known_text(void **state)
{
	static const struct {
		const char *reply;
		bool is_unknown_user, is_relay_denied;
	} cases[] = {
	        {"550 Unknown user", true, false},
	        {"550 Unrouteable address", true, false},
	        {"550 5.1.2 Unknown user", false, false},
	        {"550 5.2.1 Disabled", false, false},
	        {"400 Relaying denied", false, true},
	        {"250 Relaying denied", false, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		struct smtp_reply parsed = {.code = 0};

		smtp_reply_add_line(&parsed, text_bytes(cases[i].reply));
		connect_with(first_recipient);
		reply(cases[i].reply);
		expect_result("\r\n", parsed.code);
		assert_int_equal(exchange.result.is_unknown_user, cases[i].is_unknown_user);
		assert_int_equal(exchange.result.is_relay_denied, cases[i].is_relay_denied);
		assert_int_equal(exchange_reply_blames_recipient(&parsed),
		        cases[i].is_unknown_user || cases[i].is_relay_denied);
	}
}

static void tells_server_errors_from_spam_rejections(void **state)
{
	static const struct {
		const char *reply;
		bool at_rcpt, after_data;
	} cases[] = {
	        {"554 5.0.0 Internal server error\r\n", true, true},
	        {"554 5.3.0 Error\r\n", true, true},
	        {"554 5.3.5 Misconfigured\r\n", true, true},
	        {"553 5.3.0 Rejected\r\n", false, true},
	        {"550 5.0.0 Go away\r\n", false, false},
	        {"554 5.7.1 Spam\r\n", false, false},
	        {"554 Spam\r\n", false, false},
	        {"552 5.3.4 Too big\r\n", false, false},
	        {"451 4.3.0 Error\r\n", false, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		connect_with(first_recipient);
		reply(cases[i].reply);
		assert_int_equal(exchange.result.is_server_error, cases[i].at_rcpt);
		connect_with(plan_after(1, NULL));
		expect_command("250 Ok\r\n", "DATA\r\n");
		reply("354 Go on\r\n");
		reply(cases[i].reply);
		assert_int_equal(exchange.result.is_server_error, cases[i].after_data);
	}
}

static void probe_passes_a_rate_limit_but_not_a_full_disk(void **state)
{
	static const char *const failures[] = {
	        "452 4.3.5 x\r\n", "452 4.4.3 x\r\n", "451 4.4.5 x\r\n", "452 x\r\n"};

	(void)state;
	connect_with(first_recipient);
	reply("452 4.4.5 Rate limit exceeded, try again later.\r\n");
	assert_true(exchange_probe_has_passed(&exchange.result));
	for (size_t i = 0; i < sizeof failures / sizeof *failures; i++) {
		connect_with(first_recipient);
		reply(failures[i]);
		assert_false(exchange_probe_has_passed(&exchange.result));
	}
	exchange_init(&exchange, &first_recipient);
	reply("220 Hello\r\n");
	reply("250 Hello\r\n");
	reply("452 4.4.5 Insufficient disk space; try again later\r\n");
	assert_int_equal(exchange.result.step, STEP_MAIL);
	assert_false(exchange_probe_has_passed(&exchange.result));
}

UNIT_MAIN(T(one_connection_serves_all_recipients_and_the_message), T(sends_message_only_after_354),
        T(new_connection_replays_accepted_recipients), T(rejection_during_replay_yields_no_result),
        T(a_421_ends_the_connection), T(result_text_starts_with_final_code),
        T(falls_back_to_helo_if_ehlo_is_rejected), T(uses_opportunistic_tls_if_offered),
        T(ignores_replies_before_required_tls), T(sends_utf8_address_even_without_smtputf8),
        T(a_parameter_is_sent_only_if_it_is_needed_and_offered),
        T(classifies_rejections_by_code_or_known_text), T(tells_server_errors_from_spam_rejections),
        T(probe_passes_a_rate_limit_but_not_a_full_disk))
