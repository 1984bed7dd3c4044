/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/relay_session.h"

#include <inttypes.h>
#include <stdio.h>

#include <sodium.h>

#include "proto/util/assert.h"
#include "proto/wire/canary.h"

static const char reply_greeting[] = "220 ingress.invalid ESMTP\r\n";
static const char reply_ok[] = "250 2.0.0 Ok\r\n";
static const char reply_send_data[] = "354 End data with <CR><LF>.<CR><LF>\r\n";
static const char reply_bye[] = "221 2.0.0 Bye\r\n";
static const char reply_bad_command[] = "451 4.5.1 Command not understood here\r\n";
static const char reply_too_many_errors[] = "421 4.7.0 Too many errors\r\n";
static const char reply_too_many[] = "452 4.5.3 Too many recipients\r\n";
static const char reply_not_claimed[] = "451 4.1.2 This home does not claim the domain\r\n";
/* No SIZE: relays keep the one that the home's server has last announced. */
static const char reply_rescue_ehlo[] = "250-ingress.invalid\r\n"
                                        "250-PIPELINING\r\n"
                                        "250-8BITMIME\r\n"
                                        "250-SMTPUTF8\r\n"
                                        "250-ENHANCEDSTATUSCODES\r\n"
                                        "250 XFORWARD ADDR HELO IDENT\r\n";
static const char *const answer_replies[ANSWERS] = {
        [ANSWER_OK] = reply_ok,
        [ANSWER_DEFERRED] = "451 4.3.0 Deferred by the recipient's server\r\n",
        [ANSWER_NO_CLIENT] = "451 4.4.4 The recipient's server cannot be reached from this address\r\n",
        [ANSWER_DENIED] = "451 4.3.2 The recipient takes no new mail through this relay\r\n",
        [ANSWER_MOVED] = "451 4.1.6 The domain's MX names another server now\r\n",
        [ANSWER_NO_SPACE] = "452 4.3.1 No space for the message at the home\r\n",
        [ANSWER_ODD_ADDRESS] = "451 4.1.3 The sender's or the recipient's address cannot be passed on\r\n",
        [ANSWER_LOOP] = "451 4.4.6 The message has come to this home for the third time\r\n",
        [ANSWER_TOO_LARGE] = "452 4.3.4 The message is too large for this home\r\n",
        [ANSWER_HARMFUL_ADDRESS] = "553 5.1.3 An address has routing or control characters\r\n",
        [ANSWER_SERVER_DOWN] = "421 4.4.1 The recipient's server is not available\r\n",
};

/* --- The original client --- */

/* Decodes xtext (RFC 3461 4), and keeps the name only if it is safe. */
static void set_helo(char out[HELO_SIZE], struct bytes xtext)
{
	uint8_t name[HELO_SIZE];
	size_t length = 0;

	out[0] = '\0';
	if (command_is(xtext, "[UNAVAILABLE]"))
		return;
	for (size_t i = 0; i < xtext.length && length < sizeof name; i++, length++) {
		name[length] = xtext.data[i];
		if (xtext.data[i] == '+' && i + 2 < xtext.length &&
		        sodium_hex2bin(
		                &name[length], 1, (const char *)&xtext.data[i + 1], 2, NULL, NULL, NULL) == 0)
			i += 2;
	}
	if (!helo_is_safe(bytes_of(name, length)))
		return;
	memcpy(out, name, length);
	out[length] = '\0';
}

/* Keeps the id as it is written, if it is safe. */
static void set_queue_id(char out[QUEUE_IDENT_SIZE], struct bytes xtext)
{
	memset(out, 0, QUEUE_IDENT_SIZE);
	if (xtext.length < QUEUE_IDENT_SIZE && helo_is_safe(xtext) && !command_is(xtext, "[UNAVAILABLE]"))
		memcpy(out, xtext.data, xtext.length);
}

