/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/route_policy.h"

enum {
	HOUR_S = 60 * 60,
	LEASE_S = 48 * HOUR_S,
	RENEW_BELOW_S = 36 * HOUR_S, /* so a lease is written to disk twice a day */
	UNCONFIRMED_MAX_S = 30 * 24 * HOUR_S,
	KIB_PER_MIB = 1024,
};

bool route_policy_is_former_friend(const struct context *ctx, const struct member *member)
{
	if (member == NULL || !member_is_friend(member))
		return true;
	return member->is_friendship_over ||
	       (member_has_card(member) && !member_lists_friend(member, ctx->key));
}

bool route_policy_next_hop(const struct context *ctx, const struct member *member, struct next_hop *out)
{
	const struct friend *friend = settings_friend(ctx->settings, member->key);
	const struct home *home = &member->card.home;

	if (member_is_self(member) && ctx->settings->ingress.pin_count > 0) {
		*out = (struct next_hop){loopback_address, ctx->settings->ingress};
		return true;
	}
	if (friend == NULL || !member_is_mutual(member, ctx->key) || home->port == 0 || home->pin_count == 0)
		return false;
	if (address_compare(&friend->endpoint.address, &ctx->settings->vpn.address) == 0)
		return false;
	*out = (struct next_hop){.address = friend->endpoint.address, .home = *home};
	return true;
}

enum accept_status route_policy_check_member(const struct context *ctx, const struct member *member)
{
	bool is_relaying = ctx->settings->relay && !ctx->settings->observe;
	bool selects_us = sorted_set_contains(member->card.selected, KEY16_SIZE, ctx->key, KEY16_SIZE);
	struct next_hop next_hop;

	if (!is_relaying || !member_is_mutual(member, ctx->key) || !selects_us)
		return ACCEPT_MX_ELSEWHERE;
	if (!route_policy_next_hop(ctx, member, &next_hop))
		return ACCEPT_NO_HOME;
	return ACCEPT_OK;
}

enum accept_status route_policy_check_domain(const struct context *ctx, const struct mx_status *mx,
        const struct member *member, const char *domain)
{
	const uint8_t *accepted_from = settings_static_route(ctx->settings, domain);

	if (accepted_from != NULL)
		return memcmp(accepted_from, member->key, KEY_SIZE) == 0 ? ACCEPT_OK : ACCEPT_MX_OTHER_MEMBER;
	if (mx == NULL || mx->verdict == MX_VERDICT_UNKNOWN)
		return ACCEPT_MX_UNKNOWN;
	if (mx->verdict != MX_VERDICT_MEMBER)
		return ACCEPT_MX_ELSEWHERE;
	return mx_points_to_member(mx, member->key) ? ACCEPT_OK : ACCEPT_MX_OTHER_MEMBER;
}

bool route_policy_can_deliver_by_mx(
        const struct members *members, const struct member *member, const char *domain)
{
	struct bytes selected = member->card.selected;

	if (!member->is_member || member_is_self(member) || !domains_contain(member->card.domains, domain))
		return false;
	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(members, selected.data + offset);

		if (relay == NULL || member_is_self(relay))
			continue;
		if (relay == member || (members_are_friends(relay, member) && member_serves(relay, member)))
			return true;
	}
	return false;
}

unsigned route_policy_route_limit(const struct settings *settings)
{
	return DOMAINS_MAX / (settings->friend_count + 1);
}

bool route_policy_is_over_quota(struct queue_quota quota, uint64_t messages, uint64_t kib)
{
	return messages >= quota.messages || kib >= (uint64_t)quota.mib * KIB_PER_MIB;
}

bool lease_renew(struct lease *lease, int64_t now_s, bool is_confirmed)
{
	int64_t expires_s = now_s + LEASE_S;
	/* An expiry more than LEASE_S away means that the clock was set back, so renew then too. */
	bool is_due = lease->expires_s < now_s + RENEW_BELOW_S || lease->expires_s > expires_s;

	if (is_confirmed || lease->confirmed_s > now_s)
		lease->confirmed_s = now_s;
	if (expires_s > lease->confirmed_s + UNCONFIRMED_MAX_S)
		expires_s = lease->confirmed_s + UNCONFIRMED_MAX_S;
	if (!is_due || expires_s == lease->expires_s)
		return false;
	lease->expires_s = expires_s;
	return true;
}
