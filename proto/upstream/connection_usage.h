/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Limits idle connections to the mail server, and reports which relay is using the most (SPEC 9.4).
 *
 * Servers allow few connections: 20 for Debian's Exim and 100 for Postfix. A transaction holds its connection
 * while waiting for the relay's client, so idle clients on one relay could exhaust them. Only a few idle
 * transactions may therefore stay connected; the rest replay their envelope when they resume. Idle time is
 * cumulative, so a client cannot reset it by sending an occasional recipient.
 *
 * Active connections are not limited. With a per-relay limit, a little slow spam could stall a home's only
 * relay.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/jobs/ingress_status.h"

enum {
	IDLE_AFTER_MS =
	        3000, /* cumulative; a normal sender needs two round trips from RCPT to the final dot */
	IDLE_CONNECTIONS_MAX = 8, /* across all relays */
	/* Keep reporting the busiest relay this long, since status may still show a probe it made fail. */
	TOP_RELAY_LINGER_MS = 15000,
};

/* A transaction that has a connection to the server, or is waiting for one. */
struct upstream_usage {
	void *owner;          /* opaque pointer for the caller */
	const uint8_t *relay; /* the relay's key */
	int64_t paused_ms;    /* total time spent waiting for the relay; 0 while waiting for the server */
};

/* Returns how many transactions must release their connection, and sorts them to the front of `uses`. */
unsigned connection_usage_find_excess_idle(struct upstream_usage *uses, unsigned count);

/*
 * If more than IDLE_CONNECTIONS_MAX connections are in use, sets `*occupant` to the relay with the most and
 * `*seen_ms` to `now_ms` (monotonic). Otherwise clears `*occupant` after TOP_RELAY_LINGER_MS. May reorder
 * `uses`. Returns true if the reported relay changed.
 */
bool connection_usage_update_top_relay(struct occupant *occupant, int64_t *seen_ms, int64_t now_ms,
        struct upstream_usage *uses, unsigned count);
