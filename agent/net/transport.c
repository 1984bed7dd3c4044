/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/transport.h"

#include <stdlib.h>
#include <time.h>

#include "agent/net/accept_limit.h"
#include "agent/net/sockaddr.h"
#include "proto/util/alloc.h"
#include "proto/util/clock.h"

enum {
	LISTEN_BACKLOG = 64,
	LINGER_MS = 1000, /* time allowed to flush data when closing */
	READ_BUFFER_SIZE = 16 * 1024,

	ACCEPT_PAUSE_MS = ACCEPT_ANY_BURST * ACCEPT_ANY_INTERVAL_MS,

	/* Pause reading when a connection uses over 2% of a CPU core, allowing bursts of 20 ms. */
	CPU_TICKS_PER_MS = CLOCKS_PER_SEC / 1000 / 50,
	CPU_BURST_MS = 1000,
};

/* A connection, or the listener. */
struct connection {
	struct transport *transport;
	uint32_t id;
	uv_tcp_t tcp;
	uv_timer_t timer; /* one use at a time: dial timeout, pause, deferred error, linger */
	unsigned open_handles;
	uv_connect_t connect;
	uv_shutdown_t shutdown;
	bool is_established;
	bool is_lingering; /* after transport_close(): no more callbacks */
	enum disconnect deferred_cause;
	struct token_bucket cpu;
};

struct transport {
	uv_loop_t *loop;
	struct transport_callbacks callbacks;
	size_t send_queue_bytes, queued_bytes;
	struct connection *connections[TRANSPORT_CONNECTIONS_MAX]; /* NULL: a free slot */
	struct connection *listener;                               /* NULL while not listening */
	struct endpoint listen_endpoint;
	struct accept_limit accept_limit;
	uint32_t last_incoming_id;
	unsigned references; /* one for the owner, plus one per connection not yet freed */
	char read_buffer[READ_BUFFER_SIZE];
};

struct write_request {
	uv_write_t write; /* first member, so that libuv's pointer can be cast to this struct */
	uint8_t *data;
	size_t length;
};

/* --- Connections --- */

static void transport_release(struct transport *transport)
{
	if (--transport->references == 0)
		free(transport);
}

static struct connection *connection_allocate(struct transport *transport)
{
	struct connection *connection = allocate(1, sizeof *connection);

	connection->transport = transport;
	connection->open_handles = 2;
	uv_tcp_init(transport->loop, &connection->tcp);
	uv_timer_init(transport->loop, &connection->timer);
	connection->tcp.data = connection->timer.data = connection;
	transport->references++;
	return connection;
}

/* Returns a new connection in a free slot, or NULL if there is none. */
static struct connection *connection_create(struct transport *transport, uint32_t id)
{
	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		if (transport->connections[i] != NULL)
			continue;
		transport->connections[i] = connection_allocate(transport);
		transport->connections[i]->id = id;
		return transport->connections[i];
	}
	return NULL;
}

static struct connection *connection_find(const struct transport *transport, uint32_t id)
{
	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		struct connection *connection = transport->connections[i];

		if (connection != NULL && connection->id == id)
			return connection;
	}
	return NULL;
}

static bool is_destroyed(const struct connection *connection)
{
	return uv_is_closing((const uv_handle_t *)&connection->tcp);
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct connection *connection = handle->data;

	if (--connection->open_handles > 0)
		return;
	transport_release(connection->transport);
	free(connection);
}

/* Closes the socket without a callback. Releases the slot and ID now; the loop frees the memory later. */
static void connection_destroy(struct connection *connection)
{
	struct transport *transport = connection->transport;

	if (is_destroyed(connection))
		return;
	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		if (transport->connections[i] == connection)
			transport->connections[i] = NULL;
	}
	uv_close((uv_handle_t *)&connection->tcp, on_handle_closed);
	uv_close((uv_handle_t *)&connection->timer, on_handle_closed);
}

/*
 * Destroys the connection and calls on_closed, unless transport_close() was already called. Use only from a
 * libuv callback, never within a transport_*() call.
 */
