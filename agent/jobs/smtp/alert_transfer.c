/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/smtp/alert_transfer.h"

#include <stdlib.h>

#include <sodium.h>

#include "agent/jobs/blocking_io.h"
#include "proto/outbound/exit_selection.h"
#include "proto/outbound/outbound_verdict.h"
#include "proto/util/clock.h"
#include "store/ipc/ingress_relays.h"

enum { EXIT_SESSION_MS = 12000 }; /* an exit may delay RCPT by 4 s to test port 25 */

enum smtp_status alert_transfer(struct smtp_session *session, const struct alert_message *message)
{
	enum smtp_status status = smtp_command(session, "MAIL FROM:<%s>%s",
	        message->from != NULL ? message->from : "", session->offers_8bitmime ? " BODY=8BITMIME" : "");

	if (status == SMTP_OK)
		status = smtp_command(session, "RCPT TO:<%s>", message->to);
	if (status == SMTP_OK) {
		char *text = alert_message_format(message, session->offers_8bitmime);

		status = smtp_send_message(session, text_bytes(text));
		free(text);
	}
	return status;
}

/* Returns true once the exit is authenticated and ready for MAIL. The caller always closes `session`. */
static bool open_session(struct smtp_session *session, const struct worker *worker, const struct exit *exit,
        int64_t timeout_ms)
{
	const struct address *own = &worker->config->settings.vpn.address;
	const struct endpoint to = {exit->address, RELAY_OUTBOUND_PORT};

	if (smtp_open(session, own->length == to.address.length ? own : NULL, &to, timeout_ms) != SMTP_OK ||
	        smtp_hello(session, OUTBOUND_ALERT_HELO) != SMTP_OK ||
	        smtp_starttls_as_member(session, worker->paths) != SMTP_OK)
		return false;
	if (memcmp(session->pin, exit->pin, PIN_SIZE) != 0) {
		session->reply.failure = FAILURE_WRONG_TLS_KEY;
		return false;
	}
	return smtp_hello(session, OUTBOUND_ALERT_HELO) == SMTP_OK;
}

/* Returns the exits in a random order, so that a retry does not spend its time on the same dead ones. */
static struct exit_list read_exits(const struct worker *worker)
{
	struct roster_request roster = {.count = 0};
	struct exit_list exits;
	uint8_t seed[RNG_SEED_SIZE];
	struct rng rng;

	(void)ingress_relays_read(worker->paths, &roster); /* no roster, no exits: sent another way */
	exits = exits_list(&worker->config->settings, &roster);
	record_fini(&roster_schema, &roster);
	randombytes_buf(seed, sizeof seed);
	rng_init(&rng, seed);
	exits_shuffle(&exits, &(struct smarthost_status){.exit_count = 0}, 0, &rng);
	return exits;
}

bool alert_transfer_to_exit(const struct worker *worker, const struct alert_message *message,
        int64_t deadline_ms, struct reason *reason)
{
	struct exit_list exits = read_exits(worker);
	unsigned total = exits.count + exits.skipped_count;
	struct alert_message copy = *message;
	bool is_sent = false;

	for (unsigned i = 0; i < total && !is_sent && blocking_now_ms() < deadline_ms; i++) {
		int64_t timeout_ms = min_ms(EXIT_SESSION_MS, deadline_ms - blocking_now_ms());
		struct smtp_session session;

		if (i >= exits.count) /* SPF rejects our domains at this exit, so use the null sender */
			copy.from = NULL;
		is_sent = open_session(&session, worker, &exits.list[i], timeout_ms) &&
		          alert_transfer(&session, &copy) == SMTP_OK;
		*reason = reason_about(exits.list[i].name, smtp_reply_reason(&session.reply));
		smtp_close(&session);
	}
	return is_sent;
}
