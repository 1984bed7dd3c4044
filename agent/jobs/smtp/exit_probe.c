/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_EXIT_PROBE: tests an exit by running a transaction up to RCPT, without sending a message (SPEC 8.15).
 */
#include "agent/jobs/job.h"
#include "agent/jobs/smtp/client.h"

enum { PROBE_TIMEOUT_MS = 15000 };

/* Returns true if the exit presented a pinned key and accepted every command. */
static bool probe(
        struct smtp_session *session, const struct worker *worker, const struct exit_probe_request *exit)
{
	const char *own_name = worker->helo_name.text;
	const struct endpoint endpoint = {exit->next_hop.address, RELAY_OUTBOUND_PORT};

	if (smtp_open(session, &worker->config->settings.vpn.address, &endpoint, PROBE_TIMEOUT_MS) !=
	                SMTP_OK ||
	        smtp_hello(session, own_name) != SMTP_OK ||
	        smtp_starttls_as_member(session, worker->paths) != SMTP_OK)
		return false;
	if (!home_has_pin(&exit->next_hop.home, session->pin)) {
		session->reply.failure = FAILURE_WRONG_TLS_KEY;
		return false;
	}
	if (smtp_hello(session, own_name) != SMTP_OK ||
	        smtp_command(session, "MAIL FROM:<mesh-probe@%s>", exit->domain) != SMTP_OK)
		return false;
	return smtp_command(session, "RCPT TO:<mesh-probe@exit.invalid>") == SMTP_OK;
}

void job_exit_probe(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct smtp_session session;

	result->exit_probe.is_accepted = probe(&session, worker, &request->exit_probe);
	result->exit_probe.reply = smtp_reply_reason(&session.reply);
	smtp_close(&session);
}
