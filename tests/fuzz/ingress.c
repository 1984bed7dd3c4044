/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/fuzz/ingress.h"

#include <stdlib.h>

#include "proto/ingress/admission.h"
#include "proto/ingress/verdict.h"
#include "proto/smtp/dsn.h"
#include "proto/wire/canary.h"
#include "store/codec/headers.h"
#include "tests/fuzz/fuzz.h"

enum { CHUNK_SIZE = 7 }; /* small, so that lines are split everywhere */

static const struct domain_name claimed = {"luz.test"};
static const struct settings settings = {
        .domains = &claimed, .domain_count = 1, .pools = {{"mx.libre.test"}}, .pool_count = 1};

/* Mirrors the state in agent/ingress/transaction.c, plus a scripted mail server. */
struct transaction {
	struct mailbox accepted[RECIPIENTS_MAX];
	unsigned accepted_count;
	struct exchange exchange;
	bool is_connected, is_verified;
	struct bytes replies; /* not yet consumed */
	bool needs_tls;
};

/* A command must be a single line with no control characters or source routing. */
static void check_command(const char *line)
{
	static const char rcpt[] = "RCPT TO:<", end[] = "@luz.test>\r\n";
	const char *at = line;

	while ((uint8_t)*at >= ' ' && *at != '\x7f')
		at++;
	INVARIANT(strcmp(at, "\r\n") == 0);
	if (strncmp(line, "EHLO ", strlen("EHLO ")) == 0 || strncmp(line, "HELO ", strlen("HELO ")) == 0) {
		INVARIANT(strchr(line, ' ') == strrchr(line, ' '));
		return;
	}
	if (strncmp(line, rcpt, strlen(rcpt)) == 0) {
		const char *local_part = line + strlen(rcpt);
		bool is_quoted = local_part[0] == '"';

		local_part += is_quoted;
		at = local_part + strcspn(local_part, is_quoted ? "@%!:\"<>\\" : "@%!:\"<>\\( ,");
		INVARIANT(strchr("-|/", local_part[0]) == NULL && (*at == '"') == is_quoted);
		INVARIANT(strcmp(at + is_quoted, end) == 0);
	}
}

/*
 * Runs one exchange. If TLS is mandatory, no envelope command may be sent and no reply used before it starts.
 */
static struct exchange_result run_exchange(struct transaction *transaction, const struct exchange_plan *plan)
{
	struct exchange *exchange = &transaction->exchange;
	enum exchange_action action = ACTION_READ;

	if (transaction->is_connected) {
		action = exchange_continue(exchange, plan);
	} else {
		exchange_init(exchange, plan);
		transaction->is_verified = !plan->needs_tls;
	}
	for (;;) {
		if (action == ACTION_START_TLS) {
			transaction->is_verified = true;
			action = exchange_tls_ready(exchange);
		}
		if (action == ACTION_SEND_COMMAND)
			check_command(exchange->line);
		INVARIANT(transaction->is_verified ||
		          (exchange->result.step < STEP_MAIL && exchange->result.code == 0));
		/* The message must go to exactly the recipients that were accepted with 250. */
		INVARIANT(action != ACTION_SEND_MESSAGE ||
		          (plan->has_message && exchange->recipient_count == plan->accepted_count));
		if (action == ACTION_DONE || transaction->replies.length == 0)
			break;
		action = exchange_feed(exchange, fuzz_take(&transaction->replies, 1));
	}
	/* A NUL in the script means that the server closes the connection. */
	transaction->is_connected = action == ACTION_DONE && exchange_can_continue(exchange);
	if (transaction->replies.length > 0 && transaction->replies.data[0] == '\0')
		transaction->is_connected = fuzz_take_byte(&transaction->replies);
	INVARIANT(fuzz_is_printable(exchange->result.text, ""));
	return exchange->result;
}

/* Answers REQUEST_RECIPIENT or REQUEST_DELIVERY. */
static void decide(struct transaction *transaction, struct relay_session *session)
{
	static const struct admitted_relay relay = {.key = {1}, .public4 = {ADDRESS_V4_BYTES, {11, 0, 0, 1}}};
	const struct envelope *envelope = &session->smtp.envelope;
	struct client client =
	        admission_choose_client(&settings, (struct local_networks){NULL, 0}, &relay, envelope, true);
	struct exchange_plan plan = {.envelope = *envelope,
	        .accepted = transaction->accepted,
	        .accepted_count = transaction->accepted_count,
	        .has_message = session->request == REQUEST_DELIVERY,
	        .wants_tls = envelope->origin.has_used_tls,
	        .needs_tls = transaction->needs_tls};
	struct exchange_result result;
	const struct verdict_facts facts = {
	        relay.key, envelope, &result, client.is_original, POSTMASTER_ACCEPTED, plan.has_message, 0};
	struct deferrals deferrals = {.count = 0};
	struct verdict own = plan.has_message ? (struct verdict){OUTCOME_DELIVERED, CAUSE_NONE}
	                                      : verdict_before_recipient(envelope);
	enum outcome outcome;

	INVARIANT(address_is_global(&client.address) || address_is_tunneled(&client.address) ||
	          address_compare(&client.address, &dummy_address) == 0);
	INVARIANT(own.outcome != OUTCOME_QUARANTINED || !envelope->origin.is_live);
	if (own.outcome != OUTCOME_DELIVERED || (plan.has_message && plan.accepted_count == 0)) {
		relay_session_answer(session, verdict_local_answer(own));
		return;
	}
	memcpy(plan.helo, client.helo, sizeof plan.helo);
	result = run_exchange(transaction, &plan);
	outcome = verdict_after_reply(&deferrals, 0, &facts).outcome;
	free(deferrals.entries);

	INVARIANT(
	        outcome != OUTCOME_DELIVERED || result.step == (plan.has_message ? STEP_MESSAGE : STEP_RCPT));
	if (outcome == OUTCOME_DELIVERED && !plan.has_message)
		memcpy(transaction->accepted[transaction->accepted_count++].text, envelope->recipient,
		        MAILBOX_SIZE);
	if (outcome == OUTCOME_REFUSED || result.code / 100 == 4)
		relay_session_forward_reply(session, result.text);
	else
		relay_session_answer(session, outcome == OUTCOME_DEFERRED ? ANSWER_DEFERRED : ANSWER_OK);
	INVARIANT(session->smtp.state != SMTP_CLOSED &&
	          strncmp(session->smtp.output, "421", strlen("421")) != 0);
}

