/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tracks our dynamic public address (SPEC 4.6) and reports to each friend the source address of its VPN
 * packets.
 *
 * `public_address NAME` resolves the name every minute. `public_address auto` uses a public address of this
 * machine or, behind NAT, the address that our friends observe. A friend could lie to capture the mail that
 * we relay, so we trust an address only if it is reported by two friends, by a publisher (which could
 * redirect that mail anyway), or by our only friend. STUN is not used because it needs a central server.
 *
 * The result is stored in the `public4` and `public6` settings. If discovery fails, we keep the last IPv4
 * address and continue relaying. This is safe because a dynamic address is published only while it passes the
 * reachability probe (SPEC 10.3).
 *
 * Task: JOB_HOST_LOOKUP. Effects: SEEN_AT to friends.
 * Log events: EVENT_PUBLIC_ADDRESS_FOUND.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/network_view.h"
#include "proto/peer/peers.h"
#include "proto/pool/delegation.h"

/* Zero-initialize before use. Times are monotonic. */
struct public_address {
	struct network_view network;
	struct address current4, current6; /* addresses in use; length 0 if none */
	bool has_started;                  /* `current4` and `current6` were initialized from our last card */
	int64_t unknown_ms;                /* when address discovery started failing; 0 if it works */
};

/* Updates the addresses in ctx->settings and sends SEEN_AT. */
void public_address_run(struct public_address *state, struct context *ctx, const struct members *members,
        const struct peers *peers, const struct delegation *delegation);

/* Builds the request to resolve our host name. Returns false if none is configured. */
bool public_address_prepare(const struct context *ctx, struct job_request *request);
