/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/canary_warnings.h"

#include "proto/health/relay_health.h"

/*
 * Warns of our relays that were taken out of DNS because canaries fail, and of those that deliver canaries
 * but no real mail.
 */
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
		/*
		 * A relay's own report that it cannot deliver is more specific, so it replaces this warning.
		 */
		if (health->evidence.state == EVIDENCE_BROKEN && !health->is_in_dns &&
		        !health_reports_no_delivery(ctx, inputs, health->relay, reason))
			survey_put(
			        survey, relay_health_finding(FINDING_RELAY_WITHDRAWN, key, health->failure));
	}
}

/*
 * Returns true if a known fault explains why the friend's canaries fail here: our MTA is down, was down at
 * the time or cannot list its queue; or the friend's home is failing or over quota.
 */
static bool has_known_cause(
        const struct health_inputs *inputs, const struct member *friend, const struct canary_failure *failure)
{
	const struct home_state *home = home_monitor_get(inputs->home_monitor, friend->key);
	const struct route_owner *owner = routes_find_owner(inputs->routes, friend->key);

	if (!inputs->mta->is_up || failure->at_ms < inputs->mta->since_ms || inputs->queue->is_blind)
		return true;
	return (home != NULL && home->is_failing) || (owner != NULL && owner->is_over_quota);
}

/*
 * Chooses the warning for a failed canary. One that never reached our MTA gets its own code, because the
 * operator would not find it in the MTA's log.
 */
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
		if (failure != NULL && !has_known_cause(inputs, friend, failure))
			survey_put(survey,
			        relay_health_finding(complaint_code(failure->outcome), friend->key, failure));
	}
}

void canary_warnings_add(struct survey *survey)
{
	check_own_relays(survey);
	check_complaints(survey);
}
