/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/defect_warnings.h"

#include "proto/util/alloc.h"

static const struct {
	enum finding_code here, reported;
} codes[DEFECTS] = {
        [DEFECT_SETTING_MISSING] = {FINDING_SETTING_MISSING, FINDING_RELAY_SETTING_MISSING},
        [DEFECT_RULES] = {FINDING_RULES_AFFECT_FRIENDS, FINDING_RELAY_HAS_RULES},
        [DEFECT_OUTBOUND_STUCK] = {FINDING_OUTBOUND_STUCK, FINDING_RELAY_OUTBOUND_STUCK},
        [DEFECT_QUEUE_STUCK] = {FINDING_QUEUE_STUCK, FINDING_RELAY_QUEUE_STUCK},
};

static struct finding *add(struct finding **list, unsigned *count, struct finding finding)
{
	struct finding *added = array_add(list, count, sizeof *added);

	*added = finding;
	return added;
}

static void list_own(
        const struct context *ctx, const struct health_inputs *inputs, struct finding **list, unsigned *count)
{
	const struct defect_inputs sources = {
	        inputs->members, inputs->peers, inputs->routes, inputs->queue, inputs->home_monitor};
	const struct defects *audited = &inputs->defects->audited;
	const struct outbound_stats *waiting = &inputs->queue->outbound;

	for (enum defect defect = DEFECT_SETTING_MISSING; defect < DEFECTS; defect++) {
		if (audited->has[defect])
			add(list, count, finding_make(codes[defect].here, NULL, audited->text[defect]));
	}
	if (inputs->defects->is_outbound_stuck)
		add(list, count, finding_make(FINDING_OUTBOUND_STUCK, NULL, waiting->reason))->count =
		        waiting->count;
	for (unsigned i = 0; i < inputs->routes->owner_count; i++) {
		const uint8_t *owner = inputs->routes->owners[i].member;
		const struct queue_stats *stuck = defect_stuck_queue(ctx, &sources, owner);

		if (stuck != NULL)
			add(list, count, finding_make(FINDING_QUEUE_STUCK, owner, stuck->reason))->count =
			        stuck->count;
	}
}

void defect_warnings_list(
        const struct context *ctx, const struct health_inputs *inputs, struct finding **list, unsigned *count)
{
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned relay_count = health_selected_relays(inputs, relays);

	list_own(ctx, inputs, list, count);
	for (unsigned i = 0; i < relay_count; i++) {
		const struct defects *reported = &health_report_of(inputs, relays[i])->defects;

		if (!health_is_heard(ctx, inputs, relays[i]))
			continue;
		for (enum defect defect = DEFECT_SETTING_MISSING; defect < DEFECTS; defect++) {
			if (reported->has[defect])
				add(list, count,
				        finding_make(codes[defect].reported, relays[i]->key,
				                reported->text[defect]));
		}
	}
}
