/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * SMTP sessions on the smarthost port (SPEC 9.11).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/outbound/submission.h"

#define VALID_LOGIN "AG1lc2gAMDEyMzQ1Njc4OWFiY2RlZg==" /* NUL mesh NUL 0123456789abcdef */

static const struct domain_name domains[] = {{"aaa.test"}, {"luz.test"}};
static struct settings settings;
static struct smarthost_password password;
static struct submission session;

/* Feeds `text` once, and returns the reply; "" if there is none. */
static const char *feed(const char *text)
{
	struct bytes input = text_bytes(text);
	uint8_t data[1024];

	session.smtp.output = NULL;
	submission_feed(&session, (struct submission_rules){&settings, &password}, &input, data);
	assert_int_equal(input.length, 0);
	return session.smtp.output != NULL ? session.smtp.output : "";
}

#define assert_reply(text, start) assert_memory_equal(feed(text), start, strlen(start))

static const char *answer(unsigned code)
{
	struct reason reason = text_reason("said so");

	submission_answer(&session, code, false, "ana", &reason);
	return session.smtp.output;
}

static void start(void)
{
	settings = (struct settings){.domains = domains, .domain_count = 2, .first_domain = {"luz.test"}};
	password = (struct smarthost_password){"0123456789abcdef"};
	submission_init(&session);
}

static void start_with_tls(void)
{
	start();
	assert_reply("STARTTLS\r\n", "220");
	submission_tls_ready(&session);
}

static void start_logged_in(void)
{
	start_with_tls();
	assert_reply("AUTH PLAIN " VALID_LOGIN "\r\n", "235");
	assert_int_equal(session.attempt, LOGIN_ACCEPTED);
}

static void a_password_is_one_long_printable_word(void **state)
{
	char longest[SMARTHOST_PASSWORD_MAX + 2] = "";

	(void)state;
	assert_true(smarthost_password_parse("0123456789abcdef\r\nmore", &password));
	assert_string_equal(password.text, "0123456789abcdef");
	assert_false(smarthost_password_parse("0123456789abcde\n", &password));
	assert_string_equal(password.text, "");
	assert_false(smarthost_password_parse("01234567 89abcdef\n", &password));
	memset(longest, 'x', SMARTHOST_PASSWORD_MAX);
	assert_true(smarthost_password_parse(longest, &password));
	longest[SMARTHOST_PASSWORD_MAX] = 'x';
	assert_false(smarthost_password_parse(longest, &password));
}

static void auth_requires_tls(void **state)
{
	(void)state;
	start();
	assert_null(strstr(feed("EHLO a\r\n"), "AUTH"));
	assert_non_null(strstr(session.smtp.output, "250-STARTTLS\r\n"));
	assert_reply("AUTH PLAIN " VALID_LOGIN "\r\n", "451");
	assert_int_equal(session.attempt, LOGIN_FAILED);
	assert_reply("STARTTLS\r\nAUTH PLAIN " VALID_LOGIN "\r\n", "220");
	assert_int_equal(session.attempt, LOGIN_NONE);
	submission_tls_ready(&session);
	assert_false(session.is_logged_in);

	assert_non_null(strstr(feed("EHLO a\r\n"), "250-AUTH PLAIN\r\n"));
	assert_reply("STARTTLS\r\n", "451");
	assert_reply("AUTH LOGIN\r\n", "451");
	assert_reply("auth plain\r\n", "334");
	assert_reply(VALID_LOGIN "\r\n", "235");
	assert_reply("AUTH PLAIN " VALID_LOGIN "\r\n", "451");
}

static void invalid_login_gets_temporary_failure(void **state)
{
	static const char *const responses[] = {
	        "AG1lc2gAMDEyMzQ1Njc4OWFiY2RlZw==", /* wrong last character */
	        "AG1lc2gAMDEyMzQ1Njc4OWFiY2Rl",     /* last character missing */
	        "AG1lc2gAMDEyMzQ1Njc4OWFiY2RlZmc=", /* one extra character */
	        "AHJvb3QAMDEyMzQ1Njc4OWFiY2RlZg==", /* the user is root */
	        "AG1lc2gA",
	        VALID_LOGIN "!",
	        "*",
	};
	char line[512];

	(void)state;
	for (size_t i = 0; i < sizeof responses / sizeof *responses; i++) {
		start_with_tls();
		snprintf(line, sizeof line, "AUTH PLAIN %s\r\n", responses[i]);
		assert_reply(line, "454");
		assert_int_equal(session.attempt, LOGIN_FAILED);
		assert_reply("MAIL FROM:<a@luz.test>\r\n", "451");
		assert_reply("RCPT TO:<b@out.test>\r\n", "451");
	}
	snprintf(line, sizeof line, "AUTH PLAIN AG1lc2gA%0172d\r\n", 0); /* 129 bytes of password */
	assert_reply(line, "454");
	password = (struct smarthost_password){""};
	assert_reply("AUTH PLAIN AG1lc2gA\r\n", "454");
}

