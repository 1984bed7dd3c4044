/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes the SMTP logic of the ingress. An input is what a relay sends, then a byte 0xff, then the replies
 * of the home's server. Whatever they are, each command to the server is one line, names no recipient that
 * routes elsewhere, and no message can end early.
 */
#include <stdlib.h>

#include "proto/ingress/verdict.h"
#include "proto/util/alloc.h"
#include "tests/fuzz/fuzz.h"

enum { PIECE_SIZE = 7, SEPARATOR = 0xff }; /* small pieces, so that lines are split everywhere */

static const struct domain_name claimed = {"luz.test"};
static const struct settings settings = {.domains = &claimed, .domain_count = 1};

static void check_command(const char *line)
{
	static const char rcpt[] = "RCPT TO:<", end[] = "@luz.test>\r\n";

	INVARIANT(strcmp(line + strcspn(line, "\r\n"), "\r\n") == 0);
	if (strncmp(line, rcpt, strlen(rcpt)) == 0) {
		const char *local_part = line + strlen(rcpt);

		INVARIANT(strcmp(local_part + strcspn(local_part, "@%!:\"(<> \\|/,"), end) == 0);
	}
}

static enum answer deliver(const struct envelope *envelope, struct bytes replies)
{
	static const uint8_t id[MESSAGE_ID_SIZE];
	struct exchange_plan plan = {.envelope = *envelope};
	struct deferrals deferrals = {.count = 0};
	enum exchange_action action = ACTION_READ;
	struct exchange exchange;
	struct verdict verdict;

	if (verdict_before_delivery(envelope, 0, 0, &verdict))
		return verdict_answer(verdict);
	memcpy(plan.helo, envelope->origin.helo, sizeof plan.helo);
	exchange_init(&exchange, &plan);
	for (size_t i = 0; i < replies.length && action != ACTION_DONE; i++) {
		action = exchange_feed(&exchange, bytes_of(replies.data + i, 1));
		if (action == ACTION_SEND_COMMAND)
			check_command(exchange.line);
	}
	verdict = verdict_after_delivery(&deferrals, 0, id, envelope, &exchange.result, true);
	INVARIANT(verdict.outcome != OUTCOME_DELIVERED || exchange.result.step == STEP_MESSAGE);
	deferrals_fini(&deferrals);
	return verdict_answer(verdict);
}

/* All that was spooled, encoded again, has CR and LF only in pairs, and no line with a single dot. */
static void check_encoding(struct bytes spooled)
{
	uint8_t *stream = allocate(2 * spooled.length + 2, 1);
	bool is_line_start = true;
	size_t length = 1 + data_encode(&is_line_start, spooled, stream + 1);

	for (size_t i = 1; i < length; i++) {
		INVARIANT((stream[i] == '\n') == (stream[i - 1] == '\r'));
		if (stream[i] == '.' && (i == 1 || stream[i - 1] == '\n'))
			INVARIANT(stream[i + 1] == '.');
	}
	free(stream);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes replies = bytes_of(data, size), commands = fuzz_take(&replies, SEPARATOR);
	uint8_t *spool = allocate(size + 2, 1);
	struct relay_session session;
	size_t spooled = 0;

	relay_session_init(&session);
	while (session.state != RELAY_CLOSED && (commands.length > 0 || session.request != REQUEST_NONE)) {
		size_t length = commands.length < PIECE_SIZE ? commands.length : PIECE_SIZE;
		struct bytes piece = bytes_of(commands.data, length);
		bool may_bounce = session.envelope.origin.is_local_user;

		if (session.request == REQUEST_DELIVERY)
			relay_session_answer(&session, deliver(&session.envelope, replies));
		else if (session.request != REQUEST_NONE)
			relay_session_answer(&session, ANSWER_OK);
		else
			spooled += relay_session_feed(&session, &settings, &piece, spool + spooled);
		INVARIANT(session.output == NULL || session.output[0] != '5' || may_bounce);
		session.output = NULL;
		commands = bytes_of(piece.data, commands.length - (length - piece.length));
	}
	check_encoding(bytes_of(spool, spooled));
	free(spool);
	return 0;
}
