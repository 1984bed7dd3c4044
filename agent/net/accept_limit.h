/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rate limits for incoming sessions. The per-address limit protects the core's handshake slots, and the
 * global limit keeps the event loop responsive. No I/O or clock; times are monotonic.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/util/token_bucket.h"

enum {
	ACCEPT_BURST = 8, /* per address; a peer in backoff dials 5 times in 4 s */
	/* After the burst, one connection per interval: at most 18 within the 10 s handshake timeout. */
	ACCEPT_INTERVAL_MS = 1000,
	ACCEPT_SOURCES_MAX = 128, /* addresses tracked; the longest idle is evicted */

	/* Global limit: 1,000 connections per second, which costs about 1% of a CPU core. */
	ACCEPT_ANY_BURST = 20,
	ACCEPT_ANY_INTERVAL_MS = 1,
};

struct accept_source {
	struct address address;
	struct token_bucket tokens;
};

/* Zero is the initial state. */
struct accept_limit {
	struct accept_source sources[ACCEPT_SOURCES_MAX];
	unsigned source_count;
	struct token_bucket all;
};

/* Charges one accept() to the global limit. Returns false, without charging, if it is exceeded. */
bool accept_limit_admit_any(struct accept_limit *limit, int64_t now_ms);

/* Charges one connection to `address`. Returns false, without charging, if its limit is exceeded. */
bool accept_limit_admit_source(struct accept_limit *limit, int64_t now_ms, const struct address *address);
