/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/warnings/summary.h"

/*
 * Returns the diagnosis of a domain in `state`, or NULL. Prefers the domain that fails at the latest stage,
 * because it is further along in setup and its mail may already depend on us.
 */
static const struct finding *worst_diagnosis(const struct path_checks *checks, enum evidence_state state)
{
	const struct finding *worst = NULL;

	for (unsigned i = 0; i < checks->count; i++) {
		const struct finding *diagnosis = &checks->list[i].diagnosis;

		if (checks->list[i].state != state || checks->list[i].step != SETUP_NONE)
			continue;
		if (worst == NULL || finding_stage(diagnosis) > finding_stage(worst))
			worst = diagnosis;
	}
	return worst;
}

/* Returns a warning severe enough to make the overall state HEALTH_FAILING, or NULL. */
static const struct finding *worst_warning(const struct warnings *warnings)
{
	for (unsigned i = 0; i < warnings->count; i++) {
		const struct finding *warning = &warnings->list[i];

		if (finding_type(warning->code)->severity == SEVERITY_FAILING)
			return warning;
	}
	return NULL;
}

static bool needs_action(const struct warnings *warnings)
{
	for (unsigned i = 0; i < warnings->count; i++) {
		if (finding_type(warnings->list[i].code)->severity >= SEVERITY_ACTION)
			return true;
	}
	return false;
}

static const struct finding *find_code(const struct warnings *warnings, enum finding_code code)
{
	for (unsigned i = 0; i < warnings->count; i++) {
		if (warnings->list[i].code == code)
			return &warnings->list[i];
	}
	return NULL;
}

/* Summarizes domains that are all either working or in setup. The earliest step comes first. */
static struct health_summary summarize_domains(const struct path_checks *checks)
{
	struct health_summary summary = {.state = HEALTH_MAIL_ARRIVES};

	for (unsigned i = 0; i < checks->count; i++) {
		const struct path_check *check = &checks->list[i];

		if (check->step != SETUP_NONE && (summary.step == SETUP_NONE || check->step < summary.step))
			summary = (struct health_summary){
			        check->state == EVIDENCE_BROKEN ? HEALTH_UNCONFIGURED : HEALTH_UNTESTED,
			        &check->diagnosis, check->step};
	}
	return summary;
}

/*
 * Summarizes a server that has no domains and relays for nobody. It is not in setup if it may have lost its
 * role: mail is arriving for a domain that it lacks, or it is a relay that cannot reach its friends.
 */
static struct health_summary summarize_unused(
        const struct warnings *warnings, const struct settings *settings, const struct health_inputs *inputs)
{
	struct health_summary summary = {.state = HEALTH_UNCONFIGURED};

	if (find_code(warnings, FINDING_DOMAIN_UNCLAIMED) != NULL)
		return summary;
	if (settings->friend_count == 0) {
		summary.step = SETUP_FRIEND;
		summary.cause = find_code(warnings, FINDING_NO_FRIENDS);
	} else if (!settings->relay) {
		summary.step = SETUP_DOMAIN;
	} else if (warnings->awaits_first_friend ||
	           health_connected_count(inputs) == settings->friend_count) {
		summary.step = SETUP_FIRST_USE;
		summary.cause = find_code(warnings, FINDING_FRIEND_NOT_CONNECTED);
	}
	return summary;
}

struct health_summary health_summarize(const struct warnings *warnings, const struct context *ctx,
        const struct health_inputs *inputs, const struct path_checks *checks)
{
	struct health_summary summary = {
	        .state = HEALTH_UNCONFIGURED, .cause = worst_diagnosis(checks, EVIDENCE_BROKEN)};
	const struct finding *untested = worst_diagnosis(checks, EVIDENCE_UNTESTED);
	bool is_used = health_relays_for_friends(ctx, inputs);

	if (summary.cause == NULL)
		summary.cause = worst_warning(warnings);
	if (summary.cause != NULL)
		summary.state = HEALTH_FAILING;
	else if (untested != NULL)
		summary = (struct health_summary){
		        HEALTH_UNTESTED, warnings_root_cause(warnings, ctx, inputs, untested), SETUP_NONE};
	else if (checks->count > 0)
		summary = summarize_domains(checks);
	else if (ctx->settings->drain && !ctx->settings->relay)
		summary = (struct health_summary){
		        HEALTH_NEEDS_ATTENTION, find_code(warnings, FINDING_LEAVING), SETUP_NONE};
	else if ((is_used || ctx->settings->publish) && needs_action(warnings))
		summary.state = HEALTH_NEEDS_ATTENTION;
	else if (is_used && ctx->settings->relay)
		summary.state = HEALTH_RELAYING;
	else if (ctx->settings->publish)
		summary.state = HEALTH_PUBLISHING;
	else if (!is_used)
		summary = summarize_unused(warnings, ctx->settings, inputs);
	return summary;
}
