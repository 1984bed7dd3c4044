/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A libuv loop with real sockets and a clock controlled by the test.
 */
#pragma once

#include <uv.h>

#include "proto/types/address.h"

/* The test calls uv_loop_init() and close_loop(). */
extern uv_loop_t loop;

/*
 * Advances the monotonic clock in one step, then runs timers and loopback I/O. Their order depends on the
 * libuv version.
 */
void pass_ms(unsigned duration_ms);

/* Returns a non-blocking socket listening on a free port on 127.0.0.1 and stores the endpoint in `out`. */
int listen_at_loopback(struct endpoint *out);

/* Lets the loop finish, and closes it. Returns 0 unless a handle is still open. */
int close_loop(void);

/* Queues several connections on a listener, runs the loop once and returns how many were accepted. */
unsigned count_accepted_in_one_turn(const struct sockaddr *listener, socklen_t size);
