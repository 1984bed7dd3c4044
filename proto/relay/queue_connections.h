/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * How many connections a relay may open to each home for its queued mail (SPEC 8.11).
 *
 * The memory for them is divided among the homes in advance. With a limit that they shared, a few stalled
 * homes could hold every delivery process.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include <stdint.h>

enum {
	QUEUE_CONNECTIONS_MIN = 7,
	QUEUE_CONNECTIONS_MAX = 48,  /* at 50 ms, enough to keep the home's seven turns busy */
	QUEUE_CONNECTION_KIB = 2304, /* smtp(8) and its share of tlsproxy(8) */
};

/*
 * Returns the limit for each home. If the homes of all friends and our own return together, the connections
 * beyond the minimum fit in a quarter of `memory_kib`.
 */
unsigned queue_connections_per_home(uint64_t memory_kib, uint32_t friend_count);
