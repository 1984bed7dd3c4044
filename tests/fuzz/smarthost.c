/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/fuzz/smarthost.h"

#include <stdlib.h>

#include "proto/outbound/exit_selection.h"
#include "proto/outbound/submission.h"
#include "tests/fuzz/fuzz.h"

enum { CHUNK_SIZE = 7 }; /* small, so that lines are split everywhere */

static const struct domain_name claimed = {"luz.test"};
static const struct settings settings = {
        .domains = &claimed, .domain_count = 1, .first_domain = {"luz.test"}};
static const struct smarthost_password password = {"0123456789abcdef"};

/* Mirrors the state in agent/ingress/outbound/exit_link.c, plus a scripted exit. */
struct link {
	struct exchange exchange;
	bool has_exit, is_lost, is_verified;
	struct bytes replies; /* not yet consumed */
};

/* A command to the exit must be one line without control characters, and the sender null or local. */
static void check_command(const struct link *link)
{
	const char *line = link->exchange.line, *sender = link->exchange.plan.envelope.sender;

	while ((uint8_t)*line >= ' ' && *line != '\x7f')
		line++;
	INVARIANT(strcmp(line, "\r\n") == 0);
	INVARIANT(link->is_verified || link->exchange.result.step < STEP_MAIL);
	INVARIANT(sender[0] == '\0' || strcmp(mail_address_domain(sender).text, claimed.text) == 0);
}

static enum exchange_action begin_request(struct link *link, const struct submission *session)
{
	const struct exchange_plan plan = {.envelope = session->smtp.envelope,
	        .helo = EXIT_HELO_NAME,
	        .needs_tls = true,
	        .has_message = session->request != SUBMIT_RECIPIENT};

	if (link->has_exit)
		return session->request == SUBMIT_END ? ACTION_READ
		                                      : exchange_continue(&link->exchange, &plan);
	INVARIANT(session->request == SUBMIT_RECIPIENT);
	exchange_init(&link->exchange, &plan);
	link->is_verified = false;
	return ACTION_READ;
}

static struct exchange_result run_exchange(struct link *link, const struct submission *session)
{
	struct exchange *exchange = &link->exchange;
	enum exchange_action action;

	if (link->is_lost)
		return (struct exchange_result){.failure = FAILURE_CLOSED};
	action = begin_request(link, session);
	for (;;) {
		if (action == ACTION_SEND_MESSAGE)
			return (struct exchange_result){.step = STEP_DATA, .code = EXIT_ACCEPTED};
		if (action == ACTION_START_TLS) {
			link->is_verified = true;
			action = exchange_tls_ready(exchange);
		}
		if (action == ACTION_SEND_COMMAND)
			check_command(link);
		if (action == ACTION_DONE || link->replies.length == 0)
			break;
		action = exchange_feed(exchange, fuzz_take(&link->replies, 1));
	}
	link->has_exit |= exit_reply_code(&exchange->result) == EXIT_ACCEPTED;
	link->is_lost = link->has_exit && !exchange_can_continue(exchange);
	return exchange->result;
}

static void answer_request(struct link *link, struct submission *session)
{
	static const enum exchange_step steps[] = {
	        [SUBMIT_RECIPIENT] = STEP_RCPT, [SUBMIT_DATA] = STEP_DATA, [SUBMIT_END] = STEP_MESSAGE};
	struct exchange_result result = run_exchange(link, session);
	struct reason reason = exchange_reason(&result);
	unsigned code = exit_reply_code(&result);

	INVARIANT(session->has_tls && session->is_logged_in);
	/* A 2xx or 5xx makes the client dequeue the message, so it must come from a verified exit. */
	INVARIANT(code / 100 == 4 || link->is_verified);
	INVARIANT(code != EXIT_ACCEPTED || result.step == steps[session->request]);
	submission_answer(session, code, false, "ana", &reason);
}

static void check_output(const struct submission *session, bool quotes_exit)
{
	const char *output = session->smtp.output;

	if (output == NULL)
		return;
	INVARIANT(fuzz_is_printable(output, "\r\n") && output[strlen(output) - 1] == '\n');
	INVARIANT(quotes_exit ? strchr(output, '\n')[1] == '\0' : output[0] != '5');
}

/* Consumes the next chunk. Stops at a newline, because input pipelined after STARTTLS is discarded. */
static struct bytes take_chunk(struct bytes *commands)
{
	size_t length = commands->length < CHUNK_SIZE ? commands->length : CHUNK_SIZE;
	const uint8_t *end = memchr(commands->data, '\n', length);

	return fuzz_take(commands, end != NULL ? (size_t)(end - commands->data) + 1 : length);
}

static void run_session(struct bytes input, bool is_logged_in)
{
	const struct submission_rules rules = {&settings, &password};
	struct bytes commands = fuzz_take_section(&input), chunk = bytes_of(commands.data, 0);
	struct link link = {.replies = fuzz_take_section(&input)};
	struct smarthost_password from_file;
	char *file = fuzz_string(input);
	struct submission session;
	uint8_t data[CHUNK_SIZE + 1];

	INVARIANT(smarthost_password_parse(file, &from_file) ==
	          (strlen(from_file.text) >= SMARTHOST_PASSWORD_MIN));
	free(file);
	submission_init(&session);
	session.has_tls = session.is_logged_in = is_logged_in;
	while (session.smtp.state != SMTP_CLOSED) {
		bool quotes_exit = session.request >= SUBMIT_RECIPIENT;

		session.smtp.output = NULL;
		if (session.smtp.state == SMTP_READY)
			link.has_exit = link.is_lost = false;
		if (quotes_exit)
			answer_request(&link, &session);
		else if (session.request == SUBMIT_START_TLS)
			submission_tls_ready(&session);
		else if (chunk.length > 0 || (chunk = take_chunk(&commands)).length > 0)
			submission_feed(&session, rules, &chunk, data);
		else
			break;
		check_output(&session, quotes_exit);
		INVARIANT(session.is_logged_in || session.strikes <= LINES_BEFORE_LOGIN_MAX);
	}
}

void fuzz_smarthost(struct bytes input)
{
	run_session(input, false);
}

void fuzz_smarthost_logged_in(struct bytes input)
{
	run_session(input, true);
}
