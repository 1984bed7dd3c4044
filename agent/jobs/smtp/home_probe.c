/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_HOME_PROBE: probes a friend's home over the VPN (SPEC 9.2).
 */
#include "agent/jobs/job.h"
#include "agent/jobs/smtp/client.h"
#include "agent/jobs/smtp/probes.h"
#include "proto/util/reason.h"

enum { REPLY_SERVICE_UNAVAILABLE = 421 };

/* Queries an authenticated ingress for its mail server's health (SPEC 9.2). */
static void query_health(struct smtp_session *session, const char *own_name, struct home_probe_result *found)
{
	enum smtp_status status = smtp_read_greeting(session);

	if (status == SMTP_OK) {
		status = smtp_hello(session, own_name);
		/* EHLO is the first command that is padded to a large packet (pad_record() in client.c).
		 * Silence now, after a greeting, means that the VPN loses large packets. */
		if (session->reply.failure == FAILURE_SILENT) {
			found->status = HOME_UNREACHABLE;
			found->reason = failure_reason(FAILURE_LARGE_PACKETS_LOST);
			return;
		}
	}
	if (status == SMTP_OK) {
		found->size_limit = session->reply.size_limit;
		status = smtp_command(session, "NOOP");
	}
	if (status == SMTP_OK) {
		found->status = HOME_GOOD;
		return;
	}
	if (status == SMTP_FAILED || session->reply.code == REPLY_SERVICE_UNAVAILABLE)
		found->status = HOME_UNREACHABLE;
	else
		found->status = HOME_TEMPFAIL;
	found->reason = smtp_reply_reason(&session->reply);
}

/*
 * Probes a friend's ingress, or our own. Any host in the VPN could answer at its address, so no SMTP reply is
 * read until the server's TLS key has matched a pin.
 */
void job_home_probe(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	const struct next_hop *next_hop = &request->home_probe.next_hop;
	const struct address *own_address =
	        address_is_loopback(&next_hop->address) ? NULL : &worker->config->settings.vpn.address;
	const struct endpoint endpoint = {next_hop->address, next_hop->home.port};
	struct home_probe_result *found = &result->home_probe;
	struct smtp_session session;

	if (!smtp_connect(&session, own_address, &endpoint, REMOTE_TIMEOUT_MS)) {
		found->status = HOME_UNREACHABLE;
		found->reason = smtp_reply_reason(&session.reply);
	} else if (!smtp_implicit_tls(&session, worker->paths)) {
		found->status = HOME_WRONG_KEY;
		found->reason = smtp_reply_reason(&session.reply);
	} else if (!home_has_pin(&next_hop->home, session.pin)) {
		found->status = HOME_WRONG_KEY;
		found->reason = failure_reason(FAILURE_WRONG_TLS_KEY);
	} else {
		query_health(&session, worker->helo_name.text, found);
	}
	smtp_close(&session);
}