static void limits_lines_before_login_and_errors_after(void **state)
{
	(void)state;
	start();
	for (unsigned i = 0; i < LINES_BEFORE_LOGIN_MAX; i++)
		assert_reply("NOOP\r\n", "250");
	assert_reply("NOOP\r\n", "421");
	assert_int_equal(session.smtp.state, SMTP_CLOSED);

	start_logged_in();
	for (unsigned i = 0; i < SESSION_ERRORS_MAX; i++) {
		assert_reply("NO", "");
		assert_reply("OP\r\n", "250");
		assert_reply(i % 2 == 0 ? "NOOP\n" : "VRFY a\r\n", "451");
	}
	assert_reply("NOOP\r\n", "421");
}

static void rewrites_all_but_local_and_null_senders(void **state)
{
	static const char *const senders[][2] = {
	        {"a@AAA.test", "a@AAA.test"},
	        {"", ""},
	        {"a@else.test", "postmaster@luz.test"},
	        {"root@mail.luz.test", "postmaster@luz.test"},
	        {"\"a@else.test\"@luz.test", "postmaster@luz.test"},
	        {"a%else.test@luz.test", "postmaster@luz.test"},
	        {"else.test!a@luz.test", "postmaster@luz.test"},
	        {"a@else.test@luz.test", "postmaster@luz.test"},
	        {"a,b@luz.test", "postmaster@luz.test"},
	        {"root", "postmaster@luz.test"},
	        {"a\rb@luz.test", "postmaster@luz.test"},
	};
	char line[128];

	(void)state;
	start_logged_in();
	for (size_t i = 0; i < sizeof senders / sizeof *senders; i++) {
		snprintf(line, sizeof line, "MAIL FROM:<%s>\r\n", senders[i][0]);
		assert_reply(line, "250");
		assert_string_equal(session.smtp.envelope.sender, senders[i][1]);
		assert_reply(i % 2 == 0 ? "RSET\r\n" : "EHLO a\r\n", "250");
	}
	settings.domain_count = 0;
	assert_reply("MAIL FROM:<a@else.test>\r\n", "451");
}

static void converts_unicode_domains(void **state)
{
	static const struct domain_name claimed[] = {{"strasse.test"}, {"xn--and-6ma2c.test"}};

	(void)state;
	start_logged_in();
	settings.domains = claimed;
	assert_reply("MAIL FROM:<a@straße.test>\r\n", "250");
	assert_string_equal(session.smtp.envelope.sender, "postmaster@luz.test");
	assert_reply("RSET\r\n", "250");
	assert_reply("MAIL FROM:<Peña@ÑANDÚ.test> SMTPUTF8\r\n", "250");
	assert_string_equal(session.smtp.envelope.sender, "Peña@xn--and-6ma2c.test");
	feed("RCPT TO:<Иван@пример.рф>\r\n");
	assert_int_equal(session.request, SUBMIT_RECIPIENT);
	assert_string_equal(session.smtp.envelope.recipient, "Иван@xn--e1afmkfd.xn--p1ai");
}

static void transaction_follows_exit_replies(void **state)
{
	(void)state;
	start_logged_in();
	assert_reply("MAIL a\r\n", "451");
	assert_reply("MAIL FROM:<> BODY=8BITMIME\r\n", "250");
	assert_reply("MAIL FROM:<>\r\n", "451");
	assert_reply("RCPT a\r\n", "451");
	assert_reply("RCPT TO:<a\rb@out.test>\r\n", "451 4.1.3");
	feed("RCPT TO:<a@out.test>\r\n");
	assert_string_equal(answer(451), "451 4.0.0 Exit ana: said so\r\n");
	assert_reply("DATA\r\n", "451");
	for (unsigned i = 0; i < OUTBOUND_RECIPIENTS_MAX; i++) {
		feed("RCPT TO:<a@out.test>\r\n");
		answer(250);
	}
	assert_reply("RCPT TO:<a@out.test>\r\n", "452");
	assert_reply("DATA now\r\n", "451");
	feed("DATA\r\n");
	assert_memory_equal(answer(250), "354", 3);
	feed("QUIT\r\n");
	assert_int_equal(session.request, SUBMIT_NOTHING);
	feed(".\r\n");
	assert_int_equal(session.request, SUBMIT_END);
	assert_string_equal(answer(250), "250 2.0.0 Exit ana: said so\r\n");
	assert_true(session.smtp.state == SMTP_READY && session.smtp.recipient_count == 0);
	assert_false(session.smtp.envelope.is_8bit);
	assert_reply("QUIT\r\n", "221");
	assert_int_equal(session.smtp.state, SMTP_CLOSED);
}

UNIT_MAIN(T(a_password_is_one_long_printable_word), T(auth_requires_tls),
        T(invalid_login_gets_temporary_failure), T(limits_lines_before_login_and_errors_after),
        T(rewrites_all_but_local_and_null_senders), T(converts_unicode_domains),
        T(transaction_follows_exit_replies))
