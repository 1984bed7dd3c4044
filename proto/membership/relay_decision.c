/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/relay_decision.h"

#include "proto/membership/fail_open.h"

const char *const relay_condition_names[RELAY_CONDITIONS] = {
        [RELAY_CONDITION_NOT_SERVING] = "not_serving",
        [RELAY_CONDITION_GOOD] = "good",
        [RELAY_CONDITION_DRAINING] = "draining",
        [RELAY_CONDITION_NO_SESSION] = "no_session",
        [RELAY_CONDITION_MTA_DOWN] = "mta_down",
        [RELAY_CONDITION_CANARIES_FAIL] = "canaries_fail",
        [RELAY_CONDITION_UNTESTED] = "untested",
};

static enum relay_condition classify_relay(const struct relay_evidence *relay)
{
	/* Without a session, the card in which the relay agrees to serve us may be withheld. */
	if (!relay->is_serving)
		return relay->has_no_session ? RELAY_CONDITION_NO_SESSION : RELAY_CONDITION_NOT_SERVING;
	if (relay->is_draining)
		return RELAY_CONDITION_DRAINING;
	if (relay->has_no_session)
		return RELAY_CONDITION_NO_SESSION;
	if (relay->is_mta_down)
		return RELAY_CONDITION_MTA_DOWN;
	if (relay->fails_canaries)
		return RELAY_CONDITION_CANARIES_FAIL;
	return relay->awaits_canary ? RELAY_CONDITION_UNTESTED : RELAY_CONDITION_GOOD;
}

void relays_decide(const struct relay_evidence *evidence, unsigned count, struct relay_decision *decisions)
{
	unsigned serving = 0, failing = 0, untested = 0;

	for (unsigned i = 0; i < count; i++) {
		decisions[i].condition = classify_relay(&evidence[i]);
		serving += decisions[i].condition != RELAY_CONDITION_NOT_SERVING;
		failing += decisions[i].condition > RELAY_CONDITION_GOOD;
		untested += decisions[i].condition == RELAY_CONDITION_UNTESTED;
	}
	for (unsigned i = 0; i < count; i++) {
		enum relay_condition condition = decisions[i].condition;

		if (condition == RELAY_CONDITION_NOT_SERVING)
			decisions[i].is_excluded = true;
		else if (condition == RELAY_CONDITION_GOOD)
			decisions[i].is_excluded = false;
		else if (condition == RELAY_CONDITION_UNTESTED)
			decisions[i].is_excluded = can_exclude_failing(serving, failing);
		else
			decisions[i].is_excluded = can_exclude_failing(serving, failing - untested);
	}
}
