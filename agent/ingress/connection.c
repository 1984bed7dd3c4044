/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/connection.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "agent/ingress/recipient_probe.h"
#include "agent/ingress/records.h"
#include "agent/ingress/server_monitor.h"
#include "agent/ingress/stream.h"
#include "agent/ingress/transparent.h"
#include "agent/ingress/upstream.h"
#include "agent/net/tls.h"
#include "proto/ingress/streaks.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

enum {
	CONNECTIONS_PER_RELAY_MAX = 32, /* a relay opens 20 for mail at most, and some for probes */
	HANDSHAKES_MAX = 64,            /* beyond that the oldest one is dropped */
	HANDSHAKES_PER_SOURCE_MAX = 24,
	HANDSHAKE_TIMEOUT_MS = 20000,
	COMMAND_TIMEOUT_MS = 120000,             /* for a whole command */
	MESSAGE_TIMEOUT_MS = 1800000,            /* for a whole message: 50 MB at 30 kB/s */
	SPOOL_PER_RELAY_MAX = 256 * 1024 * 1024, /* bytes on disk at once; further messages are deferred */
	INPUT_SIZE = 4096,
	REPLY_MAX = 256,     /* bytes; our longest reply is the one to EHLO */
	STEPS_PER_TURN = 64, /* before other connections get their turn */
};

/* The message being received or decided about. */
struct spool {
	int fd; /* -1: there is none */
	bool has_failed;
	uint64_t written; /* bytes */
	struct message_record record;
	struct header_counter passes;
	crypto_generichash_state *hash; /* of relay, recipient and message; identifies a retry */
};

struct connection {
	struct connection *next;
	struct ingress *ingress;
	struct stream *stream;
	struct address source;
	bool is_admitted;
	uint8_t pin[PIN_SIZE];       /* of its certificate */
	struct admitted_relay relay; /* if it is admitted */

	struct relay_session session;
	struct spool spool;
	struct exchange_result result; /* the server's reply, while postmaster is being probed */
	struct bytes input, output;    /* input not yet consumed; output not yet sent */
	uint8_t buffer[INPUT_SIZE];
	uint8_t replies[2 * REPLY_MAX]; /* collected, and then sent as `output` */
	size_t replies_length;
};

static void on_stream(void *owner, bool has_timed_out);

/* --- The spool file --- */

static void spool_close(struct connection *connection)
{
	struct spool *spool = &connection->spool;

	if (spool->fd < 0)
		return;
	close(spool->fd);
	quarantine_discard_spool(&connection->ingress->paths, spool->record.id);
	free(spool->hash);
	spool->fd = -1;
}

static uint64_t spooled_bytes_of(const struct ingress *ingress, const uint8_t relay[KEY_SIZE])
{
	uint64_t bytes = 0;

	for (const struct connection *other = ingress->connections; other != NULL; other = other->next) {
		if (other->spool.fd >= 0 && memcmp(other->relay.key, relay, KEY_SIZE) == 0)
			bytes += other->spool.written;
	}
	return bytes;
}

/* Appends `data` to the spool file. Of an oversized message only the start is kept, for the quarantine. */
static void spool_write(struct connection *connection, struct bytes data)
{
	struct spool *spool = &connection->spool;

	spool->record.size += data.length;
	spool->has_failed |=
	        spooled_bytes_of(connection->ingress, connection->relay.key) > SPOOL_PER_RELAY_MAX;
	if (spool->has_failed || spool->record.size > INGRESS_MESSAGE_MAX)
		return;
	spool->written += data.length;
	crypto_generichash_update(spool->hash, data.data, data.length);
	errno = ENOSPC; /* a short write sets no errno */
	if (write(spool->fd, data.data, data.length) != (ssize_t)data.length) {
		spool->has_failed = true;
		ingress_log(connection->ingress,
		        &(struct event){.code = EVENT_SPOOL_FAILED, .reason = strerror(errno)});
	}
}

/* Writes an admitted relay into `record`. The own relay has the member's name, and no key. */
static void name_relay(
        struct message_record *record, const struct settings *settings, const uint8_t key[KEY_SIZE])
{
	const struct friend *friend = settings_friend(settings, key);

