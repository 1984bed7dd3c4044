/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/canary_warnings.h"

#include "proto/health/relay_health.h"

void canary_warnings_add(struct survey *survey)
{
	const struct context *ctx = survey->ctx;
	const struct health_inputs *inputs = survey->inputs;
	struct relay_health relays[CARD_SELECTED_MAX];
	unsigned relay_count = relay_health_list(ctx, inputs, relays);

	for (unsigned i = 0; i < relay_count; i++) {
		const struct relay_health *health = &relays[i];
		const uint8_t *key = health->relay->key;

		if (health->evidence.state == EVIDENCE_BROKEN && !health->is_in_dns)
			survey_put(
			        survey, relay_health_finding(FINDING_RELAY_WITHDRAWN, key, health->failure));
	}
}
