/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_CANARY: sends a test message through a relay, over the VPN (SPEC 11.4, 11.5).
 */
#include <stdlib.h>

#include "agent/jobs/job.h"
#include "agent/jobs/smtp/canary_message.h"
#include "agent/jobs/smtp/client.h"
#include "store/ipc/relay_flags.h"

enum { CANARY_TIMEOUT_MS = 30000 };

/* Sends the canary, stopping at the first reply that is not 2xx. */
static void send_canary(struct smtp_session *session, const struct canary_request *canary)
{
	char *message = canary_message_format(canary, time(NULL));
	enum smtp_status status = smtp_command(session, "MAIL FROM:<>");

	if (status == SMTP_OK)
		status = smtp_command(session, "RCPT TO:<%s@%s>",
		        canary->is_queued ? CANARY_QUEUED_LOCAL_PART : CANARY_LOCAL_PART, canary->domain);
	if (status == SMTP_OK)
		smtp_send_message(session, text_bytes(message));
	free(message);
}

static enum canary_outcome outcome_of_reply(const struct smtp_reply *reply)
{
	if (reply->code == 0)
		return CANARY_UNREACHABLE;
	if (reply->code / 100 == SMTP_PERMFAIL)
		return CANARY_REFUSED;
	return reply->code / 100 == SMTP_OK ? CANARY_ACCEPTED : CANARY_DEFERRED;
}

static uint16_t loopback_port(const struct paths *paths)
{
	return relay_has_flag(paths, FLAG_PORT_27_TAKEN) ? RELAY_SPARE_LOOPBACK_PORT : RELAY_LOOPBACK_PORT;
}

/*
 * Sends a canary from our ingress's address, which is how the relay recognizes it as ours. For the local
 * relay, avoids port 25, which on loopback may belong to the operator's mail server.
 */
void job_canary(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	const struct settings *settings = &worker->config->settings;
	const struct canary_request *canary = &request->canary;
	bool is_local_relay = address_is_loopback(&canary->address);
	const struct address *from = is_local_relay ? NULL : &settings->vpn.address;
	struct endpoint relay = {canary->address, is_local_relay ? loopback_port(worker->paths) : SMTP_PORT};
	struct smtp_session session;
	enum smtp_status status = smtp_open(&session, from, &relay, CANARY_TIMEOUT_MS);
	bool lacks_key;

	if (status == SMTP_OK)
		status = smtp_hello(&session, worker->helo_name.text);
	lacks_key = status == SMTP_OK &&
	            !smtp_starttls_pinned(&session, worker->helo_name.text, canary->host, &canary->pins);
	if (status == SMTP_OK && !lacks_key)
		send_canary(&session, canary);
	result->canary.outcome = lacks_key ? CANARY_WRONG_TLS_KEY : outcome_of_reply(&session.reply);
	result->canary.reply = smtp_reply_reason(&session.reply);
	smtp_close(&session);
}