static void connection_fail(struct connection *connection, enum disconnect cause)
{
	const struct transport_callbacks *callbacks = &connection->transport->callbacks;

	if (is_destroyed(connection))
		return;
	connection_destroy(connection);
	if (!connection->is_lingering)
		callbacks->on_closed(callbacks->context, connection->id, cause);
}

static void on_deferred_failure(uv_timer_t *timer)
{
	struct connection *connection = timer->data;

	connection_fail(connection, connection->deferred_cause);
}

/*
 * Fails the connection after `delay_ms`, from the loop, so that no callback runs inside a transport_*() call.
 */
static void connection_fail_later(struct connection *connection, enum disconnect cause, uint64_t delay_ms)
{
	connection->deferred_cause = cause;
	uv_timer_start(&connection->timer, on_deferred_failure, delay_ms, 0);
}

static enum disconnect cause_of(int uv_error)
{
	switch (uv_error) {
	case UV_EOF:
	case UV_ECONNRESET:
	case UV_EPIPE:
		return DISCONNECT_CLOSED;
	case UV_ECONNREFUSED:
		return DISCONNECT_NO_LISTENER;
	case UV_ETIMEDOUT:
		return DISCONNECT_TIMEOUT;
	case UV_EHOSTUNREACH:
	case UV_ENETUNREACH:
		return DISCONNECT_NO_ROUTE;
	case UV_EADDRNOTAVAIL:
		return DISCONNECT_NO_LOCAL_ADDRESS;
	default:
		return DISCONNECT_NETWORK_ERROR;
	}
}

/* --- Receiving --- */

static void provide_buffer(uv_handle_t *handle, size_t suggested_size, uv_buf_t *buffer)
{
	struct connection *connection = handle->data;

	(void)suggested_size;
	*buffer = uv_buf_init(connection->transport->read_buffer, READ_BUFFER_SIZE);
}

static void on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer);

static void on_read_pause_over(uv_timer_t *timer)
{
	struct connection *connection = timer->data;

	uv_read_start((uv_stream_t *)&connection->tcp, provide_buffer, on_read);
}

/* Charges CPU time to the connection and pauses reading if it is over budget. */
static void charge_cpu(struct connection *connection, clock_t ticks)
{
	int64_t now_ms = (int64_t)uv_now(connection->transport->loop);
	int64_t pause_ms;

	/* The cap keeps each pause short, so that one slow read cannot make the session time out. */
	token_bucket_charge(&connection->cpu, now_ms, min_ms(ticks / CPU_TICKS_PER_MS, CPU_BURST_MS));
	pause_ms = token_bucket_ready_ms(&connection->cpu, CPU_BURST_MS) - now_ms;
	if (pause_ms <= 0 || is_destroyed(connection))
		return;
	uv_read_stop((uv_stream_t *)&connection->tcp);
	/* If the timer is already running, it is about to close the connection. Don't override that. */
	if (!uv_is_active((uv_handle_t *)&connection->timer))
		uv_timer_start(&connection->timer, on_read_pause_over, (uint64_t)pause_ms, 0);
}

static void on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct connection *connection = stream->data;
	const struct transport_callbacks *callbacks = &connection->transport->callbacks;
	clock_t start = clock();

	if (length < 0) {
		connection_fail(connection, cause_of((int)length));
		return;
	}
	if (length > 0 && !connection->is_lingering)
		callbacks->on_received(
		        callbacks->context, connection->id, bytes_of(buffer->base, (size_t)length));
	charge_cpu(connection, clock() - start);
}

static bool get_remote(const struct connection *connection, struct endpoint *remote)
{
	int fd;

	return uv_fileno((const uv_handle_t *)&connection->tcp, &fd) == 0 &&
	       socket_remote_endpoint(fd, remote);
}

static void connection_establish(struct connection *connection, const struct endpoint *remote)
{
	const struct transport_callbacks *callbacks = &connection->transport->callbacks;

	connection->is_established = true;
	uv_tcp_nodelay(&connection->tcp, 1);
	uv_read_start((uv_stream_t *)&connection->tcp, provide_buffer, on_read);
	callbacks->on_opened(callbacks->context, connection->id, remote);
}

