/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/defect_warnings.h"

/* The finding for each defect: `here` if our own MTA has it, `reported` if one of our relays reports it. */
static const struct {
	enum finding_code here, reported;
} codes[DEFECTS] = {
        [DEFECT_SETTING_MISSING] = {FINDING_SETTING_MISSING, FINDING_RELAY_SETTING_MISSING},
        [DEFECT_RULES] = {FINDING_RULES_AFFECT_FRIENDS, FINDING_RELAY_HAS_RULES},
        [DEFECT_OUTBOUND_STUCK] = {FINDING_OUTBOUND_STUCK, FINDING_RELAY_OUTBOUND_STUCK},
        [DEFECT_QUEUE_STUCK] = {FINDING_QUEUE_STUCK, FINDING_RELAY_QUEUE_STUCK},
};

static void check_own(struct survey *survey)
{
	const struct context *ctx = survey->ctx;
	const struct health_inputs *inputs = survey->inputs;
	const struct defect_inputs sources = {
	        inputs->members, inputs->peers, inputs->routes, inputs->queue, inputs->home_monitor};
	const struct defects *audited = &inputs->defects->audited;
	const struct outbound_stats *waiting = &inputs->queue->outbound;

	for (enum defect defect = DEFECT_SETTING_MISSING; defect < DEFECTS; defect++) {
		if (audited->has[defect])
			survey_add(survey, codes[defect].here, NULL, audited->text[defect]);
	}
	if (inputs->defects->is_outbound_stuck)
		survey_add(survey, FINDING_OUTBOUND_STUCK, NULL, waiting->reason)->count = waiting->count;
	for (unsigned i = 0; i < inputs->routes->owner_count; i++) {
		const uint8_t *owner = inputs->routes->owners[i].member;
		const struct queue_stats *stuck = defect_stuck_queue(ctx, &sources, owner);

		if (stuck != NULL)
			survey_add(survey, FINDING_QUEUE_STUCK, owner, stuck->reason)->count = stuck->count;
	}
}

void defect_warnings_add(struct survey *survey)
{
	const struct context *ctx = survey->ctx;
	const struct health_inputs *inputs = survey->inputs;
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned relay_count = health_selected_relays(inputs, relays);

	check_own(survey);
	for (unsigned i = 0; i < relay_count; i++) {
		const struct defects *reported = &health_report_of(inputs, relays[i])->defects;

		if (!health_is_heard(ctx, inputs, relays[i]))
			continue;
		for (enum defect defect = DEFECT_SETTING_MISSING; defect < DEFECTS; defect++) {
			if (reported->has[defect])
				survey_add(survey, codes[defect].reported, relays[i]->key,
				        reported->text[defect]);
		}
	}
}
