/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Follows a public address that changes (SPEC 4.6), and tells each friend where its VPN packets come from.
 *
 * `public_address NAME` looks the name up every minute. `public_address auto` takes a public address of this
 * machine. Behind NAT there is none, so it takes the one at which the friends see us. A friend who lies about
 * that would get our share of other members' mail. So an address is believed only if two friends report it,
 * or a publisher (who could redirect that mail anyway), or our only friend. STUN was rejected: it needs a
 * central server.
 *
 * The result goes into `public4` and `public6` of the core's settings, where all modules read it. While
 * nothing is known the last IPv4 address stays, so that a gap does not end our service as a relay. That loses
 * no mail: a dynamic address is published only while it passes the reachability probe (SPEC 10.3).
 *
 * Task: JOB_HOST_LOOKUP. Effects: SEEN_AT to friends.
 * Log events: EVENT_PUBLIC_ADDRESS_FOUND.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/network_view.h"
#include "proto/peer/peers.h"
#include "proto/pool/delegation.h"

/* All zeroes: no address is known. All times are monotonic. */
struct public_address {
	struct network_view network;
	struct address current4, current6; /* in force; length 0: none */
	bool has_started;                  /* `current4` and `current6` were initialised from our last card */
	int64_t unknown_ms;                /* since when the address cannot be found; 0: it can */
};

/* Updates the addresses in ctx->settings, and sends SEEN_AT. */
void public_address_run(struct public_address *state, struct context *ctx, const struct members *members,
        const struct peers *peers, const struct delegation *delegation);

/* Fills in the lookup of our host name. Returns false if the settings have none. */
bool public_address_prepare(const struct context *ctx, struct job_request *request);
