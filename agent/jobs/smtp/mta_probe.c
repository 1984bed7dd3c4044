/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_MTA_PROBE: checks that our relay's MTA works, and that it alone receives the mail for port 25.
 */
#include <stdio.h>
#include <unistd.h>

#include "agent/jobs/job.h"
#include "agent/jobs/smtp/client.h"
#include "agent/jobs/smtp/probes.h"
#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"
#include "agent/net/tls.h"
#include "proto/util/reason.h"
#include "store/ipc/relay_flags.h"
#include "store/os/local_addresses.h"

enum {
	REPLY_NO_ROUTE = 450,
	REPLY_LOCAL_ERROR = 451,
};

/* Does EHLO and STARTTLS without SNI. On success, adds the pin of the server's TLS key to `key`. */
static void fetch_default_key(struct smtp_session *session, const char *own_name, struct mx_pins *key)
{
	if (smtp_hello(session, own_name) == SMTP_OK && session->offers_starttls &&
	        smtp_starttls(session, NULL) == SMTP_OK)
		mx_pins_add(key, session->pin);
}

static void probe_local_mta(const struct worker *worker, struct mta_probe_result *found)
{
	struct smtp_session session;
	const struct address *vpn = &worker->config->settings.vpn.address;
	enum smtp_status status =
	        smtp_open(&session, vpn, &(struct endpoint){*vpn, SMTP_PORT}, LOCAL_GREETING_TIMEOUT_MS);

	/*
	 * Continue to RCPT, because an MTA with a full disk or a damaged table still greets normally. The
	 * recipient varies, since smtpd(8) caches its lookups. A single label is never an unclaimed domain.
	 */
	if (status == SMTP_OK) {
		fetch_default_key(&session, worker->helo_name.text, &found->default_key);
		if (smtp_hello(&session, worker->helo_name.text) == SMTP_OK &&
		        smtp_command(&session, "MAIL FROM:<>") == SMTP_OK)
			status = smtp_command(&session, "RCPT TO:<mesh-probe+%d@invalid>", (int)getpid());
	}
	smtp_close(&session);
	/* A healthy relay replies 450 4.3.2: no route. Other rejections may be specific to our address. */
	found->is_deferring =
	        session.reply.code == REPLY_LOCAL_ERROR ||
	        (session.reply.code != REPLY_NO_ROUTE && smtp_reply_is_system_error(&session.reply));
	found->is_up = status != SMTP_FAILED && !found->is_deferring;
	if (found->is_deferring)
		found->reason = smtp_reply_reason(&session.reply);
	else if (!found->is_up)
		found->reason =
		        reason_about(endpoint_text(vpn, SMTP_PORT).text, smtp_reply_reason(&session.reply));
}

/*
 * Finds the local IPv4 address that receives inbound mail: the public one or, behind NAT, the default route's
 * source address.
 */
static bool find_inbound_address(const struct settings *settings, struct address *address)
{
	static const struct address example = {ADDRESS_V4_BYTES, {192, 0, 2, 1}};

	*address = settings->public4;
	if (address->length == 0 || !sockaddr_is_local(address))
		*address = local_source_address(&example);
	return address->length > 0;
}

/* Returns true if the server presents our MX key for a pool name (SPEC 8.7). Call after the greeting. */
static bool presents_mx_key(struct smtp_session *session, const struct worker *worker)
{
	const struct settings *settings = &worker->config->settings;
	char host[sizeof "mx." + DOMAIN_LENGTH_MAX];
	uint8_t pin[PIN_SIZE];

	snprintf(host, sizeof host, "mx.%s", settings->pool_count > 0 ? settings->pools[0].text : "invalid");
	return smtp_hello(session, worker->helo_name.text) == SMTP_OK &&
	       smtp_starttls(session, host) == SMTP_OK && tls_read_pin(worker->paths, MX_KEY_FILE, pin) &&
	       memcmp(pin, session->pin, PIN_SIZE) == 0;
}

/*
 * Returns true if a NAT rule, such as a container's, redirects port 25 to another server. In that case the
 * server's end of our connection is missing from the socket table. Source NAT has the same symptom but still
 * reaches the relay, so the TLS key is checked too.
 */
static bool is_diverted(const struct worker *worker)
{
	struct endpoint server = {.port = SMTP_PORT}, client;
	struct smtp_session session;
	bool is_other_server;
	uid_t user;

	if (!find_inbound_address(&worker->config->settings, &server.address))
		return false;
	is_other_server = smtp_open(&session, NULL, &server, LOCAL_GREETING_TIMEOUT_MS) == SMTP_OK &&
	                  socket_local_endpoint(session.socket_fd, &client) &&
	                  !socket_table_find_connection(&client, &server, &user) &&
	                  !presents_mx_key(&session, worker);
	smtp_close(&session);
	return is_other_server;
}

/*
 * Postfix sets SO_REUSEPORT, so a second instance can silently bind port 25, receive some of the connections
 * and reject friends' mail. An SMTP probe would detect this only by chance, and never while the guard is
 * steering (agent/guard/guard.h), so check the socket table first.
 */
void job_mta_probe(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct mta_probe_result *found = &result->mta_probe;

	(void)request;
	found->has_high_port = relay_has_flag(worker->paths, FLAG_HIGH_PORT);
	found->has_mail_loop = relay_has_flag(worker->paths, FLAG_MAIL_LOOPS);
	found->is_certificate_unusable = relay_has_flag(worker->paths, FLAG_CERTIFICATE_UNUSABLE);
	found->is_certificate_expiring = relay_has_flag(worker->paths, FLAG_CERTIFICATE_EXPIRING);
	found->is_renewal_overdue = relay_has_flag(worker->paths, FLAG_RENEWAL_OVERDUE);
	if (socket_table_is_shared(SMTP_PORT) || relay_has_flag(worker->paths, FLAG_PORT_TAKEN))
		found->reason = failure_reason(FAILURE_PORT_SHARED);
	else if (is_diverted(worker))
		found->reason = failure_reason(FAILURE_PORT_DIVERTED);
	else
		probe_local_mta(worker, found);
}
