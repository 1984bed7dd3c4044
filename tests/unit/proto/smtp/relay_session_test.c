/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP dialogue between a relay and the ingress.
 */
#include "tests/unit/support/unit.h"

#include "proto/smtp/relay_session.h"

static const struct domain_name claimed = {"luz.test"};
static const struct settings settings = {
        .domains = &claimed, .domain_count = 1, .pools = {{"mx.test"}}, .pool_count = 1};
static struct relay_session session;

/* Feeds `text`, gives `answer` to each request, and returns the codes of all replies. */
static const char *run_commands(const char *text, enum answer answer)
{
	static char codes[256];
	static uint8_t data[2 * COMMAND_LINE_MAX];
	struct bytes input = text_bytes(text);
	size_t length = 0;

	codes[0] = '\0';
	while (input.length > 0 && session.smtp.state != SMTP_CLOSED) {
		relay_session_feed(&session, &settings, &input, data);
		if (session.request != REQUEST_NONE)
			relay_session_answer(&session, session.request == REQUEST_SPOOL ? ANSWER_OK : answer);
		if (session.smtp.output != NULL)
			length += (size_t)snprintf(
			        codes + length, sizeof codes - length, "%.3s ", session.smtp.output);
		session.smtp.output = NULL;
	}
	return codes;
}

static void start(const char *ehlo)
{
	relay_session_init(&session);
	session.smtp.output = NULL;
	assert_string_equal(run_commands(ehlo, ANSWER_OK), "250 ");
}

/* SPEC 9.2 */
static void each_local_recipient_gets_its_own_verdict(void **state)
{
	(void)state;
	start("EHLO ana.test\r\n");
	assert_string_equal(run_commands("MAIL FROM:<>\r\nRCPT TO:<a@luz.test>\r\nDATA\r\n", ANSWER_DEFERRED),
	        "250 451 451 ");
	assert_string_equal(run_commands("RCPT TO:<a@far.test>\r\nrcpt to: <a@luz.test>\r\n"
	                                 "RCPT TO:<b@luz.test>\r\nDATA\r\nx\r\n.\r\nDATA\r\nQUIT\r\n",
	                            ANSWER_OK),
	        "451 250 250 354 250 451 221 ");
}

/* SPEC 9.2 */
static void a_transaction_has_at_most_100_recipients(void **state)
{
	(void)state;
	start("EHLO ana.test\r\n");
	run_commands("MAIL FROM:<>\r\n", ANSWER_OK);
	for (unsigned i = 0; i < 100; i++)
		assert_string_equal(run_commands("RCPT TO:<a@luz.test>\r\n", ANSWER_OK), "250 ");
	assert_string_equal(run_commands("RCPT TO:<a@luz.test>\r\n", ANSWER_OK), "452 ");
}

/* SPEC 9.3 */
static void xforward_applies_to_one_transaction(void **state)
{
	const struct origin *origin = &session.smtp.envelope.origin;

	(void)state;
	start("EHLO ana.test\r\n");
	assert_string_equal(session.smtp.envelope.relay_helo, "ana.test");
	run_commands("XFORWARD ADDR=192.0.2.1 HELO=a+2Db.test SOURCE=LIVE PROTO=ESMTPS\r\nMAIL FROM:<> "
	             "BODY=8BITMIME\r\n",
	        ANSWER_OK);
	assert_string_equal(address_text(&origin->address).text, "192.0.2.1");
	assert_string_equal(origin->helo, "a-b.test");
	assert_true(session.smtp.envelope.is_8bit && origin->is_live && origin->has_used_tls);
	run_commands("RSET\r\n", ANSWER_OK);
	assert_int_equal(origin->address.length, 0);
	assert_string_equal(origin->helo, "");
	assert_false(origin->is_live || origin->has_used_tls);
}

/* SPEC 9.2 */
static void noop_reports_the_servers_health(void **state)
{
	(void)state;
	start("EHLO ana.test\r\n");
	assert_string_equal(run_commands("NOOP\r\n", ANSWER_OK), "250 ");
	assert_string_equal(run_commands("NOOP\r\n", ANSWER_DEFERRED), "451 ");
	assert_string_equal(run_commands("NOOP\r\nNOOP\r\n", ANSWER_SERVER_DOWN), "421 ");
}

static const char *forward_reply(const char *text)
{
	struct bytes command = text_bytes("RCPT TO:<a@luz.test>\r\n");

	session.smtp.output = NULL;
	relay_session_feed(&session, &settings, &command, NULL);
	relay_session_forward_reply(&session, text);
	return session.smtp.output;
}

