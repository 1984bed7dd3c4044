/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Counts the relays that are lost: we cannot connect to them, or they turn senders away. Losing many at once
 * is a single problem, and may be the only sign that a friend is capturing our mail by cutting links or
 * overloading the other relays (SPEC 16.5).
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

struct lost_relays {
	unsigned count;
	unsigned unknown; /* those of `count` whose cards we lack, as after losing our state */
	unsigned total;   /* all our relays, lost or not */
	bool has_usable;  /* some relay still works; otherwise only disconnected relays are counted */
};

/* Counts the selected relays, and the allowed friends that may be relays. All zero without a local domain. */
struct lost_relays lost_relays_count(const struct context *ctx, const struct health_inputs *inputs);

/* Returns FINDING_RELAYS_NOT_CONNECTED if at least two relays and at least half are lost, else FINDING_NONE.
 */
struct finding lost_relays_finding(const struct lost_relays *lost);

/* Returns lost_relays_finding() if there is one and `diagnosis` is a symptom of it, otherwise `diagnosis`. */
struct finding lost_relays_explain(const struct lost_relays *lost, struct finding diagnosis);
