/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/ingress/nat_check.h"
#include "agent/ingress/stream.h"
#include "agent/ingress/transparent.h"
#include "agent/net/sockaddr.h"
#include "agent/net/tls.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/reason.h"
#include "store/local_addresses.h"

enum {
	CANDIDATES_MAX = 8,
	CONNECT_TIMEOUT_MS = 10000,
	/* For a whole exchange. proto/milter/session.h adds them up; some servers delay a refusal by 25 s. */
	RECIPIENT_TIMEOUT_MS = 50000,
	MESSAGE_TIMEOUT_MS = 300000,
	HOLD_TIMEOUT_MS =
	        90000, /* between exchanges; a server would log a longer silence against the client */
	/* Time for the server to close first; otherwise TIME_WAIT would tie up our few source ports. */
	QUIT_TIMEOUT_MS = 2000,
	PIECE_SIZE = 4096,         /* message bytes read at a time; encoding may double them */
	STEPS_PER_TURN = 64,       /* before other connections get their turn */
	PROXY_SOURCE_PORT = 25025, /* the original port isn't known */
};

enum phase {
	PHASE_CONNECTING, /* also while there is no connection */
	PHASE_DIALOGUE,
	PHASE_HANDSHAKE,
	PHASE_MESSAGE,
	PHASE_DOT,
	PHASE_HELD, /* the connection waits for the next exchange */
	PHASE_QUITTING,
};

/* What the caller must do after a step. */
enum progress { PROGRESS_MADE, PROGRESS_BLOCKED, PROGRESS_ENDED };

struct upstream {
	struct ingress *ingress;
	upstream_done_fn *done; /* NULL once it was called */
	void *context;
	bool is_closed; /* by its owner: it is freed when the connection has ended */
	struct upstream_request request;
	struct home_server server; /* a copy: the settings may be reloaded */
	bool is_local;
	struct address client, fallback; /* those of `request`, until the fallback is taken */

	uv_timer_t start_timer;
	uv_getaddrinfo_t lookup;
	struct address candidates[CANDIDATES_MAX];
	unsigned candidate_count, tried;

	struct stream *stream;
	int fd; /* of `stream` */
	enum phase phase;
	struct exchange exchange;
	off_t message_offset;
	bool is_line_start;
	struct bytes pending; /* to be written before anything else happens */
	uint8_t buffer[2 * PIECE_SIZE];
};

static const struct address loopback6 = {ADDRESS_V6_BYTES, {[15] = 1}};

bool upstream_is_local(const struct settings *settings)
{
	const struct home_server *server = &settings->home_server;
	struct address address;

	if (settings_home_is_local(settings) || server->is_container)
		return true;
	return address_parse(server->host, strlen(server->host), &address) == RESULT_OK &&
	       sockaddr_is_local(&address);
}

uint16_t upstream_port(const struct settings *settings)
{
	return settings->home_server.port != 0 ? settings->home_server.port : SMTP_PORT;
}

struct upstream_request upstream_probe_of(const char *domain)
{
	struct upstream_request request = {.plan.wants_tls = false};
	struct exchange_plan *plan = &request.plan;

	snprintf(plan->envelope.recipient, sizeof plan->envelope.recipient, "postmaster@%s", domain);
	snprintf(plan->helo, sizeof plan->helo, "ingress.%.240s", domain);
	return request;
}

/* --- Finishing --- */

static void on_timer_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void report(struct upstream *upstream)
{
	upstream_done_fn *done = upstream->done;

	upstream->done = NULL;
	if (done != NULL)
		done(upstream->context, &upstream->exchange.result);
}

static void disconnect(struct upstream *upstream)
{
	stream_close(upstream->stream);
	upstream->stream = NULL;
	upstream->phase = PHASE_CONNECTING;
	upstream->pending.length = 0;
}

/*
 * Ends the connection, and frees `upstream` if its owner has closed it. If no result was reported yet,
 * reports one with `reason`.
 */
static enum progress end(struct upstream *upstream, struct reason reason)
{
	struct exchange_result *result = &upstream->exchange.result;

	result->failure = reason.failure;
	memcpy(result->text, reason.text, sizeof reason.text);
	disconnect(upstream);
	report(upstream);
	if (upstream->is_closed)
		uv_close((uv_handle_t *)&upstream->start_timer, on_timer_closed);
	return PROGRESS_ENDED;
}

