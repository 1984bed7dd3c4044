/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A non-blocking TCP socket with optional TLS and a single deadline, built on uv_poll_t.
 *
 * An operation either makes progress or returns STREAM_AGAIN, in which case the callback runs when it can be
 * retried. The owner thus reads only as fast as it can write, and buffering stays bounded.
 */
#pragma once

#include <stdbool.h>

#include <openssl/ssl.h>
#include <uv.h>

#include "proto/util/bytes.h"

enum { STREAM_AGAIN = -1, STREAM_FAILED = -2 }; /* EOF counts as STREAM_FAILED */

struct stream;

/* Called from the loop when the socket is ready, or with `has_timed_out` when the deadline has passed. */
typedef void stream_fn(void *owner, bool has_timed_out);

/* Returns a new stream that owns `fd`, which must be non-blocking. */
struct stream *stream_open(uv_loop_t *loop, int fd, stream_fn *callback, void *owner);

/* Replaces the callback and its argument. */
void stream_set_owner(struct stream *stream, stream_fn *callback, void *owner);

/* Closes the socket immediately, with no further callbacks. NULL is allowed. */
void stream_close(struct stream *stream);

/* Sets the deadline to `timeout_ms` from now. 0 clears it. */
void stream_set_timeout(struct stream *stream, uint64_t timeout_ms);

/*
 * Fails the stream if data or keepalive probes go unacknowledged for `timeout_ms` (TCP_USER_TIMEOUT in
 * tcp(7)). An idle but reachable peer does not time out.
 */
void stream_set_peer_timeout(struct stream *stream, unsigned timeout_ms);

/* Runs the callback when the socket is writable. Used to await a connect or to yield to other streams. */
void stream_wait_writable(struct stream *stream);

/* Sets TCP_CORK (tcp(7)): a corked stream sends only full segments, and uncorking flushes the rest. */
void stream_set_cork(struct stream *stream, bool is_corked);

/* Returns true if the peer has closed or reset the connection, even if input is still unread. */
bool stream_has_ended(const struct stream *stream);

/* Returns the errno of a completed connect, or 0 on success. */
int stream_connect_error(const struct stream *stream);

/*
 * Takes ownership of `tls` and uses it for all further I/O. The caller must put `tls` in client or server
 * mode before stream_handshake().
 */
void stream_start_tls(struct stream *stream, SSL *tls);

/* Returns 0 when the handshake is complete, or STREAM_AGAIN or STREAM_FAILED. */
int stream_handshake(struct stream *stream);

/* Returns the TLS session, borrowed; NULL before stream_start_tls(). */
SSL *stream_tls(const struct stream *stream);

/* Returns the number of bytes read, at least 1, or STREAM_AGAIN or STREAM_FAILED. */
int stream_read(struct stream *stream, uint8_t *buffer, size_t size);

/* Writes and advances `*pending`. Returns 0 once it is empty, or STREAM_AGAIN or STREAM_FAILED. */
int stream_write(struct stream *stream, struct bytes *pending);
