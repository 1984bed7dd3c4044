/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/canary_warnings.h"

#include "proto/health/relay_health.h"

/* Warns of our relays that have left DNS for want of canaries, or that pass only those. */
static void check_own_relays(struct survey *survey)
{
	const struct context *ctx = survey->ctx;
	const struct health_inputs *inputs = survey->inputs;
	struct relay_health relays[CARD_SELECTED_MAX];
	unsigned relay_count = relay_health_list(ctx, inputs, relays);

	for (unsigned i = 0; i < relay_count; i++) {
		const struct relay_health *health = &relays[i];
		const uint8_t *key = health->relay->key;
		char reason[REASON_SIZE];

		if (health->missed > 0)
			survey_add(survey, FINDING_RELAY_BRINGS_NO_MAIL, key, NULL)->count = health->missed;
		/* If the relay itself reports that it cannot deliver, that says more. */
		if (health->evidence.state == EVIDENCE_BROKEN && !health->is_in_dns &&
		        !health_reports_no_delivery(ctx, inputs, health->relay, reason))
			survey_put(
			        survey, relay_health_finding(FINDING_RELAY_WITHDRAWN, key, health->failure));
	}
}

/* Returns true if another warning of this server explains the friend's report, or did when it came. */
static bool has_known_cause(const struct context *ctx, const struct health_inputs *inputs,
        const struct member *friend, const struct canary_failure *failure)
{
	const struct home_state *home = home_monitor_get(inputs->home_monitor, friend->key);
	const struct route_owner *owner = routes_find_owner(inputs->routes, friend->key);

	if (!inputs->mta->is_up || failure->at_ms < inputs->mta->since_ms)
		return true;
	if (failure->outcome == CANARY_WRONG_TLS_KEY && !mta_shows_mx_key(inputs->mta, ctx->settings))
		return true;
	return (home != NULL && home->is_failing) || (owner != NULL && owner->is_over_quota);
}

/* A canary that has not reached our MTA is not in its log. */
static enum finding_code complaint_code(enum canary_outcome outcome)
{
	bool has_missed_mta = outcome == CANARY_UNREACHABLE || outcome == CANARY_WRONG_HOST;

	return has_missed_mta ? FINDING_CANARIES_CANNOT_CONNECT : FINDING_CANARIES_FAIL_HERE;
}

/* Warns of the friends who report that their canaries fail here. */
static void check_complaints(struct survey *survey)
{
	const struct context *ctx = survey->ctx;
	const struct health_inputs *inputs = survey->inputs;
	for (unsigned i = 0; i < ctx->settings->friend_count; i++) {
		const struct member *friend = members_find(inputs->members, ctx->settings->friends[i].key);
		const struct canary_failure *failure;

		if (friend == NULL)
			continue;
		failure = canary_feedback_complaint(inputs->canary_feedback, ctx, inputs->members, friend);
		if (failure != NULL && !has_known_cause(ctx, inputs, friend, failure))
			survey_put(survey,
			        relay_health_finding(complaint_code(failure->outcome), friend->key, failure));
	}
}

void canary_warnings_add(struct survey *survey)
{
	check_own_relays(survey);
	check_complaints(survey);
}
