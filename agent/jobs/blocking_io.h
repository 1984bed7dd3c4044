/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Socket calls that block until a deadline, for the DNS and SMTP clients of a
 * worker process. Never call them from the daemon's loop.
 *
 * A deadline is a time of blocking_now_ms(). It bounds the whole call, so a
 * server gains nothing by sending one byte at a time. A call that fails sets
 * errno, to ETIMEDOUT at the deadline. Thread-safe.
 */
#pragma once

#include <sys/types.h>

#include "proto/wire/card.h"

/* Returns the monotonic clock. */
int64_t blocking_now_ms(void);

/*
 * Returns a connected, non-blocking socket of `type` (SOCK_STREAM or SOCK_DGRAM), or -1. `from` is our source
 * address; NULL lets the kernel choose.
 */
int blocking_connect(int type, const struct address *from, const struct endpoint *to, int64_t deadline_ms);

/* Works like blocking_connect(), for a link-local IPv6 address at the interface with this index. */
int blocking_connect_on_link(int type, unsigned interface, const struct endpoint *to, int64_t deadline_ms);

/* Waits for `events` of poll(2), or for an error on the socket. Returns false at the deadline. */
bool blocking_wait(int socket_fd, short events, int64_t deadline_ms);

/* Sends all of `data`. */
bool blocking_send(int socket_fd, struct bytes data, int64_t deadline_ms);

/* Receives up to `size` bytes. Returns their number, 0 at the end of the stream, or -1. */
ssize_t blocking_receive(int socket_fd, void *buffer, size_t size, int64_t deadline_ms);

/* Receives exactly `size` bytes of a stream. An early end sets errno to ECONNRESET. */
bool blocking_receive_all(int socket_fd, void *buffer, size_t size, int64_t deadline_ms);
