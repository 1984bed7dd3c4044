/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/submission.h"

#include <stdio.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

enum { CREDENTIALS_SIZE = 3 * 256 }; /* RFC 4616 2: three values of up to 255 bytes */

/* No server has this name. Postfix takes a smarthost that has its own name for a loop. */
static const char reply_greeting[] = "220 smarthost.invalid ESMTP\r\n";
static const char reply_ok[] = "250 2.0.0 Ok\r\n";
static const char reply_start_tls[] = "220 2.0.0 Ready to start TLS\r\n";
static const char reply_challenge[] = "334 \r\n";
static const char reply_logged_in[] = "235 2.7.0 Authentication successful\r\n";
static const char reply_wrong_login[] =
        "454 4.7.0 Wrong user name or password. See: meshctl setup outbound\r\n";
static const char reply_no_login[] =
        "451 4.7.0 STARTTLS and AUTH PLAIN come first. See: meshctl setup outbound\r\n";
static const char reply_no_domain[] = "451 4.3.5 This home claims no domain to send from\r\n";
static const char reply_odd_address[] = "451 4.1.3 The recipient's address cannot be passed on\r\n";
static const char reply_too_many[] = "452 4.5.3 Too many recipients\r\n";
static const char reply_send_data[] = "354 End data with <CR><LF>.<CR><LF>\r\n";
static const char reply_bye[] = "221 2.0.0 Bye\r\n";
static const char reply_bad_command[] = "451 4.5.1 Command not understood here\r\n";
static const char reply_too_many_errors[] = "421 4.7.0 Too many errors\r\n";
static const char reply_busy[] = "421 4.3.2 Too many connections\r\n";

/* --- The login --- */

bool smarthost_password_parse(const char *text, struct smarthost_password *out)
{
	struct bytes word = bytes_of(text, strcspn(text, "\r\n"));

	*out = (struct smarthost_password){""};
	if (word.length < SMARTHOST_PASSWORD_MIN || word.length > SMARTHOST_PASSWORD_MAX ||
	        !helo_is_safe(word))
		return false;
	memcpy(out->text, word.data, word.length);
	return true;
}