/* Reads the attributes of SPEC 9.3. Other attributes are ignored. */
static void parse_attributes(struct origin *origin, struct bytes text)
{
	while (text.length > 0) {
		struct bytes value = command_take_word(&text, ' ');

		if (command_skip(&value, "ADDR=")) {
			command_skip(&value, "IPv6:");
			if (address_parse((const char *)value.data, value.length, &origin->address) !=
			        RESULT_OK)
				origin->address = (struct address){.length = 0};
		} else if (command_skip(&value, "HELO=")) {
			set_helo(origin->helo, value);
		} else if (command_skip(&value, "IDENT=")) {
			set_queue_id(origin->queue_id, value);
		} else if (command_skip(&value, "SOURCE=")) {
			origin->is_live = command_is(value, "LIVE");
		} else if (command_skip(&value, "PROTO=")) {
			origin->has_used_tls = command_is(value, "ESMTPS");
		}
	}
}

/* --- Commands; each returns false if it is malformed or out of sequence --- */

static void end_transaction(struct relay_session *session)
{
	struct envelope next = {.is_8bit = false};

	memcpy(next.relay_helo, session->envelope.relay_helo, sizeof next.relay_helo);
	session->envelope = next;
	session->recipient_count = 0;
	session->is_canary = false;
	session->state = RELAY_READY;
}

static bool on_ehlo(struct relay_session *session, const struct settings *settings, struct bytes name)
{
	bool has_limit = session->size_limit != 0 && session->size_limit < INGRESS_MESSAGE_MAX;

	(void)settings;
	set_helo(session->envelope.relay_helo, name);
	end_transaction(session);
	snprintf(session->reply, sizeof session->reply,
	        "250-ingress.invalid\r\n"
	        "250-PIPELINING\r\n"
	        "250-SIZE %" PRIu32 "\r\n"
	        "250-8BITMIME\r\n"
	        "250-SMTPUTF8\r\n"
	        "250-ENHANCEDSTATUSCODES\r\n"
	        "250 XFORWARD ADDR HELO\r\n",
	        has_limit ? session->size_limit : INGRESS_MESSAGE_MAX);
	session->output = session->is_stand_in ? reply_rescue_ehlo : session->reply;
	return true;
}

static bool on_xforward(struct relay_session *session, const struct settings *settings, struct bytes text)
{
	(void)settings;
	if (session->state != RELAY_READY)
		return false;
	parse_attributes(&session->envelope.origin, text);
	session->output = reply_ok;
	return true;
}

static bool on_mail(struct relay_session *session, const struct settings *settings, struct bytes text)
{
	(void)settings;
	if (session->state != RELAY_READY || !command_parse_mail(text, &session->envelope))
		return false;
	session->state = RELAY_HAS_SENDER;
	session->output = reply_ok;
	return true;
}

static void accept_recipient(struct relay_session *session)
{
	session->recipient_count++;
	session->state = RELAY_HAS_RECIPIENT;
	session->output = reply_ok;
}

static bool on_rcpt(struct relay_session *session, const struct settings *settings, struct bytes text)
{
	struct envelope *envelope = &session->envelope;
	bool is_canary;

	if ((session->state != RELAY_HAS_SENDER && session->state != RELAY_HAS_RECIPIENT) ||
	        !command_parse_rcpt(text, envelope))
		return false;
	if (!envelope_set_domain(envelope)) {
		session->output = reply_not_claimed;
		return true;
	}
	is_canary = canary_kind_of(envelope->recipient) != CANARY_KIND_NONE;
	if (!settings_claims(settings, envelope->domain)) {
		session->output = reply_not_claimed;
	} else if (session->recipient_count >= (is_canary || session->is_canary ? 1 : RECIPIENTS_MAX)) {
		session->output =
		        reply_too_many; /* a canary stays alone, since it has a verdict of its own */
	} else if (is_canary) {
		session->is_canary = true;
		accept_recipient(session);
	} else {
		session->request = REQUEST_RECIPIENT;
	}
	return true;
}

static bool on_data(struct relay_session *session, const struct settings *settings, struct bytes text)
{
	(void)settings;
	if (session->state != RELAY_HAS_RECIPIENT || text.length > 0)
		return false;
	session->request = REQUEST_SPOOL;
	return true;
}

static bool on_noop(struct relay_session *session, const struct settings *settings, struct bytes text)
{
	(void)settings;
	(void)text;
	session->request = REQUEST_HEALTH;
	return true;
}

