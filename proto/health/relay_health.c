/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/relay_health.h"

static bool is_answered_by_a_name_server(const struct delegation *delegation, const struct member *relay)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		for (unsigned k = 0; k < server->own_address_count; k++) {
			if (address_compare(&server->own_addresses[k], &relay->public[FAMILY_IPV4]) == 0)
				return true;
		}
	}
	return false;
}

static void describe_trial(struct relay_health *health, const struct context *ctx,
        const struct health_inputs *inputs, const struct tested_relay *tested)
{
	const struct trial *trial = &tested->trial;

	health->evidence.at_ms = trial->arrived_ms;
	health->is_new = !trial->has_passed && !trial->is_broken && tested->evidence_ms == 0 &&
	                 inputs->canaries->can_test;
	health->is_untestable = trial->is_untestable;
	if (trial->is_broken) {
		health->evidence.state = EVIDENCE_BROKEN;
		health->is_in_dns |= is_answered_by_a_name_server(inputs->delegation, health->relay);
	} else if (trial_is_proven(trial, ctx->now.mono_ms)) {
		health->evidence.state = EVIDENCE_PROVEN;
	}
	if (health->evidence.state != EVIDENCE_PROVEN && trial->series.since_ms != 0)
		health->failure = &trial->series.last;
	health->missed = canary_monitor_missed(inputs->canaries, tested->key);
}

unsigned relay_health_list(const struct context *ctx, const struct health_inputs *inputs,
        struct relay_health list[CARD_SELECTED_MAX])
{
	struct zone_view view = {.members = inputs->members,
	        .delegation = inputs->delegation,
	        .reachability = inputs->reachability,
	        .is_mta_known = inputs->mta->is_known,
	        .is_mta_up = inputs->mta->is_up};
	struct relay_verdict verdicts[CARD_SELECTED_MAX];
	unsigned count = zone_relays(ctx, &view, inputs->members->self, verdicts);

	for (unsigned i = 0; i < count; i++) {
		const struct member *relay = verdicts[i].relay;
		const struct tested_relay *tested = canary_monitor_get(inputs->canaries, relay->key);

		list[i] = (struct relay_health){.relay = relay,
		        .is_in_dns = relay_is_published(&verdicts[i]),
		        .exclusion = verdicts[i].exclusion,
		        .messages = ingress_monitor_count(inputs->ingress, relay->key)};
		if (tested != NULL)
			describe_trial(&list[i], ctx, inputs, tested);
		else if (member_is_self(relay) && verdicts[i].meets[CRITERION_REACHED] && inputs->mta->is_up)
			list[i].evidence.state = EVIDENCE_PROVEN;
	}
	return count;
}

struct finding relay_health_finding(
        enum finding_code code, const uint8_t *member, const struct canary_failure *failure)
{
	struct finding finding = finding_make(code, member, failure != NULL ? failure->reply : NULL);

	if (failure != NULL) {
		finding.detail = canary_outcome_names[failure->outcome];
		finding.has_witness = true;
		memcpy(finding.witness, failure->sender, KEY_SIZE);
	}
	return finding;
}

/* How much a relay's state matters for the diagnosis, from least to most. */
enum concern { CONCERN_NONE, CONCERN_UNTESTABLE, CONCERN_PENDING, CONCERN_BROKEN, CONCERN_BOUNCES };

static enum concern concern_of(const struct relay_health *health)
{
	/* A new relay is about to enter DNS, so a diagnosis that ignores it would be stale in seconds. */
	if (health->is_new)
		return CONCERN_PENDING;
	if (!health->is_in_dns || health->evidence.state == EVIDENCE_PROVEN)
		return CONCERN_NONE;
	if (health->evidence.state == EVIDENCE_UNTESTED)
		return health->is_untestable ? CONCERN_UNTESTABLE : CONCERN_PENDING;
	return health->failure->outcome == CANARY_REFUSED ? CONCERN_BOUNCES : CONCERN_BROKEN;
}

struct finding relay_health_diagnose(const struct relay_health *list, unsigned count)
{
	static const enum finding_code codes[] = {
	        [CONCERN_UNTESTABLE] = FINDING_CANARY_UNSENT,
	        [CONCERN_PENDING] = FINDING_CANARY_PENDING,
	        [CONCERN_BROKEN] = FINDING_RELAY_FAILS,
	        [CONCERN_BOUNCES] = FINDING_RELAY_FAILS,
	};
	const struct relay_health *worst = NULL;
	bool is_any_in_dns = false;

	for (unsigned i = 0; i < count; i++) {
		is_any_in_dns |= list[i].is_in_dns;
		if (concern_of(&list[i]) > (worst != NULL ? concern_of(worst) : CONCERN_NONE))
			worst = &list[i];
	}
	if (worst == NULL)
		return finding_make(is_any_in_dns ? FINDING_NONE : FINDING_CANARY_PENDING, NULL, NULL);
	return relay_health_finding(codes[concern_of(worst)], worst->relay->key, worst->failure);
}