/* Returns true if `response` is "IDENTITY NUL USER NUL PASSWORD" in base64, with our user and password. */
static bool is_right_login(struct bytes response, const struct smarthost_password *password)
{
	uint8_t decoded[CREDENTIALS_SIZE] = {0};
	struct smarthost_password given = {""};
	struct bytes rest = bytes_of(decoded, 0), user;

	if (sodium_base642bin(decoded, sizeof decoded, (const char *)response.data, response.length, NULL,
	            &rest.length, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
		return false;
	command_take_word(&rest, '\0');
	user = command_take_word(&rest, '\0');
	if (!command_is(user, SMARTHOST_USER) || rest.length > SMARTHOST_PASSWORD_MAX)
		return false;
	memcpy(given.text, rest.data, rest.length);
	return password->text[0] != '\0' && sodium_memcmp(&given, password, sizeof given) == 0;
}

static void refuse_login(struct submission *session, const char *reply)
{
	session->attempt = LOGIN_FAILED;
	session->output = reply;
}

static void log_in(struct submission *session, struct submission_rules rules, struct bytes response)
{
	session->state = SUBMISSION_READY;
	if (!is_right_login(response, rules.password)) {
		refuse_login(session, reply_wrong_login);
		return;
	}
	session->is_logged_in = true;
	session->strikes = 0;
	session->attempt = LOGIN_ACCEPTED;
	session->output = reply_logged_in;
}

/* --- Commands; each returns false if it is malformed or out of sequence --- */

static void end_transaction(struct submission *session)
{
	session->envelope = (struct envelope){.is_8bit = false};
	session->recipient_count = 0;
	session->state = SUBMISSION_READY;
}

static bool on_ehlo(struct submission *session, struct submission_rules rules, struct bytes text)
{
	(void)rules;
	(void)text;
	end_transaction(session);
	snprintf(session->reply, sizeof session->reply,
	        "250-smarthost.invalid\r\n"
	        "250-%s\r\n"
	        "250-SIZE %d\r\n"
	        "250-8BITMIME\r\n"
	        "250-SMTPUTF8\r\n"
	        "250 ENHANCEDSTATUSCODES\r\n",
	        session->has_tls ? "AUTH PLAIN" : "STARTTLS", INGRESS_MESSAGE_MAX);
	session->output = session->reply;
	return true;
}

static bool on_starttls(struct submission *session, struct submission_rules rules, struct bytes text)
{
	(void)rules;
	(void)text;
	if (session->has_tls)
		return false;
	session->request = SUBMIT_START_TLS;
	session->output = reply_start_tls;
	return true;
}

static bool on_auth(struct submission *session, struct submission_rules rules, struct bytes text)
{
	if (session->is_logged_in)
		return false;
	if (!session->has_tls || !command_is(command_take_word(&text, ' '), "PLAIN")) {
		refuse_login(session, reply_no_login);
	} else if (text.length > 0) {
		log_in(session, rules, text);
	} else {
		session->state = SUBMISSION_AWAITS_LOGIN;
		session->output = reply_challenge;
	}
	return true;
}

/*
 * Returns true if an exit takes this sender. Any other, as of a forward, would fail SPF there. The null
 * sender must stay: if postmaster is forwarded to a dead address, each bounce would cause another.
 */
static bool is_own_sender(const struct envelope *envelope, const struct settings *settings)
{
	return envelope->sender[0] == '\0' ||
	       (sender_risk(envelope) == ADDRESS_SAFE && strchr(envelope->sender, '"') == NULL &&
	               settings_claims(settings, mail_address_domain(envelope->sender).text));
}

static bool on_mail(struct submission *session, struct submission_rules rules, struct bytes text)
{
	struct envelope *envelope = &session->envelope;

	if (!session->is_logged_in) {
		refuse_login(session, reply_no_login);
		return true;
	}
	if (session->state != SUBMISSION_READY)
		return false;
	if (rules.settings->domain_count == 0) {
		session->output = reply_no_domain;
		return true;
	}
	if (!command_parse_mail(text, envelope))
		return false;
	memcpy(session->given_sender, envelope->sender, MAILBOX_SIZE);
	if (!is_own_sender(envelope, rules.settings))
		snprintf(envelope->sender, MAILBOX_SIZE, "postmaster@%s", rules.settings->first_domain.text);
	session->state = SUBMISSION_HAS_SENDER;
	session->output = reply_ok;
	return true;
}

static bool on_rcpt(struct submission *session, struct submission_rules rules, struct bytes text)
{
	(void)rules;
	if (session->state == SUBMISSION_READY || !command_parse_rcpt(text, &session->envelope))
		return false;
	if (mailbox_risk(session->envelope.recipient) != ADDRESS_SAFE)
		session->output = reply_odd_address;
	else if (session->recipient_count == RECIPIENTS_MAX)
		session->output = reply_too_many;
	else
		session->request = SUBMIT_RECIPIENT;
	return true;
}

static bool on_data(struct submission *session, struct submission_rules rules, struct bytes text)
{
	(void)rules;
	if (session->state != SUBMISSION_HAS_RECIPIENT || text.length > 0)
		return false;
	session->request = SUBMIT_DATA;
	return true;
}

static bool on_noop(struct submission *session, struct submission_rules rules, struct bytes text)
{
	(void)rules;
	(void)text;
	session->output = reply_ok;
	return true;
}

static bool on_rset(struct submission *session, struct submission_rules rules, struct bytes text)
{
	end_transaction(session);
	return on_noop(session, rules, text);
}

static bool on_quit(struct submission *session, struct submission_rules rules, struct bytes text)
{
	(void)rules;
	(void)text;
	session->state = SUBMISSION_CLOSED;
	session->output = reply_bye;
	return true;
}

static const struct command {
	const char *verb;
	bool (*run)(struct submission *session, struct submission_rules rules, struct bytes arguments);
} commands[] = {
        {"EHLO", on_ehlo},
        {"STARTTLS", on_starttls},
        {"AUTH", on_auth},
        {"MAIL", on_mail},
        {"RCPT", on_rcpt},
        {"DATA", on_data},
        {"RSET", on_rset},
        {"NOOP", on_noop},
        {"QUIT", on_quit},
};

static bool run_line(struct submission *session, struct submission_rules rules, struct bytes line)
{
	struct bytes verb;

	if (session->state == SUBMISSION_AWAITS_LOGIN) {
		log_in(session, rules, line);
		return true;
	}
	verb = command_take_word(&line, ' ');
	for (size_t i = 0; i < ARRAY_COUNT(commands); i++) {
		if (command_is(verb, commands[i].verb))
			return commands[i].run(session, rules, line);
	}
	return false;
}

static void feed_line(struct submission *session, struct submission_rules rules, struct bytes *input)
{
	struct bytes line;
	enum command_line kind = command_read(&session->reader, input, &line);
	bool is_understood;

	if (kind == COMMAND_INCOMPLETE)
		return;
	if (session->strikes == (session->is_logged_in ? SESSION_ERRORS_MAX : LINES_BEFORE_LOGIN_MAX)) {
		session->state = SUBMISSION_CLOSED;
		session->output = reply_too_many_errors;
		return;
	}
	is_understood = kind == COMMAND_COMPLETE && run_line(session, rules, line);
	if (!is_understood)
		session->output = reply_bad_command;
	if (!is_understood || !session->is_logged_in)
		session->strikes++;
	if (session->request == SUBMIT_START_TLS)
		input->length = 0; /* it would pass for a command inside TLS (RFC 3207 6) */
}

/* --- The session --- */

void submission_init(struct submission *session)
{
	*session = (struct submission){.state = SUBMISSION_READY, .output = reply_greeting};
}

size_t submission_feed(
        struct submission *session, struct submission_rules rules, struct bytes *input, uint8_t *data)
{
	size_t written;

	INVARIANT(session->request == SUBMIT_NOTHING && session->output == NULL &&
	          session->state != SUBMISSION_CLOSED);
	session->attempt = LOGIN_NONE;
	if (session->state != SUBMISSION_IN_DATA) {
		feed_line(session, rules, input);
		return 0;
	}
	written = data_decode(&session->data_state, input, data);
	if (session->data_state == DATA_END)
		session->request = SUBMIT_END;
	return written;
}

void submission_tls_ready(struct submission *session)
{
	INVARIANT(session->request == SUBMIT_START_TLS);
	session->request = SUBMIT_NOTHING;
	session->has_tls = true;
}

void submission_answer(
        struct submission *session, unsigned code, const char *exit_name, const struct reason *reason)
{
	enum submission_request request = session->request;
	bool is_accepted = code / 100 == 2;

	INVARIANT(request >= SUBMIT_RECIPIENT);
	session->request = SUBMIT_NOTHING;
	if (exit_name[0] == '\0')
		snprintf(session->reply, sizeof session->reply,
		        "451 4.3.5 There is no exit. See: meshctl status\r\n");
	else
		snprintf(session->reply, sizeof session->reply, "%u %u.0.0 Exit %s: %s\r\n", code, code / 100,
		        exit_name, reason_as_text(*reason).text);
	session->output = session->reply;

	if (request == SUBMIT_RECIPIENT && is_accepted) {
		session->recipient_count++;
		session->state = SUBMISSION_HAS_RECIPIENT;
	} else if (request == SUBMIT_DATA && is_accepted) {
		session->state = SUBMISSION_IN_DATA;
		session->data_state = DATA_LINE_START;
		session->output = reply_send_data;
	} else if (request != SUBMIT_RECIPIENT) {
		end_transaction(session);
	}
}

void submission_turn_away(struct submission *session)
{
	session->state = SUBMISSION_CLOSED;
	session->output = reply_busy;
}