static void quit(struct upstream *upstream)
{
	upstream->phase = PHASE_QUITTING;
	upstream->pending = text_bytes("QUIT\r\n");
	stream_set_timeout(upstream->stream, QUIT_TIMEOUT_MS);
	stream_wait_writable(upstream->stream);
}

static void start_exchange_timeout(struct upstream *upstream)
{
	stream_set_timeout(upstream->stream,
	        upstream->request.plan.has_message ? MESSAGE_TIMEOUT_MS : RECIPIENT_TIMEOUT_MS);
}

/* --- The dialogue --- */

static void connect_anew(struct upstream *upstream);

static void start_tls(struct upstream *upstream)
{
	SSL *tls = SSL_new(upstream->ingress->server_tls);
	char *host = upstream->server.host;

	MEMORY(tls != NULL);
	SSL_set_connect_state(tls);
	if (domain_check(host, strlen(host)) == RESULT_OK)
		SSL_set_tlsext_host_name(tls, host);
	if (upstream->request.plan.needs_tls)
		MEMORY(SSL_set1_host(tls, host) == 1);
	stream_start_tls(upstream->stream, tls);
	upstream->phase = PHASE_HANDSHAKE;
}

/* Returns true if the server's key matches a configured pin or, without pins, its certificate is valid. */
static bool is_verified(const struct upstream *upstream)
{
	SSL *tls = stream_tls(upstream->stream);
	uint8_t pin[PIN_SIZE];

	if (!tls_pin_of(SSL_get0_peer_certificate(tls), pin))
		return false;
	for (unsigned i = 0; i < upstream->server.pin_count; i++) {
		if (memcmp(upstream->server.pins[i], pin, PIN_SIZE) == 0)
			return true;
	}
	return upstream->server.pin_count == 0 && SSL_get_verify_result(tls) == X509_V_OK;
}

static enum progress act(struct upstream *upstream, enum exchange_action action)
{
	switch (action) {
	case ACTION_READ:
		break;
	case ACTION_SEND_COMMAND:
		upstream->pending = text_bytes(upstream->exchange.line);
		break;
	case ACTION_START_TLS:
		start_tls(upstream);
		break;
	case ACTION_SEND_MESSAGE:
		upstream->phase = PHASE_MESSAGE;
		stream_set_cork(upstream->stream, true); /* full segments wake the server less often */
		break;
	case ACTION_DONE:
		if (upstream->is_closed || !exchange_can_continue(&upstream->exchange)) {
			quit(upstream);
		} else {
			upstream->phase = PHASE_HELD;
			stream_set_timeout(upstream->stream, HOLD_TIMEOUT_MS);
		}
		report(upstream);
		return PROGRESS_BLOCKED;
	}
	return PROGRESS_MADE;
}

static enum progress step_handshake(struct upstream *upstream)
{
	int result = stream_handshake(upstream->stream);

	if (result == STREAM_AGAIN)
		return PROGRESS_BLOCKED;
	if (result == STREAM_FAILED && !upstream->request.plan.needs_tls) {
		upstream->request.plan.wants_tls = false; /* as a sender would */
		connect_anew(upstream);
		return PROGRESS_ENDED;
	}
	if (result == STREAM_FAILED)
		return end(upstream, failure_reason(FAILURE_TLS_FAILED));
	if (upstream->request.plan.needs_tls && !is_verified(upstream))
		return end(upstream, upstream->server.pin_count > 0
		                             ? failure_reason(FAILURE_WRONG_TLS_KEY)
		                             : failure_reason(FAILURE_BAD_CERTIFICATE));
	upstream->phase = PHASE_DIALOGUE;
	return act(upstream, exchange_tls_ready(&upstream->exchange));
}

static enum progress step_message(struct upstream *upstream)
{
	uint8_t piece[PIECE_SIZE];
	ssize_t length = pread(upstream->request.message_fd, piece, sizeof piece, upstream->message_offset);

