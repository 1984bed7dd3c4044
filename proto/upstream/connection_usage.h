/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Who occupies the connections of the home's server (SPEC 9.4).
 *
 * A server takes few connections: Debian's Exim 20, and Postfix 100. A transaction keeps its own while the
 * relay's client is thinking, so idle clients of one relay could take them all. Therefore only a few idle
 * transactions keep theirs, and the others repeat their envelope when they go on. A transaction becomes idle
 * by the sum of its pauses, so a client cannot stay fresh by sending a recipient now and then.
 *
 * Active connections have no limit: with one for each relay, some slow spam would hold up a sole relay.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/jobs/ingress_status.h"

enum {
	IDLE_AFTER_MS =
	        3000, /* of pauses; an ordinary sender needs two round trips from RCPT to the final dot */
	IDLE_CONNECTIONS_MAX = 8, /* of all relays together */
	/* After the connections have gone, the server's state is that of a probe which they have made fail.
	 */
	TOP_RELAY_LINGER_MS = 15000,
};

/* A transaction that has a connection to the server, or is waiting for one. */
struct upstream_usage {
	void *owner;          /* the caller's */
	const uint8_t *relay; /* its key */
	int64_t paused_ms;    /* for how long it has waited for the relay, in all; 0 while it waits for the
	                         server */
};

/* Sorts `uses` by their pauses, the longest first. Returns how many of the first have to give up their
 * connection. */
unsigned connection_usage_find_excess_idle(struct upstream_usage *uses, unsigned count);

/*
 * Sets `*occupant` to the relay with the most uses, if there are more in all than idle transactions may have.
 * Otherwise clears it once `*seen_ms`, the monotonic time at which it was set, is long enough ago. Sorts
 * `uses`. Returns true if it now names another relay, or none.
 */
bool connection_usage_update_top_relay(struct occupant *occupant, int64_t *seen_ms, int64_t now_ms,
        struct upstream_usage *uses, unsigned count);
