/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Follows a public address that changes (SPEC 4.10), and tells each friend where its VPN packets come from.
 *
 * `public_address NAME` looks the name up every minute. `public_address auto` takes a public address of this
 * machine. Behind NAT there is none, so it takes the one at which the friends see us. A friend who lies about
 * that would get our share of other members' mail. So an address is believed only if two friends report it,
 * or a publisher (who could redirect that mail anyway), or our only friend. STUN was rejected: it needs a
 * central server.
 *
 * The result goes into `public4` and `public6` of the core's settings, where all modules read it. While
 * nothing is known the last IPv4 address stays, so that a gap does not end our service as a relay. That loses
 * no mail: a dynamic address is published only while it passes the reachability probe (SPEC 10.7).
 *
 * Effects: JOB_HOST_LOOKUP, one at a time; SEEN_AT to friends.
 * Log events: EVENT_PUBLIC_ADDRESS_FOUND.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/network_view.h"
#include "proto/peer/peers.h"
#include "proto/pool/delegation.h"

/* All zeroes: no address is known, and a lookup is due at once. All times are monotonic. */
struct public_address {
	struct network_view network;
	struct address current4, current6; /* in force; length 0: none */
	bool has_started;                  /* `current4` and `current6` were initialised from our last card */
	int64_t unknown_ms;                /* since when the address cannot be found; 0: it can */

	uint64_t job_id;                    /* in flight; 0: none */
	int64_t lookup_ms;                  /* the next lookup */
	struct host_lookup_result resolved; /* the result of the latest lookup that was answered */
	char reason[REASON_SIZE];           /* why the latest lookup found no address; else "" */
};

/* Updates the addresses in ctx->settings, starts the lookup if it is due, and sends SEEN_AT. */
void public_address_run(struct public_address *state, struct context *ctx, const struct members *members,
        const struct peers *peers, const struct delegation *delegation);

/* Returns the monotonic time (ms) at which public_address_run() next has work, or NEVER_MS. */
int64_t public_address_deadline(const struct public_address *state, const struct context *ctx);

/* Makes the lookup due now. The answer of one in flight is dropped: the configured name may have changed. */
void public_address_refresh(struct public_address *state);

/* Stores the result of a JOB_HOST_LOOKUP, which is borrowed. A failed lookup changes no address. */
void public_address_on_result(
        struct public_address *state, const struct context *ctx, const struct job_result *result);
