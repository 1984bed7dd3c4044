/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP dialogue between the ingress and the home's server.
 */
#include "tests/unit/unit.h"

#include "proto/ingress/exchange.h"

static const struct exchange_plan message = {
        .envelope = {.sender = "x@out.test", .recipient = "luz@luz.test", .is_8bit = true},
        .helo = "mx.out.test",
        .size = 12,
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

static void a_message_follows_only_a_354(void **state)
{
	struct exchange before_data;

	(void)state;
	exchange_init(&exchange, &message);
	assert_int_equal(reply("220-wait\r\n22"), ACTION_READ);
	expect_command("0 home.test\r\n", "EHLO mx.out.test\r\n");
	expect_command("250-home.test\r\n250-SIZE 99\r\n250 8BITMIME\r\n",
	        "MAIL FROM:<x@out.test> SIZE=12 BODY=8BITMIME\r\n");
	expect_command("250 Ok\r\n550 Not asked for\r\n", "RCPT TO:<luz@luz.test>\r\n");
	expect_command("250 Ok\r\n", "DATA\r\n");
	before_data = exchange;
	assert_int_equal(reply("250 Ok\r\n"), ACTION_DONE);
	assert_int_equal(exchange.result.code, 0);
	exchange = before_data;
	assert_int_equal(reply("354 Go on\r\n"), ACTION_SEND_MESSAGE);
	assert_int_equal(reply("250 Queued\r\n"), ACTION_DONE);
	assert_int_equal(exchange.result.code, 250);
}

static void a_probe_ends_after_rcpt(void **state)
{
	(void)state;
	exchange_init(&exchange, &message);
	exchange.plan.is_probe = true;
	reply("220 home.test\r\n");
	expect_command("502 What?\r\n", "HELO mx.out.test\r\n");
	expect_command("250 home.test\r\n", "MAIL FROM:<x@out.test>\r\n");
	reply("250 Ok\r\n");
	assert_int_equal(reply("550 5.1.1 Who?\r\n"), ACTION_DONE);
	assert_true(exchange.result.code == 550 && exchange.result.is_unknown_user);
}

static void no_reply_counts_before_required_tls(void **state)
{
	struct exchange before_tls;

	(void)state;
	exchange_init(&exchange, &message);
	exchange.plan.needs_tls = true;
	reply("220 home.test\r\n");
	expect_command("250 home.test\r\n", "STARTTLS\r\n");
	before_tls = exchange;
	assert_int_equal(reply("554 No\r\n"), ACTION_DONE);
	assert_int_equal(exchange.result.code, 0);
	exchange = before_tls;
	assert_int_equal(reply("220 Go on\r\n"), ACTION_START_TLS);
	assert_int_equal(exchange_tls_ready(&exchange), ACTION_SEND_COMMAND);
	assert_int_equal(reply("554 No\r\n"), ACTION_DONE);
	assert_int_equal(exchange.result.code, 554);
}

static void a_utf8_address_needs_the_extension(void **state)
{
	(void)state;
	exchange_init(&exchange, &message);
	exchange.plan.envelope.sender[0] = '\303';
	reply("220 home.test\r\n");
	assert_int_equal(reply("250 home.test\r\n"), ACTION_DONE);
	assert_int_equal(exchange.result.code, 553);
}

UNIT_MAIN(T(a_message_follows_only_a_354), T(a_probe_ends_after_rcpt), T(no_reply_counts_before_required_tls),
        T(a_utf8_address_needs_the_extension))
