/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP probes: of a relay from outside (JOB_RELAY_PROBE), of a friend's home over the VPN
 * (JOB_HOME_PROBE), and of the local MTA (JOB_MTA_PROBE). No probe sends a message.
 *
 * Results follow from reply codes, enhanced status codes, host names and keys, never from a server's words.
 */
#include <netinet/tcp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/jobs/codec.h"
#include "agent/jobs/mta_driver.h"
#include "agent/jobs/smtp_client.h"
#include "agent/net/sockaddr.h"

enum {
	REMOTE_TIMEOUT_MS = 50000,
	/* The local probe: up to three sessions for pins, one for the greeting, and the driver. */
	LOCAL_PIN_TIMEOUT_MS = 5000,
	LOCAL_GREETING_TIMEOUT_MS = 8000,
	LOCAL_DRIVER_TIMEOUT_MS = 32000,
	VERIFY_RETRY_S = 3,   /* Postfix's address_verify_poll_delay */
	OUTBOUND_PORT = 2587, /* where friends submit their own mail (SPEC 8.15) */
	RANDOM_LOCAL_PART_BYTES = 6,
};

/* Reserved by RFC 2606, so no relay has a reason to accept mail for it. */
static const char foreign_domain[] = "example.com";

static void quote_reply(const struct smtp_session *session, char reason[REASON_SIZE])
{
	sanitize_text(text_bytes(session->reply.text), reason);
}

/* --- a relay, from outside (SPEC 11) --- */

/* Returns true for X.1.1 (no such mailbox) and X.2.x (mailbox status): the domain itself is accepted. */
static bool is_about_mailbox(const struct smtp_reply *reply)
{
	return reply->has_enhanced_code &&
	       (reply->subject == SMTP_SUBJECT_MAILBOX ||
	               (reply->subject == SMTP_SUBJECT_ADDRESSING && reply->detail == 1));
}

/* Tries a recipient at `domain` that does not exist. */
static void try_recipient(struct smtp_session *session, const char *domain, struct rcpt_result *result)
{
	uint8_t random[RANDOM_LOCAL_PART_BYTES];
	char hex[2 * sizeof random + 1];
	enum smtp_status status;

	randombytes_buf(random, sizeof random);
	sodium_bin2hex(hex, sizeof hex, random, sizeof random);
	status = smtp_command(session, "RCPT TO:<mesh-%s@%s>", hex, domain);
	/* Postfix answers 4.1.1 both while it asks the home and when the home fails. Only the latter lasts.
	 */
	if (status == SMTP_TEMPFAIL && is_about_mailbox(&session->reply)) {
		sleep(VERIFY_RETRY_S);
		status = smtp_command(session, "RCPT TO:<mesh-%s@%s>", hex, domain);
	}
	if (status == SMTP_OK)
		result->status = RCPT_ACCEPTED;
	else if (status == SMTP_PERMFAIL)
		result->status = is_about_mailbox(&session->reply) ? RCPT_VERIFIED : RCPT_REJECTED;
	else
		result->status = RCPT_DEFERRED;
	quote_reply(session, result->reason);
}

/* Opens a session as an external sender does, up to and including MAIL FROM. */
static enum smtp_status begin_transaction(
        struct smtp_session *session, const struct worker *worker, const struct address *address)
{
	enum smtp_status status =
	        smtp_open(session, NULL, &(struct endpoint){*address, SMTP_PORT}, REMOTE_TIMEOUT_MS);

	if (status == SMTP_OK)
		status = smtp_hello(session, smtp_own_name(&worker->config->settings).text);
	if (status == SMTP_OK)
		status = smtp_command(session, "MAIL FROM:<>");
	return status;
}

/* Finds out whether the server is the relay, whose MTA puts its KEY into this reply (SPEC 11.2). */
static enum relay_probe_status identify_relay(
        struct smtp_session *session, const struct relay_probe_request *probe)
{
	if (smtp_command(session, "RCPT TO:<mesh-probe@%s>", probe->host) != SMTP_FAILED &&
	        strstr(session->reply.text, key_text(probe->key).text) != NULL)
		return RELAY_PROBE_CONFIRMED;
	if (probe->banner[0] != '\0' && strcmp(probe->banner, session->banner) != 0)
		return RELAY_PROBE_WRONG_HOST;
	return RELAY_PROBE_INCONCLUSIVE;
}

