/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/transport.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "agent/net/accept_limit.h"
#include "agent/net/sockaddr.h"
#include "proto/util/alloc.h"

enum { CLOSE_MS = 1000, SPENT_MAX = CLOCKS_PER_SEC / 50 };

struct connection {
	uv_tcp_t tcp;
	uv_timer_t timer; /* of the dial, then of a look at it, then of closing */
	int handles;      /* not yet closed */
	struct transport *transport;
	uv_connect_t connect;
	uv_shutdown_t shutdown;
	uint32_t id;
	bool open;         /* the other end is there */
	bool closing;      /* the last bytes are on their way */
	clock_t spent;     /* processor time for what came, */
	uint64_t since_ms; /* within a second from then on */
	/* Of one that listens. Its timer is that of a pause: too many came in a moment. */
	struct address address;
	uint16_t port;
};

struct transport {
	uv_loop_t *loop;
	struct transport_calls calls;
	void *context;
	size_t queue_bytes, queued;
	struct connection *connections[TRANSPORT_CONNECTIONS_MAX];
	struct connection *listener; /* NULL: none */
	struct accept_limit limit;
	uint32_t next_incoming;
	unsigned living; /* connections and listeners that libuv still holds */
	bool destroyed;
	char input[16 * 1024];
};

struct send {
	uv_write_t write;
	uint8_t *data;
	size_t length;
};

/* --- life -------------------------------------------------------------------------------------------- */

struct transport *transport_create(
        uv_loop_t *loop, const struct transport_calls *calls, void *context, size_t queue_bytes)
{
	struct transport *transport = allocate(1, sizeof *transport);

	transport->loop = loop;
	transport->calls = *calls;
	transport->context = context;
	transport->queue_bytes = queue_bytes;
	return transport;
}

static void transport_release(struct transport *transport)
{
	transport->living--;
	if (transport->destroyed && transport->living == 0)
		free(transport);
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

static void connection_forget(struct connection *connection)
{
	struct transport *transport = connection->transport;

	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		if (transport->connections[i] == connection)
			transport->connections[i] = NULL;
	}
}

static void on_handle_closed(uv_handle_t *handle)
{
	struct connection *connection = handle->data;

	if (--connection->handles > 0)
		return;
	transport_release(connection->transport);
	free(connection);
}

/* Ends it in libuv; its number is free at once. */
static void connection_end(struct connection *connection)
{
	connection_forget(connection);
	if (!uv_is_closing((uv_handle_t *)&connection->tcp))
		uv_close((uv_handle_t *)&connection->tcp, on_handle_closed);
	if (!uv_is_closing((uv_handle_t *)&connection->timer))
		uv_close((uv_handle_t *)&connection->timer, on_handle_closed);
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

static void connection_lost(struct connection *connection, enum disconnect cause)
{
	struct transport *transport = connection->transport;
	uint32_t id = connection->id;
	bool tell = !connection->closing && !transport->destroyed;

	if (uv_is_closing((uv_handle_t *)&connection->tcp))
		return;
	connection_end(connection);
	if (tell)
		transport->calls.closed(transport->context, id, cause);
}

static struct connection *connection_allocate(struct transport *transport)
{
	struct connection *connection = allocate(1, sizeof *connection);

	connection->transport = transport;
	connection->handles = 2;
	uv_tcp_init(transport->loop, &connection->tcp);
	uv_timer_init(transport->loop, &connection->timer);
	connection->tcp.data = connection->timer.data = connection;
	transport->living++;
	return connection;
}

static struct connection *connection_create(struct transport *transport, uint32_t id)
{
	unsigned endpoint = 0;

	while (endpoint < TRANSPORT_CONNECTIONS_MAX && transport->connections[endpoint] != NULL)
		endpoint++;
	if (endpoint == TRANSPORT_CONNECTIONS_MAX)
		return NULL;
	transport->connections[endpoint] = connection_allocate(transport);
	transport->connections[endpoint]->id = id;
	return transport->connections[endpoint];
}

/* --- bytes ------------------------------------------------------------------------------------------- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	struct connection *connection = handle->data;

	(void)suggested;
	*buffer = uv_buf_init(connection->transport->input, sizeof connection->transport->input);
}

static void on_watch(uv_timer_t *timer);

static void on_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct connection *connection = stream->data;
	struct transport *transport = connection->transport;
	clock_t began = clock();

	if (length < 0)
		connection_lost(connection, cause_of((int)length));
	else if (length > 0 && !connection->closing)
		transport->calls.received(
		        transport->context, connection->id, bytes_of(buffer->base, (size_t)length));
	if (uv_now(transport->loop) >= connection->since_ms + CLOSE_MS) {
		connection->since_ms = uv_now(transport->loop);
		connection->spent = 0;
	}
	/* Who floods this node waits for a second, and costs a fiftieth of a core. */
	connection->spent += clock() - began;
	if (connection->spent <= SPENT_MAX || connection->closing || uv_is_closing((uv_handle_t *)stream))
		return;
	uv_read_stop(stream);
	uv_timer_start(&connection->timer, on_watch, CLOSE_MS, 0);
}

