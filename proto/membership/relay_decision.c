/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/relay_decision.h"

#include "proto/membership/fail_open.h"

const char *const relay_health_names[RELAY_HEALTH_STATES] = {
        [RELAY_HEALTH_NOT_SERVING] = "not_serving",
        [RELAY_HEALTH_GOOD] = "good",
        [RELAY_HEALTH_DRAINING] = "draining",
        [RELAY_HEALTH_NO_SESSION] = "no_session",
        [RELAY_HEALTH_MTA_DOWN] = "mta_down",
        [RELAY_HEALTH_CANARIES_FAIL] = "canaries_fail",
        [RELAY_HEALTH_UNTESTED] = "untested",
};

static enum relay_condition classify_relay(const struct relay_evidence *relay)
{
	if (!relay->is_serving)
		return RELAY_HEALTH_NOT_SERVING;
	if (relay->is_draining)
		return RELAY_HEALTH_DRAINING;
	if (relay->has_no_session)
		return RELAY_HEALTH_NO_SESSION;
	if (relay->is_mta_down)
		return RELAY_HEALTH_MTA_DOWN;
	if (relay->fails_canaries)
		return RELAY_HEALTH_CANARIES_FAIL;
	return relay->awaits_canary ? RELAY_HEALTH_UNTESTED : RELAY_HEALTH_GOOD;
}

void relays_decide(const struct relay_evidence *evidence, unsigned count, struct relay_decision *decisions)
{
	unsigned serving = 0, failing = 0, untested = 0;

	for (unsigned i = 0; i < count; i++) {
		decisions[i].standing = classify_relay(&evidence[i]);
		serving += decisions[i].standing != RELAY_HEALTH_NOT_SERVING;
		failing += decisions[i].standing > RELAY_HEALTH_GOOD;
		untested += decisions[i].standing == RELAY_HEALTH_UNTESTED;
	}
	for (unsigned i = 0; i < count; i++) {
		enum relay_condition standing = decisions[i].standing;

		if (standing == RELAY_HEALTH_NOT_SERVING)
			decisions[i].is_left_out = true;
		else if (standing == RELAY_HEALTH_GOOD)
			decisions[i].is_left_out = false;
		else if (standing == RELAY_HEALTH_UNTESTED)
			decisions[i].is_left_out = can_exclude_failing(serving, failing);
		else
			decisions[i].is_left_out = can_exclude_failing(serving, failing - untested);
	}
}