void job_relay_probe(
        const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	const struct relay_probe_request *probe = &request->relay_probe;
	struct relay_probe_result *found = &result->relay_probe;
	struct smtp_session session;
	enum smtp_status status = begin_transaction(&session, worker, &probe->address);

	if (status == SMTP_OK)
		found->status = identify_relay(&session, probe);
	else
		found->status = status == SMTP_FAILED ? RELAY_PROBE_UNREACHABLE : RELAY_PROBE_INCONCLUSIVE;

	if (found->status == RELAY_PROBE_WRONG_HOST)
		sanitize_text(text_bytes(session.banner), found->reason);
	else if (found->status != RELAY_PROBE_CONFIRMED)
		quote_reply(&session, found->reason);

	/* What another party's server accepts says nothing about this relay. */
	if (status == SMTP_OK && found->status != RELAY_PROBE_WRONG_HOST) {
		if (probe->domain[0] != '\0' && session.reply.code != 0)
			try_recipient(&session, probe->domain, &found->domain);
		if (probe->check_open_relay && session.reply.code != 0)
			try_recipient(&session, foreign_domain, &found->foreign);
	}
	smtp_close(&session);
}

/* --- a friend's home, over the VPN (SPEC 9.1) --- */

static bool is_pinned(const struct home *home, const uint8_t pin[PIN_SIZE])
{
	for (unsigned i = 0; i < home->pin_count; i++) {
		if (memcmp(home->pins[i], pin, PIN_SIZE) == 0)
			return true;
	}
	return false;
}

/*
 * Takes a session whose greeting had `status` to the point where the server has shown a pinned key. Otherwise
 * sets `reason` and returns false.
 *
 * Any host in the VPN can answer at this address. So until then nothing that the server sends is final, and
 * none of its words are passed on, unless the address is our own (`meshctl setup home` probes that).
 */
static bool verify_home(struct smtp_session *session, enum smtp_status status,
        const struct settings *settings, const struct next_hop *next_hop, char reason[REASON_SIZE])
{
	bool is_own_address = address_compare(&next_hop->address, &settings->vpn.address) == 0;

	if (status == SMTP_OK)
		status = smtp_hello(session, smtp_own_name(settings).text);
	if (status == SMTP_OK && !session->offers_starttls) {
		snprintf(reason, REASON_SIZE, "it offers no TLS");
		return false;
	}
	if (status == SMTP_OK)
		status = smtp_starttls(session);
	if (status == SMTP_OK && is_pinned(&next_hop->home, session->pin))
		return true;

	if (status == SMTP_OK)
		snprintf(reason, REASON_SIZE, "it shows another TLS key");
	else if (status == SMTP_FAILED || is_own_address)
		quote_reply(session, reason);
	else
		snprintf(reason, REASON_SIZE, "it answers %u before it shows a TLS key", session->reply.code);
	return false;
}

/* Asks a verified home whether it accepts postmaster at `domain`. */
static void try_postmaster(struct smtp_session *session, const struct settings *settings, const char *domain,
        struct home_probe_result *found)
{
	enum smtp_status status = smtp_hello(session, smtp_own_name(settings).text);

	/* This was the first padded command; see create_tls() in smtp_client.c. */
	if (status == SMTP_FAILED) {
		found->status = HOME_UNREACHABLE;
		snprintf(found->reason, sizeof found->reason,
		        "large packets get lost on the way. Perhaps the VPN's MTU is too high");
		return;
	}
	if (status == SMTP_OK)
		status = smtp_command(session, "MAIL FROM:<>");
	if (status == SMTP_OK)
		status = smtp_command(session, "RCPT TO:<postmaster@%s>", domain);
	if (status == SMTP_OK) {
		found->status = HOME_GOOD;
		return;
	}
	if (status == SMTP_FAILED)
		found->status = HOME_UNREACHABLE;
	else
		found->status = status == SMTP_PERMFAIL ? HOME_REFUSED : HOME_TEMPFAIL;
	quote_reply(session, found->reason);
}

void job_home_probe(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	const struct settings *settings = &worker->config->settings;
	const struct next_hop *next_hop = &request->home_probe.next_hop;
	const struct endpoint endpoint = {next_hop->address, next_hop->home.port};
	struct home_probe_result *found = &result->home_probe;
	struct smtp_session session;
	/* From our VPN address, as the MTA's deliveries come. */
	enum smtp_status status = smtp_open(&session, &settings->vpn.address, &endpoint, REMOTE_TIMEOUT_MS);

	if (status == SMTP_FAILED) {
		found->status = HOME_UNREACHABLE;
		quote_reply(&session, found->reason);
	} else if (verify_home(&session, status, settings, next_hop, found->reason)) {
		try_postmaster(&session, settings, request->home_probe.domain, found);
	} else {
		found->status = HOME_WRONG_KEY;
	}
	smtp_close(&session);
}

/* --- the local MTA --- */

