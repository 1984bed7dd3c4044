/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rate limits for incoming sessions. One address must not fill the core's slots for
 * handshakes, and all addresses together must not keep the loop from its other
 * work. No I/O or clock; times are monotonic.
 */
#pragma once

#include "proto/types/address.h"
#include "proto/util/token_bucket.h"

enum {
	ACCEPT_BURST = 8, /* from one address at once; a peer that backs off dials 5 times in 4 s */
	/* After the burst, one per interval: 18 in all within the 10 s that a handshake may take. */
	ACCEPT_INTERVAL_MS = 1000,
	ACCEPT_SOURCES_MAX = 128, /* addresses that are tracked; the one that was quiet longest is dropped */

	/* From all addresses: 1,000 a second, which cost about 1 % of a CPU core. */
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

/* Counts one more accept(). Returns false, counting nothing, if all addresses together are over their rate.
 */
bool accept_limit_admit_any(struct accept_limit *limit, int64_t now_ms);

/* Counts one more connection from `address`. Returns false, counting nothing, if that is over its rate. */
bool accept_limit_admit_source(struct accept_limit *limit, int64_t now_ms, const struct address *address);
