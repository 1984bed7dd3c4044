/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks the server's port, at each address of this machine, whether it relays for a stranger
 * (proto/upstream/open_relay.h).
 */
#pragma once

#include "agent/ingress/ingress.h"

struct relay_test_plan {
	bool families[WAY_FAMILIES];     /* which are tested */
	struct proxy_refusals *refusals; /* is updated; borrowed until the end */
	unsigned refusals_max;           /* a proxy that has refused this often counts as refusing again */
};

struct relay_test_result {
	struct address *relaying; /* the addresses at which the server said 250 */
	unsigned relaying_count;
	unsigned refused_count;
	unsigned unanswered_count; /* addresses at which something listens, and has decided nothing */
	struct reason reason;      /* the reply that proves most, or the last failure */
};

/* Receives the result, borrowed. */
typedef void relay_test_done_fn(void *context, const struct relay_test_result *result);

/* Runs the test, and then calls `done`, perhaps from within this call. */
void relay_test_start(
        struct ingress *ingress, const struct relay_test_plan *plan, relay_test_done_fn *done, void *context);
