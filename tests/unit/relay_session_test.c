/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP dialogue between a relay and the ingress.
 */
#include "tests/unit/unit.h"

#include "proto/ingress/relay_session.h"

static const struct domain_name claimed = {"luz.test"};
static const struct settings settings = {
        .domains = &claimed, .domain_count = 1, .pools = {{"mx.test"}}, .pool_count = 1};
static struct relay_session session;

/* Feeds `text`, gives `answer` to each request, and returns the codes of all replies. */
static const char *talk(const char *text, enum answer answer)
{
	static char codes[256];
	static uint8_t data[2 * COMMAND_LINE_MAX];
	struct bytes input = text_bytes(text);
	size_t length = 0;

	codes[0] = '\0';
	while (input.length > 0 && session.state != RELAY_CLOSED) {
		relay_session_feed(&session, &settings, &input, data);
		if (session.request != REQUEST_NONE)
			relay_session_answer(&session, session.request == REQUEST_SPOOL ? ANSWER_OK : answer);
		if (session.output != NULL)
			length += (size_t)snprintf(
			        codes + length, sizeof codes - length, "%.3s ", session.output);
		session.output = NULL;
	}
	return codes;
}

static void start(const char *ehlo)
{
	relay_session_init(&session);
	relay_session_answer(&session, ANSWER_OK);
	session.output = NULL;
	assert_string_equal(talk(ehlo, ANSWER_OK), "250 ");
}

/* SPEC 9.2 */
static void a_transaction_has_one_claimed_recipient(void **state)
{
	(void)state;
	start("EHLO ana.test\r\n");
	assert_string_equal(talk("MAIL FROM:<>\r\nRCPT TO:<a@far.test>\r\nrcpt to: <a@luz.test>\r\n"
	                         "RCPT TO:<b@luz.test>\r\nDATA\r\nx\r\n.\r\nDATA\r\nQUIT\r\n",
	                            ANSWER_DEFERRED),
	        "250 451 250 452 354 451 451 221 ");
}

/* SPEC 9.3 */
static void xforward_holds_for_one_transaction(void **state)
{
	const struct origin *origin = &session.envelope.origin;

	(void)state;
	start("EHLO ana.test\r\n");
	assert_string_equal(session.envelope.relay_helo, "ana.test");
	talk("XFORWARD ADDR=192.0.2.1 HELO=a+2Db.test\r\nMAIL FROM:<> BODY=8BITMIME\r\n", ANSWER_OK);
	assert_string_equal(address_text(&origin->address).text, "192.0.2.1");
	assert_string_equal(origin->helo, "a-b.test");
	assert_true(session.envelope.is_8bit);
	talk("RSET\r\n", ANSWER_OK);
	assert_int_equal(origin->address.length, 0);
	assert_string_equal(origin->helo, "");
}

/* SPEC 9.2 */
static void a_probe_never_reaches_data(void **state)
{
	(void)state;
	start("EHLO probe.invalid\r\n");
	assert_string_equal(
	        talk("MAIL FROM:<>\r\nRCPT TO:<a@luz.test>\r\n", ANSWER_NO_RECIPIENT), "250 550 ");
	assert_string_equal(
	        talk("EHLO ana.test\r\nMAIL FROM:<>\r\nRCPT TO:<a@luz.test>\r\nDATA\r\n", ANSWER_OK),
	        "250 250 250 451 ");
}

/* SPEC 9.10 */
static void a_canary_needs_no_mailbox_and_is_all_that_a_name_in_the_pool_takes(void **state)
{
	(void)state;
	start("EHLO probe.invalid\r\n");
	assert_string_equal(
	        talk("MAIL FROM:<>\r\nRCPT TO:<mesh-canary@luz.test>\r\n"
	             "RCPT TO:<mesh-canary@aoqqpp7tzyil4hlq.mx.test>\r\n"
	             "RCPT TO:<postmaster@aoqqpp7tzyil4hlq.mx.test>\r\nRCPT TO:<mesh-canary@far.test>\r\n",
	                ANSWER_DEFERRED),
	        "250 250 250 550 451 ");
	start("EHLO ana.test\r\n");
	talk("MAIL FROM:<>\r\nRCPT TO:<mesh-canary@luz.test>\r\n", ANSWER_OK);
	assert_true(session.is_canary);
	talk("RSET\r\nMAIL FROM:<>\r\nRCPT TO:<a@luz.test>\r\nRCPT TO:<mesh-canary@luz.test>\r\n", ANSWER_OK);
	assert_false(session.is_canary);
}

/* SPEC 9.2 */
static void errors_are_temporary_and_end_the_session(void **state)
{
	char line[COMMAND_LINE_MAX + 8];

	(void)state;
	start("EHLO ana.test\r\n");
	snprintf(line, sizeof line, "NOOP %*s\r\n", COMMAND_LINE_MAX, "");
	assert_string_equal(talk(line, ANSWER_OK), "451 ");
	for (unsigned i = 2; i < SESSION_ERRORS_MAX; i++)
		assert_string_equal(talk("NOOP\n", ANSWER_OK), "451 ");
	assert_string_equal(talk("VRFY luz\r\nNOOP\r\n", ANSWER_OK), "421 ");
}

UNIT_MAIN(T(a_transaction_has_one_claimed_recipient), T(xforward_holds_for_one_transaction),
        T(a_probe_never_reaches_data), T(a_canary_needs_no_mailbox_and_is_all_that_a_name_in_the_pool_takes),
        T(errors_are_temporary_and_end_the_session))
