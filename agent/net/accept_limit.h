/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rate limits for incoming sessions. One address must not fill the core's slots for
 * handshakes, and all addresses together must not keep the loop from its other
 * work. No I/O or clock; times are monotonic.
 */
#pragma once

#include "proto/types/address.h"

enum {
	ACCEPT_BURST = 8, /* from one address at once; a peer that backs off dials 5 times in 4 s */
	/* After the burst, one per interval: 18 in all within the 10 s that a handshake may take. */
	ACCEPT_INTERVAL_MS = 1000,
	ACCEPT_SOURCES_MAX = 128, /* addresses that are tracked; the one that was quiet longest is dropped */

	/* From all addresses: 800 a second, which cost 1 % of a CPU core. */
	ACCEPT_WINDOW_MS = 20,
	ACCEPT_WINDOW_MAX = 16,
};

struct accept_source {
	struct address address;
	/* When this address may use its whole burst again (generic cell rate algorithm). */
	int64_t refilled_ms;
};

/* Zero is the initial state. */
struct accept_limit {
	struct accept_source sources[ACCEPT_SOURCES_MAX];
	unsigned source_count;
	int64_t window_start_ms;
	unsigned window_count;
};

/* Counts one more accept() in the current window. Returns false, counting nothing, if the window is full. */
bool accept_limit_admit_any(struct accept_limit *limit, int64_t now_ms);

/* Counts one more connection from `address`. Returns false, counting nothing, if that is over its rate. */
bool accept_limit_admit_source(struct accept_limit *limit, int64_t now_ms, const struct address *address);
