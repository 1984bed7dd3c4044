/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/relay_decision.h"

#include "proto/membership/half_rule.h"

const char *const standing_names[STANDINGS] = {
        [STANDING_NOT_SERVING] = "not_serving",
        [STANDING_GOOD] = "good",
        [STANDING_DRAINING] = "draining",
        [STANDING_NO_SESSION] = "no_session",
        [STANDING_MTA_DOWN] = "mta_down",
        [STANDING_CANARIES_FAIL] = "canaries_fail",
        [STANDING_NOT_RETESTED] = "not_retested",
};

static enum standing standing_of(const struct relay_evidence *relay)
{
	if (!relay->is_serving)
		return STANDING_NOT_SERVING;
	if (relay->is_draining)
		return STANDING_DRAINING;
	if (relay->has_no_session)
		return STANDING_NO_SESSION;
	if (relay->is_mta_down)
		return STANDING_MTA_DOWN;
	if (relay->fails_canaries)
		return STANDING_CANARIES_FAIL;
	return relay->was_left_out ? STANDING_NOT_RETESTED : STANDING_GOOD;
}

void relays_decide(const struct relay_evidence *evidence, unsigned count, struct relay_decision *decisions)
{
	unsigned serving = 0, failing = 0;

	for (unsigned i = 0; i < count; i++) {
		decisions[i].standing = standing_of(&evidence[i]);
		serving += decisions[i].standing != STANDING_NOT_SERVING;
		failing += decisions[i].standing > STANDING_GOOD;
	}
	for (unsigned i = 0; i < count; i++) {
		enum standing standing = decisions[i].standing;

		decisions[i].is_left_out = standing == STANDING_NOT_SERVING ||
		                           (standing > STANDING_GOOD && half_remains(serving, failing));
	}
}
