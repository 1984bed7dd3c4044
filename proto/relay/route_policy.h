/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route policy: pure functions that decide which mail a relay accepts. routes.c enforces them;
 * relay_reporter.c and core_view.c use them to explain why a domain is not accepted.
 *
 * A friend's domain gets a route if route_policy_check_member() accepts the claimant and
 * route_policy_check_domain() accepts the claim.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/relay/mx_monitor.h"
#include "proto/wire/message.h"

/* A lease limits how long a route accepts mail (SPEC 8.5). It survives restarts, so times are wall-clock. */
struct lease {
	int64_t expires_s;
	/* When route_policy_check_member() and route_policy_check_domain() last both passed. */
	int64_t confirmed_s;
};

/*
 * Returns true if either side is known to have ended our friendship with `member`, which may be NULL
 * (SPEC 7.6). A missing card is not enough, since the friend may just be offline.
 */
bool route_policy_is_former_friend(const struct context *ctx, const struct member *member);

/*
 * Sets `out` to the member's next hop (SPEC 8.8): the address from our `friends` file, and the port and pins
 * from its card. The local ingress is reached on 127.0.0.1, without the VPN.
 *
 * Returns false and leaves `out` unchanged if the friendship is not mutual, the card has no port or pin, or
 * the friend's address is the same as ours.
 */
bool route_policy_next_hop(const struct context *ctx, const struct member *member, struct next_hop *out);

/*
 * Decides whether this relay serves `member` (SPEC 8.1). Returns ACCEPT_MX_ELSEWHERE if we don't relay, or if
 * the member is not a mutual friend or has not selected us. Otherwise returns ACCEPT_OK or ACCEPT_NO_HOME.
 */
enum accept_status route_policy_check_member(const struct context *ctx, const struct member *member);

/*
 * Decides whether `domain` belongs to `member`: by the operator's static route
 * (SPEC 8.2), else by its MX (SPEC 8.3). `mx` is NULL if it is not monitored.
 * Returns ACCEPT_OK or one of ACCEPT_MX_*.
 */
enum accept_status route_policy_check_domain(const struct context *ctx, const struct mx_status *mx,
        const struct member *member, const char *domain);

/*
 * Returns true if our MTA can deliver mail for `domain`, whose MX points to `member`, by an ordinary MX
 * lookup (SPEC 8.6). The member must claim the domain and have a relay other than this one. Without a relay,
 * its DNS name resolves to the publishers (SPEC 10.5), which may include us; and an MTA that finds itself as
 * the MX bounces the mail as a loop.
 */
bool route_policy_can_deliver_by_mx(
        const struct members *members, const struct member *member, const char *domain);

/*
 * Returns the maximum number of routes per friend. The card size does not bound this, because routes linger
 * after a domain is dropped from the card.
 */
unsigned route_policy_route_limit(const struct settings *settings);

/* Returns true if `messages` queued messages, of `kib` KiB in total, use up `quota` (SPEC 8.12). */
bool route_policy_is_over_quota(struct queue_quota quota, uint64_t messages, uint64_t kib);

/*
 * Extends a lease to 48 h once less than 36 h remain, but never beyond 30 days after the last confirmation.
 *
 * Returns true if `expires_s` changed, in which case the caller must persist the lease.
 */
bool lease_renew(struct lease *lease, int64_t now_s, bool is_confirmed);