static void on_sent(uv_write_t *write, int status)
{
	struct send *send = (struct send *)write;
	struct connection *connection = write->handle->data;

	connection->transport->queued -= send->length;
	free(send->data);
	free(send);
	if (status < 0 && status != UV_ECANCELED)
		connection_lost(connection, cause_of(status));
}

/* It has more than all others leave free. */
static bool is_overfull(const struct connection *connection)
{
	size_t own = uv_stream_get_write_queue_size((const uv_stream_t *)&connection->tcp),
	       all = connection->transport->queue_bytes;

	return own > all / TRANSPORT_CONNECTIONS_MAX && own + connection->transport->queued > all;
}

/* A peer that doesn't read is closed from a timer, so that nobody is called back from within a call. */
static void on_watch(uv_timer_t *timer)
{
	struct connection *connection = timer->data;

	connection->spent = 0;
	uv_read_start((uv_stream_t *)&connection->tcp, on_alloc, on_read);
	if (is_overfull(connection))
		connection_lost(connection, DISCONNECT_STALLED);
}

void transport_send(struct transport *transport, uint32_t id, uint8_t *data, size_t length)
{
	struct connection *connection = connection_find(transport, id);
	struct send *send = allocate(1, sizeof *send);
	uv_buf_t buffer = uv_buf_init((char *)data, (unsigned)length);
	bool is_open = connection != NULL && connection->open;

	send->data = data;
	if (is_open && is_overfull(connection)) {
		uv_timer_start(&connection->timer, on_watch, 0, 0);
	} else if (is_open &&
	           uv_write(&send->write, (uv_stream_t *)&connection->tcp, &buffer, 1, on_sent) == 0) {
		send->length = length;
		transport->queued += length;
		return;
	}
	free(data);
	free(send);
}

static void on_lost(uv_timer_t *timer)
{
	connection_lost(timer->data, DISCONNECT_NO_LOCAL_ADDRESS);
}

static void stop_listening(struct transport *transport)
{
	if (transport->listener != NULL)
		connection_end(transport->listener);
	transport->listener = NULL;
}

void transport_lose(struct transport *transport)
{
	stop_listening(transport);
	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		if (transport->connections[i] != NULL)
			uv_timer_start(&transport->connections[i]->timer, on_lost, 0, 0);
	}
}

static void on_close_late(uv_timer_t *timer)
{
	connection_end(timer->data);
}

/* The other side is left the time to read what was sent: closing with its bytes unread would reset it. Its
 * end of the stream, or the timer, closes. */
static void on_shutdown(uv_shutdown_t *shutdown, int status)
{
	if (status < 0 && !uv_is_closing((uv_handle_t *)shutdown->handle))
		connection_end(shutdown->handle->data);
}

void transport_close(struct transport *transport, uint32_t id)
{
	struct connection *connection = connection_find(transport, id);

	if (connection == NULL || connection->closing)
		return;
	connection->closing = true;
	if (!connection->open || is_overfull(connection) ||
	        uv_shutdown(&connection->shutdown, (uv_stream_t *)&connection->tcp, on_shutdown) != 0) {
		connection_end(connection);
		return;
	}
	uv_timer_start(&connection->timer, on_close_late, CLOSE_MS, 0);
}

static bool get_peer(const struct connection *connection, struct address *address, uint16_t *port)
{
	struct sockaddr_storage storage;
	int length = sizeof storage;

	return uv_tcp_getpeername(&connection->tcp, (struct sockaddr *)&storage, &length) == 0 &&
	       sockaddr_address(&storage, address, port) == RESULT_OK;
}

static void connection_opened(struct connection *connection)
{
	struct transport *transport = connection->transport;
	struct address address;
	uint16_t port;

	if (!get_peer(connection, &address, &port)) {
		connection_lost(connection, DISCONNECT_CLOSED);
		return;
	}
	connection->open = true;
	uv_tcp_nodelay(&connection->tcp, 1);
	uv_read_start((uv_stream_t *)&connection->tcp, on_alloc, on_read);
	transport->calls.opened(transport->context, connection->id, &address, port);
}

/* --- dialling ---------------------------------------------------------------------------------------- */

static void on_connected(uv_connect_t *connect, int status)
{
	struct connection *connection = connect->handle->data;

	if (status == UV_ECANCELED || uv_is_closing((uv_handle_t *)connect->handle))
		return;
	uv_timer_stop(&connection->timer);
	if (status != 0)
		connection_lost(connection, cause_of(status));
	else
		connection_opened(connection);
}

