/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * SMTP probes of a relay's public address (JOB_RELAY_PROBE), a friend's home over the VPN (JOB_HOME_PROBE)
 * and our own port 25 (JOB_MTA_PROBE, JOB_LOCAL_PORT). Only JOB_CANARY sends a message, over the VPN.
 *
 * Results depend on reply codes, enhanced status codes, host names and keys, never on reply wording.
 */
#include <errno.h>
#include <fnmatch.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/jobs/job.h"
#include "agent/jobs/smtp/canary_message.h"
#include "agent/jobs/smtp/client.h"
#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"
#include "agent/net/tls.h"
#include "proto/util/reason.h"
#include "store/ipc/relay_flags.h"
#include "store/os/local_addresses.h"

enum {
	REMOTE_TIMEOUT_MS = 50000,
	CANARY_TIMEOUT_MS = 30000,
	LOCAL_GREETING_TIMEOUT_MS = 8000,
	REPLY_SERVICE_READY = 220,
	REPLY_SERVICE_UNAVAILABLE = 421,
	REPLY_NO_ROUTE = 450,
	REPLY_LOCAL_ERROR = 451,
};

/* --- A relay, from outside (SPEC 11) --- */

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

/* --- A canary (SPEC 11.4, 11.5) --- */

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

/* --- A friend's home, over the VPN (SPEC 9.2) --- */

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

/* --- Our relay's MTA --- */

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

/* --- Our port 25, without a relay --- */

static bool accepts_connection(const struct address *address)
{
	struct smtp_session session;
	bool is_connected = smtp_connect(
	        &session, NULL, &(struct endpoint){*address, SMTP_PORT}, LOCAL_GREETING_TIMEOUT_MS);

	if (is_connected)
		smtp_read_greeting(&session); /* a client that speaks first may be banned */
	smtp_close(&session);
	return is_connected;
}

/* Connects instead of reading the socket table, because a container's port may have only a NAT rule. */
void job_local_port(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct ifaddrs *interfaces;
	bool is_open = false;

	(void)worker;
	(void)request;
	if (getifaddrs(&interfaces) != 0) {
		result->error = JOB_ERROR_FAILED;
		result->reason = sockaddr_error(errno);
		return;
	}
	for (const struct ifaddrs *at = interfaces; at != NULL && !is_open; at = at->ifa_next) {
		struct address address = local_address_of(at->ifa_addr);

		is_open =
		        address.length > 0 && !address_is_loopback(&address) && accepts_connection(&address);
	}
	freeifaddrs(interfaces);
	result->local_port.is_closed = !is_open;
	result->local_port.is_loopback_only = !is_open && accepts_connection(&loopback_address);
}
