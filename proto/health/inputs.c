/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/inputs.h"

#include <stdio.h>

unsigned health_selected_relays(
        const struct health_inputs *inputs, const struct member *relays[CARD_SELECTED_MAX])
{
	struct bytes selected = inputs->members->self->card.selected;
	unsigned count = 0;

	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(inputs->members, selected.data + offset);

		if (relay != NULL)
			relays[count++] = relay;
	}
	return count;
}

bool health_is_served_by(const struct health_inputs *inputs, const struct member *relay)
{
	return member_is_self(relay) || member_serves(relay, inputs->members->self);
}

bool health_serves_a_friend(const struct context *ctx, const struct health_inputs *inputs)
{
	const struct member *self = inputs->members->self;

	for (unsigned i = 0; i < ctx->settings->friend_count; i++) {
		const struct member *friend = members_find(inputs->members, ctx->settings->friends[i].key);

		if (friend != NULL && member_serves(self, friend))
			return true;
	}
	return false;
}

unsigned health_connected_count(const struct health_inputs *inputs)
{
	unsigned count = 0;

	for (unsigned i = 0; i < inputs->peers->count; i++)
		count += inputs->peers->list[i]->is_up;
	return count;
}

bool health_is_unreachable(const struct health_inputs *inputs, const uint8_t friend[KEY_SIZE])
{
	const struct dial_target *target = dialer_find(&inputs->peers->dialer, friend);

	if (target == NULL || peers_up(inputs->peers, friend) != NULL)
		return false;
	return target->error == DISCONNECT_TIMEOUT || target->error == DISCONNECT_NO_ROUTE ||
	       target->error == DISCONNECT_SILENT;
}

bool health_is_online(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *member)
{
	int64_t silence_ms = HEALTH_SILENCE_MS + (int64_t)inputs->members->count * HEALTH_BEACON_SPACING_MS;

	if (member->last_seen_ms != 0 && ctx->now.mono_ms <= member->last_seen_ms + silence_ms)
		return true;
	return peers_up(inputs->peers, member->key) != NULL;
}

bool health_has_online_publisher(const struct context *ctx, const struct health_inputs *inputs)
{
	for (unsigned i = 0; i < inputs->delegation->publisher_count; i++) {
		const struct member *publisher =
		        members_find(inputs->members, inputs->delegation->publishers[i]);

		if (publisher != NULL && !member_is_self(publisher) &&
		        health_is_online(ctx, inputs, publisher))
			return true;
	}
	return false;
}

bool health_is_publisher(const struct health_inputs *inputs, const uint8_t key[KEY_SIZE])
{
	return sorted_set_contains(delegation_publishers(inputs->delegation), KEY_SIZE, key, KEY_SIZE);
}

bool health_is_reached(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *relay)
{
	if (probe_result_is_verified(reachability_get(inputs->reachability, relay, FAMILY_IPV4)))
		return true;
	if (reachability_shows_unreachable(inputs->reachability, relay))
		return false;
	if (relay_is_reported_reachable(ctx, inputs->members, inputs->delegation, relay))
		return true;
	if (member_is_self(relay) && inputs->host->new_public_address.length > 0)
		return false;
	if (inputs->delegation->publisher_count <= 1)
		return member_is_self(relay) && ctx->settings->publish;
	return health_is_publisher(inputs, relay->key) &&
	       relay_witnessed_reach(ctx, inputs->members, inputs->delegation, relay) == REACH_REACHED;
}

bool health_has_address(const struct member *member, const struct address *address)
{
	return address_compare(&member->public[FAMILY_IPV4], address) == 0 ||
	       address_compare(&member->public[FAMILY_IPV6], address) == 0;
}

bool health_has_lost_address(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *relay)
{
	if (member_is_self(relay))
		return inputs->host->new_public_address.length != 0 && !health_is_reached(ctx, inputs, relay);
	return reachability_get(inputs->reachability, relay, FAMILY_IPV4)->reach == REACH_WRONG_HOST;
}

