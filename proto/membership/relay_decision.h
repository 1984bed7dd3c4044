/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which of our relays our card excludes from DNS, and why (SPEC 11.6).
 *
 * All evidence is first-hand: our session with the relay, its card and beacon, and the canaries we sent. One
 * friend therefore cannot make another look broken by lying. It may be able to cut the link, so a silent
 * relay always counts toward the fail-open rule. Each publisher decides separately whether a relay is
 * reachable from the Internet.
 *
 * A relay counts as failing until its first canary arrives. However, adding a relay must not trigger the
 * fail-open rule and put a broken relay back in DNS, where it would bounce mail. If too few relays would
 * remain, untested ones are therefore kept first. A hostile relay gains nothing by staying untested, since it
 * could just as easily pass its canaries.
 *
 * Failing relays are not ranked any further, because a hostile relay can choose how it fails.
 *
 * No state, no I/O.
 */
#pragma once

#include <stdbool.h>

/* If several conditions apply, the first wins. All values after RELAY_CONDITION_GOOD count as failing. */
enum relay_condition {
	RELAY_CONDITION_NOT_SERVING, /* connected, but has not agreed to relay for us yet */
	RELAY_CONDITION_GOOD,        /* a canary arrived, or none can because no MX points to us */
	RELAY_CONDITION_DRAINING,
	RELAY_CONDITION_NO_SESSION,
	RELAY_CONDITION_MTA_DOWN,
	RELAY_CONDITION_CANARIES_FAIL,
	RELAY_CONDITION_UNTESTED,
	RELAY_CONDITIONS
};

/* Names used in JSON and the log, such as "no_session". */
extern const char *const relay_condition_names[RELAY_CONDITIONS];

/* Observations of one relay. */
struct relay_evidence {
	bool is_serving;  /* its card lists us under `serves`, or it is the local relay */
	bool is_draining; /* according to its beacon */
	bool has_no_session;
	bool is_mta_down; /* according to its beacon */
	bool fails_canaries;
	bool awaits_canary; /* see canary_monitor_awaits_first() */
};

struct relay_decision {
	enum relay_condition condition;
	bool is_excluded;
};

/* Fills `decisions` from `evidence`. Both have `count` entries: one for each relay that our card selects. */
void relays_decide(const struct relay_evidence *evidence, unsigned count, struct relay_decision *decisions);
