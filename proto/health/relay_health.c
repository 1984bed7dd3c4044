/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/relay_health.h"

#include "proto/health/outside_mail.h"

static void apply_canary_score(struct relay_health *health, const struct context *ctx,
        const struct health_inputs *inputs, const struct tested_relay *tested)
{
	const struct canary_score *score = &tested->score;

	health->evidence.at_ms = score->arrived_ms;
	health->is_untestable = !inputs->canaries->has_mx;
	if (score->is_broken) {
		health->evidence.state = EVIDENCE_BROKEN;
	} else if (canary_score_is_verified(score, ctx->now.mono_ms)) {
		health->evidence.state = EVIDENCE_VERIFIED;
	}
	if (health->evidence.state != EVIDENCE_VERIFIED && score->failing_ms != 0)
		health->failure = &score->failure;
	if (!score->is_broken && canary_monitor_has_port_conflict(tested, ctx->now.mono_ms)) {
		health->evidence.state = EVIDENCE_BROKEN;
		health->failure = &tested->arrival_while_down;
	}
	health->missed = canary_monitor_missed(inputs->canaries, tested->key);
}

/* A relay that is down is broken even if its last canary arrived. One that is still being set up is not. */
static enum evidence_state verdict_of(const struct relay_health *health)
{
	if (health->decision.condition == RELAY_CONDITION_NO_SESSION ||
	        (health->decision.condition == RELAY_CONDITION_MTA_DOWN && health->evidence.at_ms != 0))
		return EVIDENCE_BROKEN;
	if (health->evidence.state == EVIDENCE_VERIFIED && !health->is_connected)
		return EVIDENCE_UNTESTED;
	return health->evidence.state;
}

static bool uses_a_pool(const struct context *ctx, const struct health_inputs *inputs)
{
	for (unsigned i = 0; i < ctx->settings->domain_count; i++) {
		if (!health_uses_no_pool(ctx, inputs, ctx->settings->domains[i].text))
			return true;
	}
	return ctx->settings->domain_count == 0;
}

unsigned relay_health_list(const struct context *ctx, const struct health_inputs *inputs,
        struct relay_health list[CARD_SELECTED_MAX])
{
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned selected_count = health_selected_relays(inputs, relays), count = 0;
	bool is_pool_used = uses_a_pool(ctx, inputs);

	for (unsigned i = 0; i < selected_count; i++) {
		const struct member *relay = relays[i];
		const struct tested_relay *tested = canary_monitor_get(inputs->canaries, relay->key);
		struct relay_health *health = &list[count];

		if (!health_is_served_by(inputs, relay) || relay->public[FAMILY_IPV4].length == 0)
			continue;
		*health = (struct relay_health){.relay = relay,
		        .name_servers =
		                delegation_count_answers(inputs->delegation, &relay->public[FAMILY_IPV4]),
		        .is_connected = member_is_self(relay) || peers_up(inputs->peers, relay->key) != NULL,
		        .is_reached = health_is_reached(ctx, inputs, relay),
		        .has_backlog = health_report_of(inputs, relay)->queued_count > 0,
		        .decision = relay_list_get(inputs->relay_list, relay->key),
		        .messages = ingress_monitor_count(inputs->ingress, relay->key)};
		health->is_in_dns = (is_pool_used && health->name_servers > 0) ||
		                    domain_auditor_lists(inputs->auditor, NULL, &relay->public[FAMILY_IPV4]);
		if (!health->is_reached)
			health->outside_mail_s = outside_mail_time_s(ctx, inputs, relay);
		health->queue_lifetime_s = member_is_self(relay)
		                                   ? inputs->queue->lifetime_s
		                                   : health_report_of(inputs, relay)->lifetime_s;
		health->has_recent_outside_mail =
		        outside_mail_is_recent(ctx, inputs, relay, health->outside_mail_s);
		if (tested != NULL)
			apply_canary_score(health, ctx, inputs, tested);
		health->verdict = verdict_of(health);
		health->is_usable = health->is_connected && health->failure == NULL &&
		                    (health->has_recent_outside_mail ||
		                            !reachability_shows_unreachable(inputs->reachability, relay));
		count++;
	}
	return count;
}

struct finding relay_health_finding(
        enum finding_code code, const uint8_t *member, const struct canary_failure *failure)
{
	struct finding finding = finding_make(code, member, failure != NULL ? &failure->reply : NULL);

	if (failure != NULL)
		finding.canary = failure->outcome;
	return finding;
}

