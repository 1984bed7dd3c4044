/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay health: the state of each relay that serves us, for `status`, the path checks and the warnings.
 *
 * A friend's relay is proven by a canary, our own MTA by the reachability probe. Whether a relay is in DNS is
 * computed as a publisher would; one that is broken also counts as in DNS while a name server still gives
 * its address.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

/* Pointers are borrowed from the inputs. */
struct relay_health {
	const struct member *relay;
	bool is_in_dns;
	enum exclusion exclusion;             /* why a publisher leaves it out, if it does */
	struct evidence evidence;             /* `at_ms`: when its last canary arrived */
	bool is_new;                          /* its first canaries have no result yet */
	bool is_untestable;                   /* nobody can send it a canary */
	const struct canary_failure *failure; /* why it is not proven; NULL: it is, or nothing is known */
	uint64_t messages;                    /* real messages it brought in the last RELAY_COUNT_DAYS */
	uint64_t missed;                      /* the result of canary_monitor_missed() */
};

/* Describes the relays that our card selects and that serve us, in the card's order. Returns their number. */
unsigned relay_health_list(const struct context *ctx, const struct health_inputs *inputs,
        struct relay_health list[CARD_SELECTED_MAX]);

/* Returns a finding with `code` about `member` (a key), that describes `failure`, which may be NULL. */
struct finding relay_health_finding(
        enum finding_code code, const uint8_t *member, const struct canary_failure *failure);

/*
 * Returns FINDING_NONE if each relay that is in DNS is proven, and none is new. Otherwise the gravest of
 * FINDING_RELAY_FAILS, FINDING_CANARY_PENDING and FINDING_CANARY_UNSENT.
 */
struct finding relay_health_diagnose(const struct relay_health *list, unsigned count);