/* SPEC 9.6 */
static void forwards_server_reply_but_maps_421_to_451(void **state)
{
	char long_reply[1000];

	(void)state;
	start("EHLO ana.test\r\n");
	run_commands("XFORWARD SOURCE=LIVE\r\nMAIL FROM:<>\r\n", ANSWER_OK);
	assert_string_equal(forward_reply("550 5.1.1 Who?"), "550 5.1.1 Who?\r\n");
	assert_string_equal(forward_reply("421 4.7.0 Too many"), "451 4.7.0 Too many\r\n");
	snprintf(long_reply, sizeof long_reply, "450 %900s", "x");
	assert_string_equal(forward_reply(long_reply) + QUOTED_REPLY_SIZE - sizeof "\r\n", "\r\n");
	assert_int_equal(session.smtp.state, SMTP_HAS_SENDER);
}

/* SPEC 11.4 */
static void canary_needs_no_mailbox_and_must_be_sole_recipient(void **state)
{
	(void)state;
	start("EHLO ana.test\r\n");
	assert_string_equal(run_commands("MAIL FROM:<>\r\nRCPT TO:<mesh-canary@far.test>\r\n"
	                                 "RCPT TO:<mesh-canary+queue@luz.test>\r\nRCPT TO:<a@luz.test>\r\n",
	                            ANSWER_DEFERRED),
	        "250 451 250 452 ");
	assert_true(session.is_canary);
	assert_string_equal(
	        run_commands(
	                "RSET\r\nMAIL FROM:<>\r\nRCPT TO:<a@luz.test>\r\nRCPT TO:<mesh-canary@luz.test>\r\n",
	                ANSWER_OK),
	        "250 250 250 452 ");
	assert_false(session.is_canary);
}

/* SPEC 9.2 */
static void bad_commands_get_4xx_then_disconnect(void **state)
{
	char line[COMMAND_LINE_MAX + 8];

	(void)state;
	start("EHLO ana.test\r\n");
	snprintf(line, sizeof line, "NOOP %*s\r\n", COMMAND_LINE_MAX, "");
	assert_string_equal(run_commands(line, ANSWER_OK), "451 ");
	for (unsigned i = 2; i < SESSION_ERRORS_MAX; i++)
		assert_string_equal(run_commands("NOOP\n", ANSWER_OK), "451 ");
	assert_string_equal(run_commands("VRFY luz\r\nNOOP\r\n", ANSWER_OK), "421 ");
}

static void a_command_out_of_order_or_malformed_is_deferred(void **state)
{
	(void)state;
	start("EHLO ana.test\r\n");
	assert_string_equal(run_commands("RCPT TO:<a@luz.test>\r\nMAIL FROM:a\r\n", ANSWER_OK), "451 451 ");
	assert_string_equal(
	        run_commands("MAIL FROM:<> SIZE=1209 SMTPUTF8\r\nMAIL FROM:<>\r\n", ANSWER_OK), "250 451 ");
	assert_true(session.smtp.envelope.size == 1209 && session.smtp.envelope.is_utf8 &&
	            !session.smtp.envelope.is_8bit);
	assert_string_equal(run_commands("RCPT TO:a\r\nRCPT TO:<a>\r\n", ANSWER_OK), "451 451 ");
}

static void an_unavailable_attribute_replaces_the_earlier_one(void **state)
{
	(void)state;
	start("EHLO ana.test\r\n");
	run_commands("XFORWARD ADDR=IPv6:2001:db8::1 HELO=a+zz+4\r\n", ANSWER_OK);
	assert_string_equal(session.smtp.envelope.origin.helo, "a+zz+4");
	run_commands("XFORWARD ADDR=[UNAVAILABLE] HELO=[UNAVAILABLE]\r\n", ANSWER_OK);
	assert_int_equal(session.smtp.envelope.origin.address.length, 0);
	assert_string_equal(session.smtp.envelope.origin.helo, "");
}

UNIT_MAIN(T(each_local_recipient_gets_its_own_verdict), T(a_transaction_has_at_most_100_recipients),
        T(xforward_applies_to_one_transaction), T(noop_reports_the_servers_health),
        T(forwards_server_reply_but_maps_421_to_451), T(canary_needs_no_mailbox_and_must_be_sole_recipient),
        T(bad_commands_get_4xx_then_disconnect), T(a_command_out_of_order_or_malformed_is_deferred),
        T(an_unavailable_attribute_replaces_the_earlier_one))