bool health_has_lost_given_address(const struct context *ctx, const struct health_inputs *inputs,
        const struct member *relay, const struct address *address)
{
	if (address->length == ADDRESS_V4_BYTES)
		return health_has_lost_address(ctx, inputs, relay);
	return reachability_get(inputs->reachability, relay, FAMILY_IPV6)->reach == REACH_WRONG_HOST;
}

bool health_both_behind_nat(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *friend)
{
	enum { TIMEOUTS_MIN = 3 };
	const struct settings *settings = ctx->settings;
	const struct friend *listed = settings_friend(settings, friend->key);
	const struct dial_target *target = dialer_find(&inputs->peers->dialer, friend->key);
	const struct card *card = &friend->card;

	if (listed == NULL || target == NULL || peers_up(inputs->peers, friend->key) != NULL)
		return false;
	if (settings->vpn_key.length == 0 || settings->public4.length > 0 ||
	        settings->public_source != ADDRESS_FIXED)
		return false;
	/* Any response, even a refused connection, shows that the VPN link works. */
	if (target->error != DISCONNECT_TIMEOUT && target->error != DISCONNECT_NO_ROUTE)
		return false;
	if (!member_has_card(friend))
		return listed->vpn_hosts.has_none && settings->public6.length == 0;
	if (card->public4.length > 0 || card->has_dynamic_address)
		return false;
	if (card->public6.length == 0 && settings->public6.length == 0)
		return true;
	return target->failures >= TIMEOUTS_MIN && member_is_alive(friend, ctx->now.mono_ms) &&
	       member_lists_friend(friend, ctx->key);
}

const struct relay_report *health_report_of(const struct health_inputs *inputs, const struct member *relay)
{
	static const struct relay_report empty;
	const struct relay_report *report = relay_status_get(inputs->relay_status, relay->key);

	return report != NULL ? report : &empty;
}

uint64_t health_reported_count(
        const struct health_inputs *inputs, const struct member *relay, const char *domain)
{
	const struct relay_report *report = health_report_of(inputs, relay);

	for (unsigned i = 0; i < report->queued_count; i++) {
		if (strcmp(report->queued[i].domain, domain) == 0)
			return report->queued[i].count;
	}
	return 0;
}

bool health_has_current_report(
        const struct context *ctx, const struct health_inputs *inputs, const struct member *relay)
{
	if (ingress_monitor_has_just_recovered(inputs->ingress, ctx->now) &&
	        health_report_of(inputs, relay)->is_home_failing)
		return false;
	return health_is_online(ctx, inputs, relay) && relay->beacon.mail_up;
}

bool health_reports_delivery_failure(const struct context *ctx, const struct health_inputs *inputs,
        const struct member *relay, struct reason *reason)
{
	const struct member *self = inputs->members->self;
	const struct relay_report *report = health_report_of(inputs, relay);

	if (relay == self || !member_serves(relay, self) || !health_has_current_report(ctx, inputs, relay) ||
	        !report->is_home_failing)
		return false;
	*reason = NO_REASON;
	for (unsigned i = 0; !reason_is_set(reason) && i < report->queued_count; i++)
		*reason = report->queued[i].reason;
	return true;
}

const char *health_delivery_detail(const struct health_inputs *inputs, const struct member *relay)
{
	const struct relay_report *report = health_report_of(inputs, relay);

	for (unsigned i = 0; i < report->queued_count; i++) {
		if (report->queued[i].deferral == DEFERRAL_REPLY)
			return "replied";
	}
	return NULL;
}

bool health_uses_no_pool(const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct mx_status *mx = mx_monitor_get(inputs->mx_monitor, domain);

	return ctx->settings->pool_count == 0 ||
	       (mx != NULL && mx->is_static && mx_points_to_member(mx, ctx->key));
}

struct mx_record health_mx_record(const struct mx_status *status)
{
	struct mx_record record = {0};

	if (status == NULL)
		return record;
	record.preference = status->preference;
	snprintf(record.host, sizeof record.host, "%s", status->host);
	return record;
}

bool health_relays_for_friends(const struct context *ctx, const struct health_inputs *inputs)
{
	return inputs->routes->count > 0 || health_serves_a_friend(ctx, inputs);
}