	memcpy(record->relay, friend != NULL ? friend->name : settings->name, sizeof record->relay);
	if (friend != NULL)
		memcpy(record->relay_key, key_text(key).text, sizeof record->relay_key);
}

static bool spool_open(struct connection *connection)
{
	struct ingress *ingress = connection->ingress;
	const struct envelope *envelope = &connection->session.envelope;
	struct spool *spool = &connection->spool;
	struct message_record *record = &spool->record;

	*spool = (struct spool){.passes.line = ingress->loop_header, .record.time_s = time(NULL)};
	quarantine_new_id(record->time_s, record->id);
	spool->fd = quarantine_open_spool(&ingress->paths, record->id);
	if (spool->fd < 0) {
		ingress_log(ingress, &(struct event){.code = EVENT_SPOOL_FAILED, .reason = strerror(errno)});
		return false;
	}
	name_relay(record, ingress->settings, connection->relay.key);
	memcpy(record->sender, envelope->sender, sizeof record->sender);
	memcpy(record->recipient, envelope->recipient, sizeof record->recipient);
	spool->hash = aligned_alloc(_Alignof(crypto_generichash_state), sizeof *spool->hash);
	MEMORY(spool->hash != NULL);
	crypto_generichash_init(spool->hash, connection->relay.key, KEY_SIZE, MESSAGE_ID_SIZE);
	crypto_generichash_update(
	        spool->hash, (const uint8_t *)record->recipient, strlen(record->recipient) + 1);
	spool_write(connection, text_bytes(ingress->loop_header));
	return true;
}

/* --- Requests of the session --- */

/* Answers the pending request, restarts the timeout, and has the event loop resume the session. */
static void answer(struct connection *connection, enum answer answer)
{
	relay_session_answer(&connection->session, answer);
	stream_set_timeout(connection->stream,
	        connection->session.state == RELAY_IN_DATA ? MESSAGE_TIMEOUT_MS : COMMAND_TIMEOUT_MS);
	stream_wait_writable(connection->stream);
}

static void on_greeting_probe(void *context, const struct exchange_result *result)
{
	struct connection *connection = context;

	server_monitor_record(connection->ingress, result);
	answer(connection,
	        connection->ingress->status.server == SERVER_STATE_DOWN ? ANSWER_SERVER_DOWN : ANSWER_OK);
}

/*
 * Chooses the greeting, 220 or 421. If the home's server was last seen down, probes it first, so that a
 * relay's first attempt after the server's return succeeds.
 */
static void greet(struct connection *connection)
{
	struct ingress *ingress = connection->ingress;
	enum server_state state = ingress->status.server;

	if (ingress->settings->domain_count == 0 || !server_monitor_check_rule(ingress))
		answer(connection, ANSWER_SERVER_DOWN);
	else if (state == SERVER_STATE_DOWN || state == SERVER_STATE_UNKNOWN)
		recipient_probe_postmaster(
		        ingress, ingress->settings->domains[0].text, on_greeting_probe, connection);
	else
		answer(connection, ANSWER_OK);
}

/* Carries out the verdict: quarantines the message if need be, logs it, and answers the relay. */
static void conclude_message(struct connection *connection, struct verdict verdict)
{
	struct ingress *ingress = connection->ingress;
	struct message_record *record = &connection->spool.record;
	enum answer reply = verdict_answer(verdict);

	snprintf(record->cause, sizeof record->cause, "%s", refusal_cause_name(verdict.cause));
	snprintf(record->outcome, sizeof record->outcome, "%s", outcome_name(verdict.outcome));
	if (verdict.outcome == OUTCOME_QUARANTINED &&
	        !records_quarantine(ingress, connection->spool.fd, record)) {
		verdict.outcome = OUTCOME_DEFERRED;
		snprintf(record->outcome, sizeof record->outcome, "%s", outcome_name(verdict.outcome));
		reply = ANSWER_NO_SPACE;
	}
	records_log(ingress, record, connection->relay.key, verdict.outcome);
	spool_close(connection);
	if (reply == ANSWER_DEFERRED && ingress->status.server == SERVER_STATE_DOWN)
		reply = ANSWER_SERVER_DOWN;
	answer(connection, reply);
}

