/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/stream.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include <openssl/err.h>

#include "agent/net/tls.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

enum { KEEPALIVE_S = 15 }; /* idle time before the first keepalive probe, and between probes */

struct stream {
	uv_poll_t poll;
	uv_timer_t timer;
	unsigned open_handles;
	int fd;
	int polled_events; /* events being polled, or 0 if `poll` is stopped */
	bool is_waiting;   /* an operation has asked to wait since the last callback */
	SSL *tls;
	unsigned tls_reads; /* reads in this loop iteration; see tls_attach() */
	stream_fn *callback;
	void *owner;
};

/*
 * Runs the owner's callback, and stops polling only if the callback did not wait again. It usually waits for
 * the same events, so leaving the poll started saves system calls.
 */
static void on_poll(uv_poll_t *poll, int status, int events)
{
	struct stream *stream = poll->data;

	(void)events;
	if (status < 0)
		/* libuv has stopped the poll. The next read or write reports the error. */
		stream->polled_events = 0;
	stream->is_waiting = false;
	stream->callback(stream->owner, false);
	stream->tls_reads = 0;
	if (!stream->is_waiting && !uv_is_closing((uv_handle_t *)poll)) {
		uv_poll_stop(poll);
		stream->polled_events = 0;
	}
}

static void on_timeout(uv_timer_t *timer)
{
	struct stream *stream = timer->data;

	stream->callback(stream->owner, true);
}

struct stream *stream_open(uv_loop_t *loop, int fd, stream_fn *callback, void *owner)
{
	struct stream *stream = allocate(1, sizeof *stream);

	*stream = (struct stream){.open_handles = 2, .fd = fd, .callback = callback, .owner = owner};
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	INVARIANT(uv_poll_init_socket(loop, &stream->poll, fd) == 0);
	uv_timer_init(loop, &stream->timer);
	stream->poll.data = stream->timer.data = stream;
	return stream;
}

void stream_set_owner(struct stream *stream, stream_fn *callback, void *owner)
{
	stream->callback = callback;
	stream->owner = owner;
}

static void on_closed(uv_handle_t *handle)
{
	struct stream *stream = handle->data;

	if (--stream->open_handles == 0)
		free(stream);
}

void stream_close(struct stream *stream)
{
	if (stream == NULL)
		return;
	if (stream->tls != NULL && SSL_is_init_finished(stream->tls))
		SSL_shutdown(stream->tls);
	SSL_free(stream->tls);
	uv_close((uv_handle_t *)&stream->poll, on_closed);
	uv_close((uv_handle_t *)&stream->timer, on_closed);
	close(stream->fd);
}

void stream_set_timeout(struct stream *stream, uint64_t timeout_ms)
{
	if (timeout_ms == 0)
		uv_timer_stop(&stream->timer);
	else
		uv_timer_start(&stream->timer, on_timeout, timeout_ms, 0);
}

void stream_set_peer_timeout(struct stream *stream, unsigned timeout_ms)
{
	setsockopt(stream->fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
	setsockopt(stream->fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){KEEPALIVE_S}, sizeof(int));
	setsockopt(stream->fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){KEEPALIVE_S}, sizeof(int));
	setsockopt(stream->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

/*
 * Sets TCP_QUICKACK before waiting for input. Otherwise a peer using Nagle's algorithm stalls for the 40 ms
 * delayed ACK, as Postfix does after sending its TLS ticket.
 */
static int wait_for(struct stream *stream, int events)
{
	if (events == UV_READABLE)
		setsockopt(stream->fd, IPPROTO_TCP, TCP_QUICKACK, &(int){1}, sizeof(int));
	if (stream->polled_events != events)
		uv_poll_start(&stream->poll, events, on_poll);
	stream->polled_events = events;
	stream->is_waiting = true;
	return STREAM_AGAIN;
}

void stream_wait_writable(struct stream *stream)
{
	wait_for(stream, UV_WRITABLE);
}

void stream_set_cork(struct stream *stream, bool is_corked)
{
	setsockopt(stream->fd, IPPROTO_TCP, TCP_CORK, &(int){is_corked}, sizeof(int));
}

bool stream_has_ended(const struct stream *stream)
{
	return poll(&(struct pollfd){.fd = stream->fd, .events = POLLRDHUP}, 1, 0) > 0;
}

int stream_connect_error(const struct stream *stream)
{
	int error = 0;
	socklen_t length = sizeof error;

	return getsockopt(stream->fd, SOL_SOCKET, SO_ERROR, &error, &length) == 0 ? error : errno;
}

void stream_start_tls(struct stream *stream, SSL *tls)
{
	tls_attach(tls, stream->fd, &stream->tls_reads);
	SSL_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS);
	stream->tls = tls;
}

SSL *stream_tls(const struct stream *stream)
{
	return stream->tls;
}

/* Passes a positive OpenSSL result through; maps others to STREAM_AGAIN or STREAM_FAILED. */
static int tls_result(struct stream *stream, int result)
{
	int error = result > 0 ? SSL_ERROR_NONE : SSL_get_error(stream->tls, result);

	ERR_clear_error(); /* OpenSSL's error queue is shared by all sessions */
	if (error == SSL_ERROR_WANT_READ)
		return wait_for(stream, UV_READABLE);
	if (error == SSL_ERROR_WANT_WRITE)
		return wait_for(stream, UV_WRITABLE);
	return result > 0 ? result : STREAM_FAILED;
}

/* Passes a positive recv() or send() result through; maps others to STREAM_AGAIN or STREAM_FAILED. */
static int socket_result(struct stream *stream, ssize_t result, int events)
{
	if (result < 0 && (errno == EAGAIN || errno == EINTR))
		return wait_for(stream, events);
	return result > 0 ? (int)result : STREAM_FAILED;
}

int stream_handshake(struct stream *stream)
{
	int result;

	ERR_clear_error();
	result = tls_result(stream, SSL_do_handshake(stream->tls));
	return result > 0 ? 0 : result;
}

int stream_read(struct stream *stream, uint8_t *buffer, size_t size)
{
	if (stream->tls == NULL)
		return socket_result(stream, recv(stream->fd, buffer, size, 0), UV_READABLE);
	ERR_clear_error();
	return tls_result(stream, SSL_read(stream->tls, buffer, (int)size));
}

int stream_write(struct stream *stream, struct bytes *pending)
{
	while (pending->length > 0) {
		int written;

		ERR_clear_error();
		if (stream->tls != NULL)
			written = tls_result(
			        stream, SSL_write(stream->tls, pending->data, (int)pending->length));
		else
			written = socket_result(stream,
			        send(stream->fd, pending->data, pending->length, MSG_NOSIGNAL), UV_WRITABLE);
		if (written < 0)
			return written;
		*pending = bytes_of(pending->data + written, pending->length - (size_t)written);
	}
	return 0;
}
