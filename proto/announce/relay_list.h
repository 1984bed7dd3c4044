/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Gathers the evidence about each selected relay, passes it to relay_decision.h, and stores the decisions for
 * our card and for `meshctl status` (SPEC 11.6).
 *
 * Log events: EVENT_RELAY_LISTED, EVENT_RELAY_UNLISTED.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/canary/canary_monitor.h"
#include "proto/membership/relay_decision.h"
#include "proto/peer/peers.h"

struct listed_relay {
	uint8_t key[KEY_SIZE];
	struct relay_decision decision;
};

/* Zero-initialize before use. */
struct relay_list {
	struct listed_relay relays[CARD_SELECTED_MAX]; /* sorted by key */
	unsigned count;
	uint8_t wanted[CARD_SELECTED_MAX][KEY16_SIZE]; /* relays that we want in DNS, sorted */
	unsigned wanted_count;
	uint64_t generation; /* incremented when a decision changes */
	int64_t decided_ms;  /* when relay_list_run() last ran (monotonic) */
};

/* Returns the decision for a relay. An unselected relay is reported as not serving us. */
struct relay_decision relay_list_get(const struct relay_list *list, const uint8_t key[KEY_SIZE]);

/* Recomputes the decisions. Call after canary_monitor_run(). */
void relay_list_run(struct relay_list *list, struct context *ctx, const struct members *members,
        const struct peers *peers, const struct canary_monitor *canaries);

/* Returns the monotonic time (ms) at which a lost session starts to count against its relay, or NEVER_MS. */
int64_t relay_list_deadline(const struct relay_list *list, const struct peers *peers);
