/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The member's decision: which of its relays its card marks as left out of DNS, and why (SPEC 11.6).
 *
 * All evidence is first-hand: our session with the relay, the relay's own card and beacon, and the canaries
 * that we have sent ourselves. So no friend can make another look broken. Whether the Internet reaches a
 * relay is for each publisher to decide.
 *
 * A relay fails until its first canary has arrived. But a new relay must not bring a broken one back into
 * DNS, where mail would bounce. So if too few would remain, the untested relays are kept before the others
 * are. A hostile relay gains nothing by staying untested: it could as well pass its canaries.
 *
 * Rejected: further ranks among the failing relays, to fill up half of the list with the least harmful. Each
 * needed a guard against relays that choose how they fail.
 *
 * No state, no I/O.
 */
#pragma once

#include <stdbool.h>

/* One status for each relay. If several apply, the first counts. All after RELAY_CONDITION_GOOD mean "it
 * fails".
 */
enum relay_condition {
	RELAY_CONDITION_NOT_SERVING, /* we ask it to relay, and it has not agreed yet: it is no relay of ours
	                              */
	RELAY_CONDITION_GOOD,        /* a canary has arrived, or none can because no MX names us */
	RELAY_CONDITION_DRAINING,
	RELAY_CONDITION_NO_SESSION,
	RELAY_CONDITION_MTA_DOWN,
	RELAY_CONDITION_CANARIES_FAIL,
	RELAY_CONDITION_UNTESTED,
	RELAY_CONDITIONS
};

/* The name of each status in JSON and the log, such as "no_session". */
extern const char *const relay_condition_names[RELAY_CONDITIONS];

/* What we know of one relay. doc/dev/limits.md says how long a fault lasts before it counts. */
struct relay_evidence {
	bool is_serving;  /* its card lists us under `serves`, or it is our own relay */
	bool is_draining; /* by its beacon */
	bool has_no_session;
	bool is_mta_down; /* by its beacon */
	bool fails_canaries;
	bool awaits_canary; /* see canary_monitor_awaits_first() */
};

struct relay_decision {
	enum relay_condition condition;
	bool is_left_out;
};

/* Fills `decisions` from `evidence`. Both have `count` entries: one for each relay that our card selects. */
void relays_decide(const struct relay_evidence *evidence, unsigned count, struct relay_decision *decisions);
