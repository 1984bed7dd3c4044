/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A libuv loop with real sockets, whose time passes only when the test says so.
 */
#pragma once

#include <uv.h>

/* The test calls uv_loop_init() and uv_loop_close(). */
extern uv_loop_t loop;

/* Advances the monotonic clock in one step. Then lets the loop handle its timers, and what loopback brings.
 */
void pass_ms(unsigned duration_ms);
