/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A libuv loop with real sockets, whose time passes only when the test says so.
 */
#pragma once

#include <uv.h>

#include "proto/types/address.h"

/* The test calls uv_loop_init() and close_loop(). */
extern uv_loop_t loop;

/*
 * Advances the monotonic clock in one step. Then lets the loop handle its timers, and what loopback brings.
 * Which of the two comes first depends on the version of libuv.
 */
void pass_ms(unsigned duration_ms);

/* Returns a non-blocking socket that listens at a free port of 127.0.0.1, and stores where. */
int listen_at_loopback(struct endpoint *out);

/* Lets the loop finish, and closes it. Returns 0 unless a handle is still open. */
int close_loop(void);

/* Queues several connections at a listener, runs the loop once, and returns how many it has accepted. */
unsigned count_accepted_in_one_turn(const struct sockaddr *listener, socklen_t size);
