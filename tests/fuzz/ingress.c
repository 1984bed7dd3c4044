/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/fuzz/ingress.h"

#include <stdlib.h>

#include "proto/ingress/admission.h"
#include "proto/ingress/verdict.h"
#include "proto/wire/canary.h"
#include "tests/fuzz/fuzz.h"

enum { PIECE_SIZE = 7 }; /* small, so that lines are split everywhere */

static const struct domain_name claimed = {"luz.test"};
static const struct settings settings = {
        .domains = &claimed, .domain_count = 1, .pools = {{"mx.libre.test"}}, .pool_count = 1};

/* A command to the server is one line without control characters, and routes nothing elsewhere. */
static void check_command(const char *line)
{
	static const char rcpt[] = "RCPT TO:<", end[] = "@luz.test>\r\n";
	const char *at = line;

	while ((uint8_t)*at >= ' ' && *at != '\x7f')
		at++;
	INVARIANT(strcmp(at, "\r\n") == 0);
	INVARIANT(strchr(line, '<') == strrchr(line, '<') && strchr(line, '>') == strrchr(line, '>'));
	if (strncmp(line, rcpt, strlen(rcpt)) == 0) {
		const char *local_part = line + strlen(rcpt);

		INVARIANT(strcmp(local_part + strcspn(local_part, "@%!:\"(<> \\|/,"), end) == 0);
	}
}

/* Where TLS is needed, nothing of the envelope is sent before it, and no earlier reply counts. */
static struct exchange_result ask_server(const struct exchange_plan *plan, struct bytes replies)
{
	enum exchange_action action = ACTION_READ;
	bool is_verified = !plan->needs_tls;
	struct exchange exchange;

	exchange_init(&exchange, plan);
	while (replies.length > 0 && action != ACTION_DONE) {
		action = exchange_feed(&exchange, fuzz_take(&replies, 1));
		if (action == ACTION_START_TLS) {
			is_verified = true;
			action = exchange_tls_ready(&exchange);
		}
		if (action == ACTION_SEND_COMMAND)
			check_command(exchange.line);
		INVARIANT(is_verified || (exchange.result.step < STEP_MAIL && exchange.result.code == 0));
		INVARIANT(action != ACTION_SEND_MESSAGE || !plan->is_probe);
	}
	INVARIANT(fuzz_is_printable(exchange.result.text, ""));
	return exchange.result;
}

static enum answer probe(const struct envelope *envelope, struct bytes replies, bool needs_tls)
{
	struct exchange_plan plan = {
	        .envelope = *envelope, .helo = "a", .is_probe = true, .needs_tls = needs_tls};
	struct exchange_result result;

	if (!recipient_is_safe(envelope))
		return ANSWER_NO_RECIPIENT;
	plan.envelope.sender[0] = '\0';
	result = ask_server(&plan, replies);
	return verdict_of_probe(&result, true);
}

static enum answer deliver(const struct envelope *envelope, struct bytes replies, bool needs_tls)
{
	static const struct admitted_relay relay = {.public4 = {ADDRESS_V4_BYTES, {11, 0, 0, 1}}};
	static const uint8_t id[MESSAGE_ID_SIZE];
	struct client client =
	        admission_choose_client(&settings, (struct local_networks){NULL, 0}, &relay, envelope, true);
	struct exchange_plan plan = {.envelope = *envelope, .needs_tls = needs_tls};
	struct deferrals deferrals = {.count = 0};
	struct exchange_result result;
	struct verdict verdict;

	INVARIANT(address_is_global(&client.address));
	if (verdict_before_delivery(envelope, 0, 0, &verdict))
		return verdict_answer(verdict);
	memcpy(plan.helo, client.helo, sizeof plan.helo);
	result = ask_server(&plan, replies);
	verdict = verdict_after_delivery(&deferrals, 0, id, &result, true);
	INVARIANT(verdict.outcome != OUTCOME_DELIVERED || result.step == STEP_MESSAGE);
	deferrals_fini(&deferrals);
	return verdict_answer(verdict);
}