	if (length < 0)
		return end(upstream, text_reason(strerror(errno)));
	upstream->message_offset += length;
	if (length > 0) {
		size_t encoded = data_encode(
		        &upstream->is_line_start, bytes_of(piece, (size_t)length), upstream->buffer);

		upstream->pending = bytes_of(upstream->buffer, encoded);
	} else {
		upstream->pending = text_bytes(upstream->is_line_start ? ".\r\n" : "\r\n.\r\n");
		upstream->phase = PHASE_DOT;
	}
	return PROGRESS_MADE;
}

static enum progress step_read(struct upstream *upstream)
{
	int length = stream_read(upstream->stream, upstream->buffer, sizeof upstream->buffer);

	if (length == STREAM_AGAIN)
		return PROGRESS_BLOCKED;
	if (length == STREAM_FAILED)
		return end(upstream, failure_reason(FAILURE_CLOSED));
	if (upstream->phase == PHASE_QUITTING)
		return PROGRESS_MADE;
	return act(upstream, exchange_feed(&upstream->exchange, bytes_of(upstream->buffer, (size_t)length)));
}

static enum progress step(struct upstream *upstream)
{
	int result = stream_write(upstream->stream, &upstream->pending);

	if (result == STREAM_AGAIN)
		return PROGRESS_BLOCKED;
	if (result == STREAM_FAILED) {
		/* A server that refuses in the middle of the message may have said why before it closed. */
		upstream->pending.length = 0;
		upstream->phase = upstream->phase == PHASE_QUITTING ? PHASE_QUITTING : PHASE_DIALOGUE;
	}
	if (upstream->phase == PHASE_DOT) {
		stream_set_cork(upstream->stream, false);
		upstream->phase = PHASE_DIALOGUE;
	}
	if (upstream->phase == PHASE_HANDSHAKE)
		return step_handshake(upstream);
	return upstream->phase == PHASE_MESSAGE ? step_message(upstream) : step_read(upstream);
}

/* --- Connecting --- */

/* Writes the header of the PROXY protocol, version 1. Both addresses must be of one family. */
static struct bytes proxy_header(struct upstream *upstream)
{
	const struct address *client = &upstream->client,
	                     *server = &upstream->candidates[upstream->tried - 1];
	bool is_ipv4 = client->length == ADDRESS_V4_BYTES;
	struct address source = client->length > 0 ? *client : local_source_address(server);
	char *header = (char *)upstream->buffer;

	if (source.length != server->length)
		server = is_ipv4 ? &transparent_target4 : &transparent_target6;
	if (source.length == 0)
		return text_bytes("PROXY UNKNOWN\r\n");
	snprintf(header, sizeof upstream->buffer, "PROXY TCP%d %s %s %d %u\r\n",
	        source.length == ADDRESS_V4_BYTES ? 4 : 6, address_text(&source).text,
	        address_text(server).text, PROXY_SOURCE_PORT, upstream->server.port);
	return text_bytes(header);
}

static void on_stream(void *owner, bool has_timed_out);

/* Returns the next address of the server, or NULL. After the last one, starts again with the fallback client.
 */
static const struct address *next_candidate(struct upstream *upstream)
{
	if (upstream->tried == upstream->candidate_count && upstream->fallback.length > 0) {
		upstream->client = upstream->fallback;
		upstream->exchange.result.saw_fallback = true;
		upstream->fallback = (struct address){.length = 0};
		upstream->tried = 0;
	}
	return upstream->tried < upstream->candidate_count ? &upstream->candidates[upstream->tried++] : NULL;
}

/*
 * The configuration cannot tell where a host name leads. The relay would pass each recipient back to us, even
 * a probe's, until all its processes are taken.
 */
static bool is_own_relay(const struct upstream *upstream, const struct address *server)
{
	const struct settings *settings = upstream->ingress->settings;

	return settings->relay && settings_is_relay_port(upstream->server.port) &&
	       (sockaddr_is_local(server) || address_compare(server, &settings->public4) == 0);
}

static bool connects_transparently(const struct upstream *upstream)
{
	return upstream->is_local && !upstream->server.uses_proxy && upstream->client.length > 0;
}

