/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks the server's port, at each address of this machine, whether it relays for a stranger
 * (proto/upstream/open_relay.h).
 */
#pragma once

#include "agent/ingress/ingress.h"

struct open_relay_check_plan {
	bool families[UPSTREAM_FAMILIES]; /* which are tested */
	struct proxy_refusals *refusals;  /* is updated; borrowed until the end */
	unsigned refusals_max;            /* a proxy that has refused this often counts as refusing again */
};

struct open_relay_check_result {
	struct address *relaying; /* the addresses at which the server said 250 */
	unsigned relaying_count;
	unsigned refused_count;
	unsigned unanswered_count; /* addresses at which something listens, and has decided nothing */
	struct reason reason;      /* the reply that proves most, or the last failure */
};

/* Receives the result, borrowed. */
typedef void open_relay_check_done_fn(void *context, const struct open_relay_check_result *result);

/* Runs the test, and then calls `done`, perhaps from within this call. */
void open_relay_check_start(struct ingress *ingress, const struct open_relay_check_plan *plan,
        open_relay_check_done_fn *done, void *context);
