/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/fuzz/rescue.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/rescue/maildir.h"
#include "store/ipc/rescue.h"
#include "tests/fuzz/fuzz.h"

enum { CHUNK_SIZE = 7, CHUNK_MS = 1000 }; /* small, so that lines are split everywhere */

static const struct domain_name claimed = {"luz.test"};
static const struct settings settings = {.domains = &claimed, .domain_count = 1};

/* Checks the replies as a relay sees them: never 5xx, and always 451 after message data. */
static void check_step(const struct rescue_server_step *step, bool *is_in_message)
{
	const struct rescue_copy *copy = step->copy;

	if (copy != NULL) {
		INVARIANT(*is_in_message && step->reply != NULL);
		INVARIANT(copy->recipient_count >= 1 && copy->recipient_count <= RECIPIENTS_MAX);
		INVARIANT(copy->digest_count >= 1 && copy->digest_count <= 1 + copy->recipient_count);
		if (copy->content.length > 0)
			message_arrival_s(copy->content, 0);
	}
	if (step->reply == NULL)
		return;
	INVARIANT(step->reply[0] >= '2' && step->reply[0] <= '4' && strstr(step->reply, "\n5") == NULL);
	INVARIANT(!*is_in_message || strncmp(step->reply, "451 ", strlen("451 ")) == 0);
	*is_in_message = step->reply[0] == '3';
}

static void run_connection(struct rescue_server *rescue_server, struct bytes commands, int64_t *now_ms)
{
	struct rescue_server_session *session = rescue_server_open(rescue_server, (uint8_t[KEY_SIZE]){1});
	struct rescue_server_step step = {.is_closed = false};
	struct bytes chunk = bytes_of(commands.data, 0);
	bool is_in_message = false;

	while (!step.is_closed &&
	        (chunk.length > 0 || (chunk = fuzz_take(&commands, CHUNK_SIZE)).length > 0)) {
		step = rescue_server_step(session, *now_ms += CHUNK_MS, &chunk);
		check_step(&step, &is_in_message);
	}
	rescue_server_close(session);
}

void fuzz_rescue_server(struct bytes input)
{
	char *recipient = fuzz_string(fuzz_take_section(&input));
	struct rescue_server rescue_server = {
	        .settings = &settings, .only_recipient = recipient[0] != '\0' ? recipient : NULL};
	int64_t now_ms = 0;

	while (input.length > 0)
		run_connection(&rescue_server, fuzz_take_section(&input), &now_ms);
	free(rescue_server.digests);
	free(rescue_server.relays);
	free(recipient);
}

void fuzz_rescue_report(struct bytes input)
{
	static struct rescue_report report;
	int file = memfd_create("report", MFD_CLOEXEC);

	INVARIANT(file >= 0 && pwrite(file, input.data, input.length, 0) == (ssize_t)input.length);
	if (rescue_receive_report(file, &report)) {
		INVARIANT(
		        report.kind < RESCUE_REPORT_KINDS && fuzz_is_printable(report.copy.sender.text, ""));
		for (unsigned i = 0; i < report.copy.recipient_count; i++)
			INVARIANT(fuzz_is_printable(report.copy.recipients[i].text, ""));
		message_arrival_s(report.copy.content, 0);
	}
	free(unconst(report.copy.content.data));
	close(file);
}