/* Tries the next address. `error` is the errno of the last attempt. */
static void connect_next(struct upstream *upstream, int error)
{
	bool is_transparent = connects_transparently(upstream);
	const struct address *server;

	disconnect(upstream);
	if (is_transparent && !transparent_is_ready(&upstream->client, upstream->server.port)) {
		end(upstream, failure_reason(FAILURE_NO_ROUTING_RULE));
		return;
	}
	while ((server = next_candidate(upstream)) != NULL) {
		int fd;

		if (is_own_relay(upstream, server)) {
			end(upstream, failure_reason(FAILURE_OWN_RELAY));
			return;
		}
		if (is_transparent && server->length != upstream->client.length)
			continue;
		/* A client must not get to loopback, where a proxy may hide it, by using up its ports. */
		if (error == EADDRINUSE && address_is_loopback(server))
			continue;
		fd = transparent_connect(
		        is_transparent ? &upstream->client : NULL, server, upstream->server.port);
		if (fd >= 0) {
			upstream->fd = fd;
			upstream->stream = stream_open(&upstream->ingress->loop, fd, on_stream, upstream);
			stream_set_timeout(upstream->stream, CONNECT_TIMEOUT_MS);
			stream_wait_writable(upstream->stream);
			return;
		}
		error = errno;
	}
	end(upstream, sockaddr_error(error));
}

/*
 * Gives up a connection whose source the firewall has rewritten, before anything is sent: the server may
 * trust the new address. A rule for one network, such as a LAN, leaves the fallback client usable.
 */
static void abandon_rewritten(struct upstream *upstream)
{
	if (upstream->fallback.length > 0) {
		upstream->tried = upstream->candidate_count;
		connect_next(upstream, ENETUNREACH);
		return;
	}
	upstream->ingress->is_rewritten = true;
	end(upstream, failure_reason(FAILURE_SOURCE_REWRITTEN));
}

/* Returns false if the connection is of no use; then the next address is being tried, if there is one. */
static bool finish_connect(struct upstream *upstream, bool has_timed_out)
{
	int error = has_timed_out ? ETIMEDOUT : stream_connect_error(upstream->stream);

	if (error != 0) {
		connect_next(upstream, error);
		return false;
	}
	if (connects_transparently(upstream)) {
		if (nat_check_rewrites_connection(upstream->fd)) {
			abandon_rewritten(upstream);
			return false;
		}
		upstream->ingress->is_rewritten = false;
	}
	upstream->phase = PHASE_DIALOGUE;
	if (upstream->server.uses_proxy)
		upstream->pending = proxy_header(upstream);
	start_exchange_timeout(upstream);
	return true;
}

static void on_stream(void *owner, bool has_timed_out)
{
	struct upstream *upstream = owner;

	if (upstream->phase == PHASE_HELD) {
		if (has_timed_out)
			quit(upstream);
		return;
	}
	if (upstream->phase == PHASE_CONNECTING && !finish_connect(upstream, has_timed_out))
		return;
	if (has_timed_out) {
		upstream->exchange.result.is_silent = true;
		end(upstream, failure_reason(FAILURE_SILENT));
		return;
	}
	for (unsigned i = 0; i < STEPS_PER_TURN; i++) {
		if (step(upstream) != PROGRESS_MADE)
			return;
	}
	stream_wait_writable(upstream->stream);
}

/* --- Finding the server --- */

static void add_candidate(struct upstream *upstream, const struct address *address)
{
	if (upstream->candidate_count < CANDIDATES_MAX &&
	        (!upstream->request.is_ipv6_only || address->length == ADDRESS_V6_BYTES))
		upstream->candidates[upstream->candidate_count++] = *address;
}

/*
 * Lists the addresses of this machine at which to try the server. Probes try loopback first, because servers
 * trust it and do not greylist it. Messages try it last, because Docker passes loopback connections through a
 * proxy that hides the client's address.
 */
static void add_local_candidates(struct upstream *upstream)
{
	const struct settings *settings = upstream->ingress->settings;
	const struct address *const for_probes[] = {&loopback_address, &loopback6, &transparent_target4,
	        &transparent_target6, &settings->public4, &settings->public6};
	const struct address *const for_messages[] = {&transparent_target4, &transparent_target6,
	        &settings->public4, &settings->public6, &loopback_address, &loopback6};

	for (size_t i = 0; i < ARRAY_COUNT(for_probes); i++) {
		const struct address *address = upstream->client.length > 0 ? for_messages[i] : for_probes[i];

		if (address->length > 0 && sockaddr_is_local(address))
			add_candidate(upstream, address);
	}
}