/* A re-encoded message must have no bare CR or LF and must decode in full, ruling out SMTP smuggling. */
static void check_message(struct bytes spooled)
{
	uint8_t *stream = allocate(2 * spooled.length + sizeof ".\r\n", 1);
	uint8_t *decoded = allocate(2 * spooled.length + sizeof ".\r\n", 1), token[CANARY_TOKEN_SIZE];
	struct header_counter passes = {.line = "X-Loop: a\n"};
	struct dsn_failure failure;
	enum data_state state = DATA_LINE_START;
	struct data_encoder encoder = {};
	size_t length = data_encode(&encoder, spooled, stream);

	INVARIANT(!encoder.is_in_line);
	for (size_t i = 0; i < length; i++)
		INVARIANT((stream[i] == '\n') == (i > 0 && stream[i - 1] == '\r'));
	memcpy(stream + length, ".\r\n", sizeof ".\r\n");
	struct bytes rest = bytes_of(stream, length + strlen(".\r\n"));

	length = data_decode(&state, &rest, decoded);
	INVARIANT(state == DATA_END && rest.length == 0 && bytes_equal(bytes_of(decoded, length), spooled));
	header_counter_feed(&passes, spooled);
	canary_find_token(spooled, token);
	struct message_identity identity = identity_extract(spooled);

	INVARIANT(strchr(identity.from, '\n') == NULL && strchr(identity.from_name, '\n') == NULL);
	INVARIANT(origin_extract(spooled).signer_count <= SIGNERS_MAX);
	INVARIANT(received_time_extract(spooled) >= 0);
	INVARIANT(dsn_queue_id(dsn_find_report(spooled)).length <= spooled.length);
	for (struct bytes report = dsn_find_report(spooled); dsn_next_failure(&report, &failure);)
		INVARIANT(strchr(failure.diagnostic.text, '\n') == NULL);
	free(stream);
	free(decoded);
}

void fuzz_ingress(struct bytes input)
{
	static struct transaction transaction;
	struct bytes commands = fuzz_take_section(&input), chunk = bytes_of(commands.data, 0);
	uint8_t *spool = allocate(commands.length + 1, 1);
	struct relay_session session;
	size_t spooled = 0;

	transaction.replies = fuzz_take_section(&input);
	transaction.needs_tls = input.length > 0;
	relay_session_init(&session);
	session.smtp.output = NULL;
	while (session.smtp.state != SMTP_CLOSED) {
		bool is_live = session.smtp.envelope.origin.is_live;
		bool expects_message = session.is_xdata && session.request != REQUEST_DELIVERY;

		if (session.smtp.state <= SMTP_READY) {
			transaction.accepted_count = 0;
			transaction.is_connected = false;
		}
		if (session.request == REQUEST_DELIVERY) {
			check_message(bytes_of(spool, spooled));
			spooled = 0;
		}
		if (session.request == REQUEST_RECIPIENT || session.request == REQUEST_DELIVERY)
			decide(&transaction, &session);
		else if (session.request == REQUEST_SPOOL && session.smtp.envelope.size > INGRESS_MESSAGE_MAX)
			relay_session_answer(
			        &session, ANSWER_NO_SPACE); /* lets the input simulate a full disk */
		else if (session.request != REQUEST_NONE)
			relay_session_answer(&session, ANSWER_OK);
		else if (chunk.length > 0 || (chunk = fuzz_take(&commands, CHUNK_SIZE)).length > 0)
			spooled += relay_session_feed(&session, &settings, &chunk, spool + spooled);
		else
			break;
		/* A relay would bounce a queued message after 5xx. */
		INVARIANT(session.smtp.output == NULL || session.smtp.output[0] != '5' || is_live);
		/* The text after XDATA is either read silently as a message, or not read at all. */
		if ((expects_message || session.is_xdata) && session.smtp.state != SMTP_CLOSED)
			INVARIANT(session.smtp.output == NULL &&
			          (session.smtp.state == SMTP_IN_DATA || session.request == REQUEST_SPOOL));
		INVARIANT(!session.is_canary || session.smtp.recipient_count == 1);
		session.smtp.output = NULL;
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