static void on_dial_late(uv_timer_t *timer)
{
	connection_lost(timer->data, DISCONNECT_TIMEOUT);
}

void transport_dial(struct transport *transport, uint32_t id, const struct address *from,
        const struct address *to, uint16_t port)
{
	struct connection *connection = connection_create(transport, id);
	struct sockaddr_storage source, target;
	int status;

	if (connection == NULL)
		return; /* its session times out in the core */
	sockaddr_of(from, 0, &source);
	sockaddr_of(to, port, &target);
	status = uv_tcp_bind(&connection->tcp, (struct sockaddr *)&source, 0);
	if (status == 0)
		status = uv_tcp_connect(
		        &connection->connect, &connection->tcp, (struct sockaddr *)&target, on_connected);
	if (status == 0)
		uv_timer_start(&connection->timer, on_dial_late, TRANSPORT_DIAL_MS, 0);
	else
		uv_timer_start(&connection->timer, on_lost, 0, 0); /* told from the loop all the same */
}

/* --- listening --------------------------------------------------------------------------------------- */

static void on_dropped(uv_handle_t *handle)
{
	free(handle);
}

/* Full: the connection is taken and dropped, else it would wait in the backlog. It has to be taken by libuv,
 * which otherwise never looks at this listener again. */
static void drop_incoming(struct connection *listener)
{
	uv_tcp_t *tcp = allocate(1, sizeof *tcp);

	uv_tcp_init(listener->transport->loop, tcp);
	uv_accept((uv_stream_t *)&listener->tcp, (uv_stream_t *)tcp);
	uv_close((uv_handle_t *)tcp, on_dropped);
}

static bool is_too_eager(struct connection *connection)
{
	struct transport *transport = connection->transport;
	struct address address;
	uint16_t port;

	return !get_peer(connection, &address, &port) ||
	       !accept_limit_source(&transport->limit, (int64_t)uv_now(transport->loop), &address);
}

static void on_pause_over(uv_timer_t *timer);

static void listener_pause(struct connection *listener)
{
	uv_timer_start(&listener->timer, on_pause_over, ACCEPT_MOMENT_MS, 0);
}

/* Takes the one that waits. */
static void take_incoming(struct connection *listener)
{
	struct transport *transport = listener->transport;
	struct connection *connection;

	transport->next_incoming++;
	connection = connection_create(transport, transport->next_incoming | TRANSPORT_INCOMING);
	if (connection == NULL) {
		drop_incoming(listener);
	} else if (uv_accept((uv_stream_t *)&listener->tcp, (uv_stream_t *)&connection->tcp) != 0 ||
	           is_too_eager(connection)) {
		connection_end(connection);
	} else {
		connection_opened(connection);
	}
}

/* libuv goes on accepting within one turn as long as somebody connects: one that isn't taken makes it stop,
 * and taking it makes it go on. */
static void on_incoming(uv_stream_t *server, int status)
{
	struct connection *listener = server->data;
	struct transport *transport = listener->transport;

	if (status < 0)
		return;
	if (accept_limit_moment(&transport->limit, (int64_t)uv_now(transport->loop)))
		take_incoming(listener);
	else
		listener_pause(listener);
}

static void on_pause_over(uv_timer_t *timer)
{
	struct connection *listener = timer->data;

	on_incoming((uv_stream_t *)&listener->tcp, 0);
}

static int listener_start(struct connection *listener)
{
	struct sockaddr_storage storage;
	int status;

	sockaddr_of(&listener->address, listener->port, &storage);
	status = uv_tcp_bind(&listener->tcp, (struct sockaddr *)&storage, 0);
	if (status == 0)
		status = uv_listen((uv_stream_t *)&listener->tcp, TRANSPORT_BACKLOG, on_incoming);
	return status;
}

enum result transport_listen(
        struct transport *transport, const struct address *address, uint16_t port, const char **text)
{
	struct connection *listener = transport->listener;
	int status;

	if (listener != NULL && listener->port == port && address_compare(&listener->address, address) == 0)
		return RESULT_OK;
	stop_listening(transport);
	listener = connection_allocate(transport);
	listener->address = *address;
	listener->port = port;
	status = listener_start(listener);
	if (status != 0) {
		*text = sockaddr_error(-status);
		connection_end(listener);
		return RESULT_IO;
	}
	transport->listener = listener;
	return RESULT_OK;
}

void transport_destroy(struct transport *transport)
{
	if (transport == NULL)
		return;
	transport->destroyed = true;
	transport->living++;
	stop_listening(transport);
	for (unsigned i = 0; i < TRANSPORT_CONNECTIONS_MAX; i++) {
		if (transport->connections[i] != NULL)
			connection_end(transport->connections[i]);
	}
	transport_release(transport);
}