/* Decides about the probe or the message whose reply is in `connection->result`. */
static void decide(struct connection *connection, bool accepts_postmaster)
{
	struct ingress *ingress = connection->ingress;
	const struct exchange_result *result = &connection->result;
	uint8_t id[MESSAGE_ID_SIZE];

	if (connection->session.request == REQUEST_PROBE) {
		bool is_down = result->code == 0 && ingress->status.server == SERVER_STATE_DOWN;

		answer(connection,
		        is_down ? ANSWER_SERVER_DOWN : verdict_of_probe(result, accepts_postmaster));
		return;
	}
	/*
	 * Don't count a failure to reach the server in the streaks of failed deliveries (streaks.h):
	 * server_monitor.c reports that outage, and notices its end.
	 */
	if (result->code != 0 || accepts_postmaster)
		streaks_record(&ingress->status.streaks, result, accepts_postmaster, time(NULL));
	ingress->is_status_dirty = true;
	crypto_generichash_final(connection->spool.hash, id, sizeof id);
	sanitize_text(text_bytes(result->text), connection->spool.record.reply);
	conclude_message(connection, verdict_after_delivery(&ingress->deferrals, ingress_now_ms(ingress), id,
	                                     result, accepts_postmaster));
}

static void on_postmaster_result(void *context, const struct exchange_result *result)
{
	struct connection *connection = context;

	server_monitor_record(connection->ingress, result);
	decide(connection, result->code / 100 == 2);
}

static void on_result(void *context, const struct exchange_result *result)
{
	struct connection *connection = context;

	connection->result = *result;
	if (verdict_needs_postmaster(result))
		recipient_probe_postmaster(connection->ingress, connection->session.envelope.domain,
		        on_postmaster_result, connection);
	else
		decide(connection, false);
}

static void probe_recipient(struct connection *connection)
{
	const struct envelope *envelope = &connection->session.envelope;

	if (recipient_is_safe(envelope))
		recipient_probe_start(connection->ingress, envelope, on_result, connection);
	else
		answer(connection, ANSWER_NO_RECIPIENT);
}

/* Passes the spooled message to the home's server, unless it must be refused or deferred without asking. */
static void deliver(struct connection *connection)
{
	struct ingress *ingress = connection->ingress;
	const struct envelope *envelope = &connection->session.envelope;
	struct spool *spool = &connection->spool;
	struct local_networks networks = local_networks_read();
	struct client client = admission_choose_client(
	        ingress->settings, networks, &connection->relay, envelope, ingress->status.accepts_ipv6);
	struct upstream_request request = {
	        .plan = {.envelope = *envelope, .size = spool->record.size},
	        .fallback = client.fallback,
	        .message_fd = spool->fd,
	};
	struct verdict verdict;

	free(unconst(networks.prefixes));
	memcpy(request.plan.helo, client.helo, sizeof client.helo);
	if (!address_is_loopback(
	            &client.address)) /* else we connect as this machine, by any of its addresses */
		request.client = client.address;
	spool->record.client = client.address;
	if (spool->has_failed) {
		spool_close(connection);
		answer(connection, ANSWER_NO_SPACE);
	} else if (verdict_before_delivery(envelope, spool->record.size, spool->passes.count, &verdict)) {
		conclude_message(connection, verdict);
	} else if (client.address.length == 0) {
		conclude_message(connection, (struct verdict){OUTCOME_DEFERRED, CAUSE_NONE});
	} else {
		upstream_start(ingress, &request, on_result, connection);
	}
}