static void on_resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *results)
{
	struct upstream *upstream = lookup->data;

	for (const struct addrinfo *result = results; result != NULL; result = result->ai_next) {
		struct address address = local_address_of(result->ai_addr);

		if (address.length > 0)
			add_candidate(upstream, &address);
	}
	uv_freeaddrinfo(results);
	if (status != 0)
		end(upstream, text_reason(uv_strerror(status)));
	else
		connect_next(upstream, ENETUNREACH);
}

static void connect_anew(struct upstream *upstream)
{
	static const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	uv_loop_t *loop = &upstream->ingress->loop;
	const char *host = upstream->server.host;
	struct address address;

	disconnect(upstream);
	exchange_init(&upstream->exchange, &upstream->request.plan);
	upstream->client = upstream->request.client;
	upstream->fallback = upstream->request.fallback;
	upstream->candidate_count = upstream->tried = 0;
	if (host[0] == '\0') {
		add_local_candidates(upstream);
	} else if (address_parse(host, strlen(host), &address) == RESULT_OK) {
		add_candidate(upstream, &address);
	} else {
		upstream->lookup.data = upstream;
		if (uv_getaddrinfo(loop, &upstream->lookup, on_resolved, host, NULL, &hints) != 0)
			end(upstream, failure_reason(FAILURE_NO_ADDRESS));
		return;
	}
	connect_next(upstream, ENETUNREACH);
}

/* --- Exchanges --- */

/* Returns true if there is a held connection, and the server has neither closed it nor spoken out of turn. */
static bool can_reuse_connection(struct upstream *upstream)
{
	return upstream->phase == PHASE_HELD &&
	       stream_read(upstream->stream, upstream->buffer, sizeof upstream->buffer) == STREAM_AGAIN;
}

/* Does what the owner has asked for last. It runs from the loop, so that `done` may ask for anything. */
static void on_start(uv_timer_t *timer)
{
	struct upstream *upstream = timer->data;

	if (upstream->done == NULL) {
		if (upstream->phase == PHASE_HELD)
			quit(upstream);
		else if (upstream->stream == NULL)
			end(upstream, NO_REASON);
	} else if (can_reuse_connection(upstream)) {
		upstream->phase = PHASE_DIALOGUE;
		start_exchange_timeout(upstream);
		stream_wait_writable(upstream->stream);
		act(upstream, exchange_continue(&upstream->exchange, &upstream->request.plan));
	} else {
		connect_anew(upstream);
	}
}

struct upstream *upstream_open(struct ingress *ingress)
{
	struct upstream *upstream = allocate(1, sizeof *upstream);

	upstream->ingress = ingress;
	upstream->server = ingress->settings->home_server;
	upstream->server.port = upstream_port(ingress->settings);
	upstream->is_local = upstream_is_local(ingress->settings);
	uv_timer_init(&ingress->loop, &upstream->start_timer);
	upstream->start_timer.data = upstream;
	return upstream;
}

void upstream_ask(struct upstream *upstream, const struct upstream_request *request, upstream_done_fn *done,
        void *context)
{
	INVARIANT(upstream->done == NULL && !upstream->is_closed);
	if (upstream->phase != PHASE_HELD)
		disconnect(upstream); /* the end of a QUIT must not pass for the result */
	upstream->done = done;
	upstream->context = context;
	upstream->request = *request;
	upstream->request.plan.needs_tls = !upstream->is_local;
	upstream->is_line_start = true;
	if (upstream->stream != NULL)
		stream_set_timeout(upstream->stream, 0);
	uv_timer_start(&upstream->start_timer, on_start, 0, 0);
}

bool upstream_is_busy(const struct upstream *upstream)
{
	return upstream->done != NULL;
}

void upstream_close(struct upstream *upstream)
{
	if (upstream == NULL)
		return;
	upstream->is_closed = true;
	uv_timer_start(&upstream->start_timer, on_start, 0, 0);
}

void upstream_start(struct ingress *ingress, const struct upstream_request *request, upstream_done_fn *done,
        void *context)
{
	struct upstream *upstream = upstream_open(ingress);

	upstream_ask(upstream, request, done, context);
	upstream_close(upstream);
}