/* --- Sending and closing --- */

/* Returns true if the connection's unsent data exceeds both its fair share and the remaining budget. */
static bool is_stalled(const struct connection *connection)
{
	const struct transport *transport = connection->transport;
	size_t unsent = uv_stream_get_write_queue_size((const uv_stream_t *)&connection->tcp);

	return unsent > transport->send_queue_bytes / TRANSPORT_CONNECTIONS_MAX &&
	       unsent + transport->queued_bytes > transport->send_queue_bytes;
}

static void on_written(uv_write_t *write, int status)
{
	struct write_request *request = (struct write_request *)write;
	struct connection *connection = write->handle->data;

	connection->transport->queued_bytes -= request->length;
	free(request->data);
	free(request);
	if (status < 0)
		connection_fail(connection, cause_of(status));
}

/*
 * Starts writing `data` and returns true if the write request now owns it. Otherwise fails the connection,
 * because the peer would miss these bytes.
 */
static bool start_write(struct connection *connection, uint8_t *data, size_t length)
{
	uv_buf_t buffer = uv_buf_init((char *)data, (unsigned)length);
	struct write_request *request;
	int status;

	if (is_stalled(connection)) {
		connection->is_established = false;
		connection_fail_later(connection, DISCONNECT_STALLED, 0);
		return false;
	}
	request = allocate(1, sizeof *request);
	request->data = data;
	request->length = length;
	status = uv_write(&request->write, (uv_stream_t *)&connection->tcp, &buffer, 1, on_written);
	if (status != 0) {
		free(request);
		connection->is_established = false;
		connection_fail_later(connection, cause_of(status), 0);
		return false;
	}
	connection->transport->queued_bytes += length;
	return true;
}

void transport_send(struct transport *transport, uint32_t id, uint8_t *data, size_t length)
{
	struct connection *connection = connection_find(transport, id);
	bool is_open = connection != NULL && connection->is_established && !connection->is_lingering;

	if (!is_open || !start_write(connection, data, length))
		free(data);
}

static void on_shutdown(uv_shutdown_t *shutdown, int status)
{
	if (status < 0)
		connection_destroy(shutdown->handle->data);
}

/*
 * Closing with unread input would send a reset, and the peer could lose our last message. Instead, shut down
 * our side and wait for EOF or the linger timeout.
 */
void transport_close(struct transport *transport, uint32_t id)
{
	struct connection *connection = connection_find(transport, id);

	if (connection == NULL || connection->is_lingering)
		return;
	connection->is_lingering = true;
	if (connection->is_established && !is_stalled(connection) &&
	        uv_shutdown(&connection->shutdown, (uv_stream_t *)&connection->tcp, on_shutdown) == 0)
		connection_fail_later(connection, DISCONNECT_TIMEOUT, LINGER_MS);
	else
		connection_destroy(connection);
}

/* --- Dialing --- */

static void on_connected(uv_connect_t *connect, int status)
{
	struct connection *connection = connect->handle->data;
	struct endpoint remote;

	if (is_destroyed(connection))
		return;
	uv_timer_stop(&connection->timer);
	if (status != 0)
		connection_fail(connection, cause_of(status));
	else if (!get_remote(connection, &remote))
		connection_fail(connection, DISCONNECT_CLOSED);
	else
		connection_establish(connection, &remote);
}

void transport_dial(
        struct transport *transport, uint32_t id, const struct address *from, const struct endpoint *to)
{
	struct connection *connection = connection_create(transport, id);
	struct sockaddr_storage source, target;
	int status;

	if (connection == NULL)
		return; /* the session times out in the core */
	sockaddr_of(from, 0, &source);
	sockaddr_of(&to->address, to->port, &target);
	status = uv_tcp_bind(&connection->tcp, (struct sockaddr *)&source, 0);
	if (status == 0)
		status = uv_tcp_connect(
		        &connection->connect, &connection->tcp, (struct sockaddr *)&target, on_connected);
	if (status == 0)
		connection_fail_later(connection, DISCONNECT_TIMEOUT, TRANSPORT_DIAL_TIMEOUT_MS);
	else
		connection_fail_later(connection, cause_of(status), 0);
}