static bool on_rset(struct relay_session *session, const struct settings *settings, struct bytes text)
{
	(void)settings;
	(void)text;
	if (session->state != RELAY_NEW)
		end_transaction(session);
	session->output = reply_ok;
	return true;
}

static bool on_quit(struct relay_session *session, const struct settings *settings, struct bytes text)
{
	(void)settings;
	(void)text;
	session->state = RELAY_CLOSED;
	session->output = reply_bye;
	return true;
}

static const struct command {
	const char *verb;
	bool (*run)(struct relay_session *session, const struct settings *settings, struct bytes arguments);
} commands[] = {
        {"EHLO", on_ehlo},
        {"XFORWARD", on_xforward},
        {"MAIL", on_mail},
        {"RCPT", on_rcpt},
        {"DATA", on_data},
        {"RSET", on_rset},
        {"NOOP", on_noop},
        {"QUIT", on_quit},
};

static bool run_command(struct relay_session *session, const struct settings *settings, struct bytes line)
{
	struct bytes verb = command_take_word(&line, ' ');

	for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
		if (command_is(verb, commands[i].verb))
			return commands[i].run(session, settings, line);
	}
	return false;
}

static void feed_command(struct relay_session *session, const struct settings *settings, struct bytes *input)
{
	struct bytes line;
	enum command_line kind = command_read(&session->reader, input, &line);

	if (kind == COMMAND_INCOMPLETE)
		return;
	if (kind == COMMAND_MALFORMED || !run_command(session, settings, line))
		session->output =
		        ++session->errors < SESSION_ERRORS_MAX ? reply_bad_command : reply_too_many_errors;
	if (session->errors >= SESSION_ERRORS_MAX)
		session->state = RELAY_CLOSED;
}

void relay_session_init(struct relay_session *session)
{
	*session = (struct relay_session){.state = RELAY_NEW, .output = reply_greeting};
}

size_t relay_session_feed(
        struct relay_session *session, const struct settings *settings, struct bytes *input, uint8_t *data)
{
	size_t written;

	INVARIANT(session->request == REQUEST_NONE && session->output == NULL &&
	          session->state != RELAY_CLOSED);
	if (input->length == 0)
		return 0;
	if (session->state != RELAY_IN_DATA) {
		feed_command(session, settings, input);
		return 0;
	}
	written = data_decode(&session->data_state, input, data);
	if (session->data_state == DATA_END)
		session->request = REQUEST_DELIVERY;
	return written;
}

void relay_session_answer(struct relay_session *session, enum answer answer)
{
	enum request request = session->request;

	INVARIANT(request != REQUEST_NONE);
	INVARIANT(answer != ANSWER_HARMFUL_ADDRESS || session->envelope.origin.is_live);
	session->request = REQUEST_NONE;
	session->output = answer_replies[answer];
	if (answer == ANSWER_SERVER_DOWN) {
		session->state = RELAY_CLOSED;
	} else if (request == REQUEST_RECIPIENT && answer == ANSWER_OK) {
		accept_recipient(session);
	} else if (request == REQUEST_SPOOL && answer == ANSWER_OK) {
		session->state = RELAY_IN_DATA;
		session->data_state = DATA_LINE_START;
		session->output = reply_send_data;
	} else if (request == REQUEST_SPOOL || request == REQUEST_DELIVERY) {
		end_transaction(session);
	}
}

void relay_session_quote(struct relay_session *session, const char *text)
{
	enum { CODE_DIGITS = 3, TEXT_MAX = QUOTED_REPLY_SIZE - sizeof "451\r\n" };
	const char *code = strncmp(text, "421", CODE_DIGITS) == 0 ? "451" : text;

	INVARIANT(strlen(text) >= CODE_DIGITS);
	INVARIANT(text[0] == '4' || (text[0] == '5' && session->envelope.origin.is_live));
	snprintf(session->reply, sizeof session->reply, "%.3s%.*s\r\n", code, TEXT_MAX, text + CODE_DIGITS);
	relay_session_answer(session, ANSWER_DEFERRED);
	session->output = session->reply;
}
