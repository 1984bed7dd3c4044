/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_RELAY_PROBE: probes a relay's public address (SPEC 11).
 */
#include <fnmatch.h>
#include <stdio.h>

#include "agent/jobs/job.h"
#include "agent/jobs/smtp/client.h"
#include "agent/jobs/smtp/probes.h"
#include "proto/util/reason.h"

enum { REPLY_SERVICE_READY = 220 };

/* Returns the host name in a 220 greeting (RFC 5321 4.2), or "" for any other reply. */
static struct domain_name greeting_name(const struct smtp_reply *greeting)
{
	struct domain_name name = {""};

	if (greeting->code == REPLY_SERVICE_READY) {
		const char *text = greeting->text + strcspn(greeting->text, " ");

		text += strspn(text, " ");
		snprintf(name.text, sizeof name.text, "%.*s", (int)strcspn(text, " "), text);
	}
	return name;
}

/* Returns true for a host name that unrelated servers may share, such as an installer's default. */
static bool is_stock_name(const char *name)
{
	static const char *const patterns[] = {"localhost.*", "*.local", "*.localdomain", "*.lan", "*.home",
	        "*.internal", "*.example.???", NULL};

	for (const char *const *pattern = patterns; *pattern != NULL; pattern++) {
		if (fnmatch(*pattern, name, 0) == 0)
			return true;
	}
	return strchr(name, '.') == NULL;
}

/*
 * Returns true if our own mail server greets with `name`. An impostor gains nothing by copying the name,
 * since deferring the probe has the same effect. A server that the `home` setting gives by name is not asked.
 */
static bool is_own_server(const struct settings *settings, const char *name)
{
	const struct home_server *home = &settings->home_server;
	struct endpoint server = {loopback_address, home_server_port(home)};
	struct smtp_session session;

	if (is_stock_name(name))
		return false;
	if (home->host[0] != '\0' &&
	        address_parse(home->host, strlen(home->host), &server.address) != RESULT_OK)
		return false;
	if (home->uses_proxy)
		smtp_open_with_proxy_header(&session, &server, LOCAL_GREETING_TIMEOUT_MS);
	else
		smtp_open(&session, NULL, &server, LOCAL_GREETING_TIMEOUT_MS);
	smtp_close(&session);
	return strcmp(greeting_name(&session.reply).text, name) == 0;
}

/* Returns true for an acceptance or permanent rejection, after which a sender tries no other address. */
static bool is_final(const struct smtp_reply *reply)
{
	return reply->code != 0 && reply->code / 100 != SMTP_TEMPFAIL;
}

/*
 * Checks that the server is the expected relay: it must present a pinned TLS key and include its member key
 * in the reply to RCPT for mesh-probe@HOST (SPEC 11.2).
 */
static void identify_relay(struct smtp_session *session, const char *own_name,
        const struct relay_probe_request *probe, struct relay_probe_result *found)
{
	bool is_pinned = smtp_starttls_pinned(session, own_name, probe->host, &probe->pins);
	struct reason tls_problem = smtp_reply_reason(&session->reply);
	bool is_sender_accepted = smtp_command(session, "MAIL FROM:<>") == SMTP_OK;
	bool has_member_key = is_sender_accepted &&
	                      smtp_command(session, "RCPT TO:<mesh-probe@%s>", probe->host) != SMTP_FAILED &&
	                      strstr(session->reply.text, key_text(probe->key).text) != NULL;

	if (!has_member_key && is_final(&session->reply)) {
		found->status = RELAY_PROBE_WRONG_HOST;
		found->reason = smtp_reply_reason(&session->reply);
	} else if (!is_pinned && (has_member_key || session->reply.code == 0)) {
		found->status = RELAY_PROBE_WRONG_TLS_KEY;
		found->reason = tls_problem;
	} else if (!has_member_key) {
		found->status = RELAY_PROBE_INCONCLUSIVE;
		found->reason = smtp_reply_reason(&session->reply);
	} else if (session->reply.subject == SMTP_SUBJECT_NETWORK) {
		found->status = RELAY_PROBE_INTERNAL;
	} else {
		found->status = RELAY_PROBE_CONFIRMED;
	}
}

void job_relay_probe(
        const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	const struct relay_probe_request *probe = &request->relay_probe;
	struct relay_probe_result *found = &result->relay_probe;
	struct smtp_session session;
	enum smtp_status status =
	        smtp_open(&session, NULL, &(struct endpoint){probe->address, SMTP_PORT}, REMOTE_TIMEOUT_MS);
	struct domain_name name = greeting_name(&session.reply);

	if (status == SMTP_OK)
		status = smtp_hello(&session, worker->helo_name.text);
	if (status == SMTP_OK) {
		identify_relay(&session, worker->helo_name.text, probe, found);
	} else {
		found->status = status == SMTP_FAILED      ? RELAY_PROBE_UNREACHABLE
		                : is_final(&session.reply) ? RELAY_PROBE_WRONG_HOST
		                                           : RELAY_PROBE_INCONCLUSIVE;
		found->reason = smtp_reply_reason(&session.reply);
	}
	smtp_close(&session);
	if (found->status == RELAY_PROBE_WRONG_HOST && is_own_server(&worker->config->settings, name.text))
		found->status = RELAY_PROBE_OWN_SERVER;
}