struct listeners {
	unsigned all, of_root;
};

/* Counts the sockets that listen at `port` in a table of proc_net(5). */
static void count_listeners(const char *table, uint16_t port, struct listeners *listeners)
{
	FILE *file = fopen(table, "re");
	char line[512], local_port[8], state[4], user[16];

	if (file == NULL)
		return;
	while (fgets(line, sizeof line, file) != NULL) {
		/* sl local_address:port rem_address st tx_queue:rx_queue tr:when retrnsmt uid */
		if (sscanf(line, " %*[0-9]: %*[0-9A-F]:%4s %*s %2s %*s %*s %*s %15s", local_port, state,
		            user) != 3)
			continue;
		if (strtoul(state, NULL, 16) != TCP_LISTEN)
			break; /* listeners come first, and a busy server has thousands of other sockets */
		if (strtoul(local_port, NULL, 16) != port)
			continue;
		listeners->all++;
		listeners->of_root += strcmp(user, "0") == 0;
	}
	fclose(file);
}

/* Any local user can listen at a high port. We would put that user's key into our card, and get no mail. */
static bool is_owned_by_root(uint16_t port)
{
	struct listeners listeners = {.all = 0};

	count_listeners("/proc/self/net/tcp", port, &listeners);
	count_listeners("/proc/self/net/tcp6", port, &listeners);
	return listeners.all > 0 && listeners.of_root == listeners.all;
}

/* Adds the pin of the TLS key at this port of our VPN address, if new. Returns false if no MTA greets there.
 */
static bool add_pin(const struct settings *settings, uint16_t port, struct mta_probe_result *found)
{
	const struct address *vpn = &settings->vpn.address;
	struct smtp_session session;
	enum smtp_status greeting =
	        smtp_open(&session, vpn, &(struct endpoint){*vpn, port}, LOCAL_PIN_TIMEOUT_MS);
	bool has_pin = greeting == SMTP_OK && smtp_hello(&session, smtp_own_name(settings).text) == SMTP_OK &&
	               session.offers_starttls && smtp_starttls(&session) == SMTP_OK;
	bool is_known = found->pin_count > 0 && memcmp(found->pins[0], session.pin, PIN_SIZE) == 0;

	if (has_pin && !is_known && found->pin_count < sizeof found->pins / sizeof *found->pins)
		memcpy(found->pins[found->pin_count++], session.pin, PIN_SIZE);
	smtp_close(&session);
	return greeting != SMTP_FAILED;
}

static void find_port_and_pins(const struct config *config, struct mta_probe_result *found)
{
	const struct settings *settings = &config->settings;

	found->port = config->ingress_port;
	if (found->port == 0 || !is_owned_by_root(found->port) || !add_pin(settings, found->port, found)) {
		found->port = SMTP_PORT;
		add_pin(settings, found->port, found);
	}
	if (settings->outbound_limit > 0 && is_owned_by_root(OUTBOUND_PORT))
		add_pin(settings, OUTBOUND_PORT, found);
}

static void find_local_domains(
        const struct worker *worker, const struct job_request *request, struct mta_probe_result *found)
{
	char *input = codec_encode_request(request);
	struct process_result driver;

	if (!mta_driver_run(
	            worker, codec_local_domains_verb, text_bytes(input), LOCAL_DRIVER_TIMEOUT_MS, &driver)) {
		found->driver_failed = true;
		sanitize_text(text_bytes(driver.message), found->driver_reason);
	} else if (!codec_decode_local_domains(
	                   bytes_of(driver.output, driver.output_length), &found->local)) {
		found->driver_failed = true;
		snprintf(
		        found->driver_reason, REASON_SIZE, "the driver's list of local domains is malformed");
	}
	free(driver.output);
	free(input);
}

void job_mta_probe(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	const struct address *vpn = &worker->config->settings.vpn.address;
	struct mta_probe_result *found = &result->mta_probe;
	struct smtp_session session;

	found->is_up = smtp_open(&session, vpn, &(struct endpoint){*vpn, SMTP_PORT},
	                       LOCAL_GREETING_TIMEOUT_MS) != SMTP_FAILED;
	smtp_close(&session);
	if (!found->is_up)
		snprintf(found->reason, sizeof found->reason, "%s: %.120s",
		        endpoint_text(vpn, SMTP_PORT).text, session.reply.text);
	find_local_domains(worker, request, found);
	if (!found->is_up || found->driver_failed)
		return;
	if (domain_check(session.banner, strlen(session.banner)) == RESULT_OK)
		memcpy(found->banner, session.banner, sizeof found->banner);
	find_port_and_pins(worker->config, found);
}