/* Records and discards a canary. It was spooled like real mail, so that a full disk fails the test too. */
static void swallow_canary(struct connection *connection)
{
	struct spool *spool = &connection->spool;
	uint8_t start[CANARY_SCANNED_MAX], token[CANARY_TOKEN_SIZE];
	ssize_t length = spool->has_failed ? -1 : pread(spool->fd, start, sizeof start, 0);

	if (length > 0 && canary_find_token(bytes_of(start, (size_t)length), token)) {
		spool->record.client = connection->session.envelope.origin.address;
		records_canary(connection->ingress, &spool->record, connection->relay.key, token);
	}
	spool_close(connection);
	answer(connection, length > 0 ? ANSWER_OK : ANSWER_NO_SPACE);
}

/*
 * Returns true, and sets `connection->relay`, if the client's certificate is that of an admitted relay.
 * Called after the handshake and again for each request, because the relay may have been blocked meanwhile.
 */
static bool admit(struct connection *connection)
{
	struct ingress *ingress = connection->ingress;
	const struct admitted_relay *relay =
	        admission_find_own(ingress->own_pin, connection->pin, &connection->source);

	if (relay == NULL)
		relay = admission_find(ingress->relays, ingress->relay_count, ingress->settings,
		        connection->pin, &connection->source, time(NULL));
	if (relay != NULL)
		connection->relay = *relay;
	return relay != NULL;
}

/*
 * Starts work on the session's pending request. Until answer() no timeout runs and nothing is read, so the
 * connection cannot be freed while an exchange with the home's server still points to it.
 */
static void handle_request(struct connection *connection)
{
	stream_set_timeout(connection->stream, 0);
	if (!admit(connection)) {
		answer(connection, ANSWER_SERVER_DOWN);
		return;
	}
	switch (connection->session.request) {
	case REQUEST_GREETING:
		greet(connection);
		break;
	case REQUEST_PROBE:
		probe_recipient(connection);
		break;
	case REQUEST_SPOOL:
		answer(connection, spool_open(connection) ? ANSWER_OK : ANSWER_NO_SPACE);
		break;
	case REQUEST_DELIVERY:
		if (connection->session.is_canary)
			swallow_canary(connection);
		else
			deliver(connection);
		break;
	case REQUEST_NONE:
		break;
	}
}

/* --- The socket --- */

static void connection_close(struct connection *connection)
{
	struct connection **link = &connection->ingress->connections;

	while (*link != connection)
		link = &(*link)->next;
	*link = connection->next;
	spool_close(connection);
	stream_close(connection->stream);
	free(connection);
}

static void log_refusal(struct ingress *ingress, const struct address *source, const char *cause)
{
	ingress_log(ingress, &(struct event){.code = EVENT_RELAY_REFUSED, .address = source, .cause = cause});
}

static unsigned count_connections_of(const struct ingress *ingress, const uint8_t relay[KEY_SIZE])
{
	unsigned count = 0;

	for (const struct connection *other = ingress->connections; other != NULL; other = other->next)
		count += other->is_admitted && memcmp(other->relay.key, relay, KEY_SIZE) == 0;
	return count;
}

/*
 * Continues the TLS handshake, and then checks the relay's certificate. Like step() and step_input(), returns
 * 0 after progress, or STREAM_AGAIN or STREAM_FAILED.
 */
static int step_handshake(struct connection *connection)
{
	int result = stream_handshake(connection->stream);
	const char *cause = NULL;

	if (result == STREAM_AGAIN)
		return result;
	if (result == STREAM_FAILED)
		cause = "tls-handshake";
	else if (!tls_pin_of(SSL_get0_peer_certificate(stream_tls(connection->stream)), connection->pin) ||
	         !admit(connection))
		cause = "not-our-relay";
	else if (count_connections_of(connection->ingress, connection->relay.key) >=
	         CONNECTIONS_PER_RELAY_MAX)
		cause = "too-many-connections";
	if (cause != NULL) {
		log_refusal(connection->ingress, &connection->source, cause);
		return STREAM_FAILED;
	}
	connection->is_admitted = true;
	return 0;
}

