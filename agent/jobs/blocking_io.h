/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Blocking socket calls with deadlines, for the worker processes of meshd and the milter. Never call them
 * from the daemon's event loop.
 *
 * Deadlines use the blocking_now_ms() clock and cover the whole call, so a server cannot stall us by
 * trickling bytes. Failures set errno (ETIMEDOUT at the deadline). Thread-safe.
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

/* Like blocking_connect(), for a link-local IPv6 address on the given interface index. */
int blocking_connect_on_link(int type, unsigned interface, const struct endpoint *to, int64_t deadline_ms);

/* Waits for `events` of poll(2), or for an error on the socket. Returns false at the deadline. */
bool blocking_wait(int socket_fd, short events, int64_t deadline_ms);

/* Sends all of `data`. */
bool blocking_send(int socket_fd, struct bytes data, int64_t deadline_ms);

/* Receives up to `size` bytes. Returns the byte count, 0 at EOF, or -1. */
ssize_t blocking_receive(int socket_fd, void *buffer, size_t size, int64_t deadline_ms);

/* Receives exactly `size` bytes from a stream. Premature EOF sets errno to ECONNRESET. */
bool blocking_receive_all(int socket_fd, void *buffer, size_t size, int64_t deadline_ms);
