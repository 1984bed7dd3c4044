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
        [STANDING_UNTESTED] = "untested",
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
	return relay->awaits_canary ? STANDING_UNTESTED : STANDING_GOOD;
}

void relays_decide(const struct relay_evidence *evidence, unsigned count, struct relay_decision *decisions)
{
	unsigned serving = 0, failing = 0, untested = 0;

	for (unsigned i = 0; i < count; i++) {
		decisions[i].standing = standing_of(&evidence[i]);
		serving += decisions[i].standing != STANDING_NOT_SERVING;
		failing += decisions[i].standing > STANDING_GOOD;
		untested += decisions[i].standing == STANDING_UNTESTED;
	}
	for (unsigned i = 0; i < count; i++) {
		enum standing standing = decisions[i].standing;

		if (standing == STANDING_NOT_SERVING)
			decisions[i].is_left_out = true;
		else if (standing == STANDING_GOOD)
			decisions[i].is_left_out = false;
		else if (standing == STANDING_UNTESTED)
			decisions[i].is_left_out = half_remains(serving, failing);
		else
			decisions[i].is_left_out = half_remains(serving, failing - untested);
	}
}
