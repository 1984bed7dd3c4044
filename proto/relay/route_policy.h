/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route policy: the rules by which a relay accepts mail, as pure functions.
 * routes.c applies them; relay_reporter.c and core_view.c ask them
 * why a domain is not accepted.
 *
 * A friend's domain gets a route if route_policy_check_member() accepts the member that
 * claims it, and route_policy_check_domain() accepts the claim.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/relay/mx_monitor.h"
#include "proto/wire/message.h"

/*
 * A lease says until when a route accepts mail (SPEC 8.5). The times are wall-clock seconds, because a lease
 * outlasts restarts.
 */
struct lease {
	int64_t expires_s;
	/* When route_policy_check_member() and route_policy_check_domain() last both passed. */
	int64_t confirmed_s;
};

/*
 * Returns true if our friendship with `member`, which may be NULL, is known to have ended on either side
 * (SPEC 7.6). A friend whose card we lack may only be away.
 */
bool route_policy_is_former_friend(const struct context *ctx, const struct member *member);

/*
 * Sets `out` to the next hop for `member` (SPEC 8.8): the address from our
 * `friends` file, with port and pins from its card. Our own ingress is at 127.0.0.1, so it needs no VPN.
 *
 * Returns false, and leaves `out` alone, if the friendship is not mutual, the
 * card has no port or no pin, or a friend's address is our own.
 */
bool route_policy_next_hop(const struct context *ctx, const struct member *member, struct next_hop *out);

/*
 * Decides whether this relay serves `member` (SPEC 8.1). Returns ACCEPT_OK or ACCEPT_NO_HOME; or
 * ACCEPT_MX_ELSEWHERE if we don't relay, or the member is no mutual friend or doesn't select us.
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
 * Returns true if our MTA can deliver mail for `domain`, whose MX names `member`, by an ordinary MX lookup
 * (SPEC 8.6). The member must claim the domain and have a relay other than this one. Without a relay, its DNS
 * name resolves to the publishers (SPEC 10.5), which may include us; and an MTA that finds itself as the MX
 * bounces the mail as a loop.
 */
bool route_policy_can_deliver_by_mx(
        const struct members *members, const struct member *member, const char *domain);

/*
 * Returns how many routes one friend may have. The size of its card is no limit, because a route stays for a
 * while after the card has dropped the domain.
 */
unsigned route_policy_route_limit(const struct settings *settings);

/* Returns true if `messages` queued messages, of `kib` KiB in total, use up `quota` (SPEC 8.12). */
bool route_policy_is_over_quota(struct queue_quota quota, uint64_t messages, uint64_t kib);

/*
 * Extends a lease to 48 h once less than 36 h are left. Unless `is_confirmed`,
 * it ends 30 days after the last confirmation at the latest.
 *
 * Returns true if `expires_s` has changed. The caller must then persist it.
 */
bool lease_renew(struct lease *lease, int64_t now_s, bool is_confirmed);