/* Encoded again, a message has CR and LF only in pairs, and decodes to all of itself: it cannot end early. */
static void check_message(struct bytes spooled)
{
	uint8_t *stream = allocate(2 * spooled.length + sizeof ".\r\n", 1);
	uint8_t *decoded = allocate(2 * spooled.length + sizeof ".\r\n", 1), token[CANARY_TOKEN_SIZE];
	struct header_counter passes = {.line = "X-Loop: a\n"};
	enum data_state state = DATA_LINE_START;
	bool is_line_start = true;
	size_t length = data_encode(&is_line_start, spooled, stream);

	INVARIANT(is_line_start);
	for (size_t i = 0; i < length; i++)
		INVARIANT((stream[i] == '\n') == (i > 0 && stream[i - 1] == '\r'));
	memcpy(stream + length, ".\r\n", sizeof ".\r\n");
	struct bytes rest = bytes_of(stream, length + strlen(".\r\n"));

	length = data_decode(&state, &rest, decoded);
	INVARIANT(state == DATA_END && rest.length == 0 && bytes_equal(bytes_of(decoded, length), spooled));
	header_counter_feed(&passes, spooled);
	canary_find_token(spooled, token);
	free(stream);
	free(decoded);
}

void fuzz_ingress(struct bytes input)
{
	struct bytes commands = fuzz_take_section(&input), replies = fuzz_take_section(&input);
	struct bytes piece = bytes_of(commands.data, 0);
	uint8_t *spool = allocate(commands.length + 1, 1);
	bool needs_tls = input.length > 0;
	struct relay_session session;
	size_t spooled = 0;

	relay_session_init(&session);
	while (session.state != RELAY_CLOSED) {
		/* A 5xx to the final dot would be a bounce. */
		bool may_refuse = session.request != REQUEST_DELIVERY;

		if (session.request == REQUEST_DELIVERY) {
			check_message(bytes_of(spool, spooled));
			spooled = 0;
			relay_session_answer(
			        &session, session.is_canary ? ANSWER_OK
			                                    : deliver(&session.envelope, replies, needs_tls));
		} else if (session.request == REQUEST_PROBE) {
			relay_session_answer(&session, probe(&session.envelope, replies, needs_tls));
		} else if (session.request != REQUEST_NONE) {
			relay_session_answer(&session, ANSWER_OK);
		} else if (piece.length > 0 || (piece = fuzz_take(&commands, PIECE_SIZE)).length > 0) {
			spooled += relay_session_feed(&session, &settings, &piece, spool + spooled);
			/* By itself the session refuses only a mailbox at a name in the pool. */
			may_refuse = !settings_claims(&settings, session.envelope.domain);
		} else {
			break;
		}
		INVARIANT(session.output == NULL || session.output[0] != '5' || may_refuse);
		INVARIANT(!session.is_probe || session.state != RELAY_IN_DATA);
		session.output = NULL;
	}
	free(spool);
}

void fuzz_envelope(struct bytes input)
{
	static const char *const before_section[] = {"EHLO a\r\nXFORWARD ", "\r\nMAIL FROM:<",
	        "> SMTPUTF8\r\nRCPT TO:<", "@luz.test>\r\nDATA\r\n"};
	struct buffer dialogue = {.max = SIZE_MAX};

	for (size_t i = 0; i < ARRAY_COUNT(before_section); i++) {
		struct bytes section = fuzz_take_section(&input);

		buffer_append_texts(&dialogue, before_section[i]);
		buffer_append(&dialogue, section.data, section.length);
	}
	buffer_append_texts(
	        &dialogue, "\r\n.\r\n~~220\r\n250-\r\n250 SMTPUTF8\r\n250\r\n250\r\n354\r\n250\r\n");
	fuzz_ingress(buffer_bytes(&dialogue));
	buffer_fini(&dialogue);
}
