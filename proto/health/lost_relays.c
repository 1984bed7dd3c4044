/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/lost_relays.h"

#include "proto/health/relay_health.h"

/*
 * Returns true if `friend` may be a relay that we forgot along with our state. Its card could be withheld by
 * whoever cut the link. A friend who was just added, or has not added us, is only unfinished setup.
 */
static bool may_be_forgotten_relay(
        const struct health_inputs *inputs, const struct friend *friend, const struct dial_target *target)
{
	return inputs->canaries->has_mx && friend->is_allowed && !friend->vpn_hosts.has_none &&
	       !target->is_new && target->error != DISCONNECT_UNKNOWN_TO_PEER;
}

static bool is_disconnected(const struct context *ctx, const struct dial_target *target)
{
	return target != NULL && ctx->now.mono_ms >= target->connected_until_ms;
}

/* Adds the connected relays that turn senders away. If no relay works, the fault is probably ours. */
static void count_failing(
        struct lost_relays *lost, const struct context *ctx, const struct health_inputs *inputs)
{
	struct relay_health relays[CARD_SELECTED_MAX];
	unsigned count = relay_health_list(ctx, inputs, relays), failing = 0;

	for (unsigned i = 0; i < count; i++) {
		lost->has_usable |= relays[i].is_usable;
		if (!is_disconnected(ctx, dialer_find(&inputs->peers->dialer, relays[i].relay->key)))
			failing += relay_health_diverts_senders(&relays[i]);
	}
	if (lost->has_usable)
		lost->count += failing;
}

struct lost_relays lost_relays_count(const struct context *ctx, const struct health_inputs *inputs)
{
	const struct settings *settings = ctx->settings;
	const struct member *self = inputs->members->self;
	struct lost_relays lost = {.count = 0};

	if (settings->domain_count == 0)
		return lost;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];
		const struct member *member = members_find(inputs->members, friend->key);
		const struct dial_target *target = dialer_find(&inputs->peers->dialer, friend->key);

		if (member == NULL || !is_disconnected(ctx, target))
			continue;
		if (member_selects(self, member))
			lost.count++;
		else if (!member_has_card(member) && may_be_forgotten_relay(inputs, friend, target))
			lost.unknown++;
	}
	count_failing(&lost, ctx, inputs);
	lost.count += lost.unknown;
	lost.total = (unsigned)(self->card.selected.length / KEY16_SIZE) + lost.unknown;
	return lost;
}

struct finding lost_relays_finding(const struct lost_relays *lost)
{
	if (lost->count < 2 || 2 * lost->count < lost->total)
		return plain_finding(FINDING_NONE);
	return (struct finding){.code = FINDING_RELAYS_NOT_CONNECTED,
	        .count = lost->count,
	        .detail = lost->has_usable ? "others_remain" : NULL};
}

static bool is_symptom(const struct lost_relays *lost, const struct finding *diagnosis)
{
	/* An unknown address in DNS may be a forgotten relay's, so don't advise deleting it. */
	if (diagnosis->code == FINDING_MX_ADDRESSES_WRONG || diagnosis->code == FINDING_NS_MISLEADS)
		return lost->unknown > 0 && !diagnosis->has_member && diagnosis->address.length > 0;
	if (diagnosis->code == FINDING_RELAY_FAILS)
		return lost->has_usable && finding_diverts_senders(diagnosis);
	return diagnosis->code == FINDING_RELAY_NOT_CONNECTED;
}

struct finding lost_relays_explain(const struct lost_relays *lost, struct finding diagnosis)
{
	struct finding cause = lost_relays_finding(lost);

	return cause.code != FINDING_NONE && is_symptom(lost, &diagnosis) ? cause : diagnosis;
}