/* --- Listening --- */

/* Accepts the pending connection, but closes it if no slot is free or its source is over the rate limit. */
static void accept_pending(struct connection *listener)
{
	struct transport *transport = listener->transport;
	uint32_t id = ++transport->last_incoming_id | TRANSPORT_INCOMING;
	struct connection *connection = connection_create(transport, id);
	bool has_slot = connection != NULL;
	struct endpoint remote;

	if (!has_slot) /* accept it only to close it: libuv ignores the listener until uv_accept() */
		connection = connection_allocate(transport);
	if (uv_accept((uv_stream_t *)&listener->tcp, (uv_stream_t *)&connection->tcp) == 0 && has_slot &&
	        get_remote(connection, &remote) &&
	        accept_limit_admit_source(
	                &transport->accept_limit, (int64_t)uv_now(transport->loop), &remote.address))
		connection_establish(connection, &remote);
	else
		connection_destroy(connection);
}

static void on_accept_pause_over(uv_timer_t *timer);

/*
 * Accepts a connection, or leaves it pending for ACCEPT_PAUSE_MS if the overall rate limit is reached.
 * Without that pause a flood would starve the loop: libuv keeps accepting for as long as connections come.
 */
static void on_incoming(uv_stream_t *stream, int status)
{
	struct connection *listener = stream->data;
	struct transport *transport = listener->transport;

	if (status < 0)
		return;
	if (accept_limit_admit_any(&transport->accept_limit, (int64_t)uv_now(transport->loop)))
		accept_pending(listener);
	else
		uv_timer_start(&listener->timer, on_accept_pause_over, ACCEPT_PAUSE_MS, 0);
}

static void on_accept_pause_over(uv_timer_t *timer)
{
	struct connection *listener = timer->data;

	on_incoming((uv_stream_t *)&listener->tcp, 0);
}

static void stop_listening(struct transport *transport)
{
	if (transport->listener != NULL)
		connection_destroy(transport->listener);
	transport->listener = NULL;
}

int transport_listen(struct transport *transport, const struct endpoint *local)
{
	const struct endpoint *current = &transport->listen_endpoint;
	struct sockaddr_storage storage;
	int status;

	if (transport->listener != NULL && current->port == local->port &&
	        address_compare(&current->address, &local->address) == 0)
		return 0;
	stop_listening(transport);
	transport->listener = connection_allocate(transport);
	transport->listen_endpoint = *local;
	sockaddr_of(&local->address, local->port, &storage);
	status = uv_tcp_bind(&transport->listener->tcp, (struct sockaddr *)&storage, 0);
	if (status == 0)
		status = uv_listen((uv_stream_t *)&transport->listener->tcp, LISTEN_BACKLOG, on_incoming);
	if (status != 0)
		stop_listening(transport);
	return -status; /* libuv's errors are negated errnos */
}

/* --- Lifecycle --- */

struct transport *transport_create(
        uv_loop_t *loop, const struct transport_callbacks *callbacks, size_t send_queue_bytes)
{
	struct transport *transport = allocate(1, sizeof *transport);

	transport->loop = loop;
	transport->callbacks = *callbacks;
	transport->send_queue_bytes = send_queue_bytes;
	transport->references = 1;
	return transport;
}

void transport_drop_all(struct transport *transport)
{
	stop_listening(transport);
	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		if (transport->connections[i] != NULL)
			connection_fail_later(transport->connections[i], DISCONNECT_NO_LOCAL_ADDRESS, 0);
	}
}

void transport_destroy(struct transport *transport)
{
	if (transport == NULL)
		return;
	stop_listening(transport);
	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		if (transport->connections[i] != NULL)
			connection_destroy(transport->connections[i]);
	}
	transport_release(transport);
}