bool relay_health_diverts_senders(const struct relay_health *health)
{
	struct finding finding = relay_health_finding(FINDING_RELAY_FAILS, NULL, health->failure);

	return health->evidence.state == EVIDENCE_BROKEN && finding_diverts_senders(&finding);
}

bool relay_health_any_usable(const struct relay_health *list, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		if (list[i].is_in_dns && list[i].is_usable)
			return true;
	}
	return false;
}

const struct relay_health *relay_health_find_bypassed(const struct relay_health *list, unsigned count)
{
	const struct relay_health *silent = NULL;

	for (unsigned i = 0; i < count; i++) {
		if (!list[i].is_in_dns || list[i].evidence.state != EVIDENCE_BROKEN ||
		        list[i].failure->outcome != CANARY_UNREACHABLE)
			continue;
		if (silent != NULL)
			return NULL;
		silent = &list[i];
	}
	return relay_health_any_usable(list, count) ? silent : NULL;
}

struct finding relay_health_awaiting_mx(void)
{
	return finding_with_variant(plain_finding(FINDING_CANARY_PENDING), VARIANT_UNSENT);
}

/* How much a relay's state matters for the diagnosis, from least to most. */
enum concern {
	CONCERN_NONE,
	CONCERN_UNTESTABLE,
	CONCERN_UNREACHED,
	CONCERN_PENDING,
	CONCERN_DISCONNECTED,
	CONCERN_DIVERTS,
	CONCERN_BROKEN,
	CONCERN_BOUNCES
};

static enum concern concern_of(const struct relay_health *health)
{
	if (!health->is_in_dns)
		return CONCERN_NONE;
	if (health->evidence.state == EVIDENCE_VERIFIED)
		return health->is_reached || health->has_recent_outside_mail ? CONCERN_NONE
		                                                             : CONCERN_UNREACHED;
	if (health->evidence.state == EVIDENCE_UNTESTED)
		return health->is_untestable ? CONCERN_UNTESTABLE : CONCERN_PENDING;
	if (relay_health_diverts_senders(health))
		return health->is_connected ? CONCERN_DIVERTS : CONCERN_DISCONNECTED;
	return health->failure->outcome == CANARY_REFUSED ? CONCERN_BOUNCES : CONCERN_BROKEN;
}

/*
 * Returns true if a broken relay bounces or silently drops mail. A relay that is merely down only causes a
 * retry. If the relay has a backlog, the canary may just be queued behind spam that our server is slow to
 * reject.
 */
static bool loses_mail(const struct relay_health *health)
{
	enum canary_outcome outcome = health->failure->outcome;

	return outcome == CANARY_REFUSED || (outcome == CANARY_ACCEPTED && !health->has_backlog);
}

struct finding relay_health_diagnose(const struct relay_health *list, unsigned count)
{
	static const enum finding_code codes[] = {
	        [CONCERN_UNREACHED] = FINDING_RELAY_UNREACHED,
	        [CONCERN_PENDING] = FINDING_CANARY_PENDING,
	        [CONCERN_DISCONNECTED] = FINDING_RELAY_FAILS,
	        [CONCERN_DIVERTS] = FINDING_RELAY_FAILS,
	        [CONCERN_BROKEN] = FINDING_RELAY_FAILS,
	        [CONCERN_BOUNCES] = FINDING_RELAY_FAILS,
	};
	const struct relay_health *worst = NULL, *bypassed = relay_health_find_bypassed(list, count);
	bool is_any_in_dns = false, is_any_verified = false;
	unsigned broken_count = 0;
	struct finding finding;

	for (unsigned i = 0; i < count; i++) {
		is_any_in_dns |= list[i].is_in_dns;
		is_any_verified |= list[i].evidence.state == EVIDENCE_VERIFIED;
		broken_count += list[i].evidence.state == EVIDENCE_BROKEN;
		if (&list[i] != bypassed &&
		        concern_of(&list[i]) > (worst != NULL ? concern_of(worst) : CONCERN_NONE))
			worst = &list[i];
	}
	if (worst == NULL)
		return finding_make(is_any_in_dns ? FINDING_NONE : FINDING_CANARY_PENDING, NULL, NULL);
	if (concern_of(worst) == CONCERN_UNTESTABLE)
		return relay_health_awaiting_mx();
	finding = relay_health_finding(codes[concern_of(worst)], worst->relay->key, worst->failure);
	/* If no relay works or several fail, the problem is probably on our side, or on the VPN. */
	finding.is_removable = finding.code == FINDING_RELAY_FAILS && is_any_verified && broken_count == 1 &&
	                       !member_is_self(worst->relay) && loses_mail(worst);
	return finding;
}