static int step_input(struct connection *connection)
{
	uint8_t data[INPUT_SIZE + 1];
	size_t length;

	if (connection->input.length == 0) {
		int count = stream_read(connection->stream, connection->buffer, sizeof connection->buffer);

		if (count < 0)
			return count;
		connection->input = bytes_of(connection->buffer, (size_t)count);
	}
	length = relay_session_feed(
	        &connection->session, connection->ingress->settings, &connection->input, data);
	if (length > 0) {
		header_counter_feed(&connection->spool.passes, bytes_of(data, length));
		spool_write(connection, bytes_of(data, length));
	}
	if (connection->session.output != NULL)
		stream_set_timeout(connection->stream, COMMAND_TIMEOUT_MS);
	return 0;
}

static void collect_reply(struct connection *connection)
{
	struct bytes reply = text_bytes(connection->session.output);

	INVARIANT(reply.length <= sizeof connection->replies - connection->replies_length);
	memcpy(connection->replies + connection->replies_length, reply.data, reply.length);
	connection->replies_length += reply.length;
	connection->session.output = NULL;
}

/*
 * Returns true if the next reply can be produced without waiting for the network. Replies to pipelined
 * commands are collected and sent in one packet (RFC 2920).
 */
static bool can_collect_more(const struct connection *connection)
{
	const struct relay_session *session = &connection->session;

	if (session->state == RELAY_CLOSED || connection->replies_length > REPLY_MAX)
		return false;
	return session->request == REQUEST_SPOOL ||
	       (session->request == REQUEST_NONE && connection->input.length > 0);
}

static int step(struct connection *connection)
{
	struct relay_session *session = &connection->session;

	if (!connection->is_admitted)
		return step_handshake(connection);
	if (session->output != NULL)
		collect_reply(connection);
	if (connection->replies_length > 0 && !can_collect_more(connection)) {
		connection->output = bytes_of(connection->replies, connection->replies_length);
		connection->replies_length = 0;
	}
	if (connection->output.length > 0)
		return stream_write(connection->stream, &connection->output);
	if (session->state == RELAY_CLOSED)
		return STREAM_FAILED;
	if (session->request == REQUEST_NONE)
		return step_input(connection);
	handle_request(connection);
	return STREAM_AGAIN;
}

static void on_stream(void *owner, bool has_timed_out)
{
	struct connection *connection = owner;
	int result = has_timed_out ? STREAM_FAILED : 0;

	for (unsigned i = 0; i < STEPS_PER_TURN && result == 0; i++)
		result = step(connection);
	if (result == STREAM_FAILED)
		connection_close(connection);
	else if (result == 0)
		stream_wait_writable(connection->stream);
}

/*
 * Limits the connections that are still in the TLS handshake: closes the oldest if there are too many in all.
 * Returns false if `source` has too many.
 */
static bool make_space_for_handshake(struct ingress *ingress, const struct address *source)
{
	struct connection *oldest = NULL;
	unsigned all = 0, of_source = 0;

	for (struct connection *other = ingress->connections; other != NULL; other = other->next) {
		if (other->is_admitted)
			continue;
		oldest = other; /* the newest is first in the list */
		all++;
		of_source += address_compare(&other->source, source) == 0;
	}
	if (of_source >= HANDSHAKES_PER_SOURCE_MAX)
		return false;
	if (all >= HANDSHAKES_MAX)
		connection_close(oldest);
	return true;
}

void connection_accept(struct ingress *ingress, int fd, const struct address *source)
{
	struct connection *connection;

	if (!make_space_for_handshake(ingress, source)) {
		log_refusal(ingress, source, "too-many-handshakes");
		close(fd);
		return;
	}
	connection = allocate(1, sizeof *connection);
	connection->next = ingress->connections;
	ingress->connections = connection;
	connection->ingress = ingress;
	connection->source = *source;
	connection->spool.fd = -1;
	relay_session_init(&connection->session);
	connection->stream = stream_open(&ingress->loop, fd, on_stream, connection);
	stream_start_tls(connection->stream, SSL_new(ingress->relay_tls));
	SSL_set_accept_state(stream_tls(connection->stream));
	stream_set_timeout(connection->stream, HANDSHAKE_TIMEOUT_MS);
	stream_wait_writable(connection->stream);
}
