/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests whether the mail server is an open relay on any local address (proto/upstream/open_relay.h).
 */
#pragma once

#include "agent/ingress/ingress.h"

struct open_relay_check_plan {
	bool families[UPSTREAM_FAMILIES]; /* address families to test */
	struct proxy_refusals *refusals;  /* borrowed and updated until the check completes */
	unsigned refusals_max;            /* assume a proxy is safe after this many rejections */
	struct address vpn_client;        /* if set, tests only our VPN address, from this address */
};

struct open_relay_check_result {
	struct address *relaying; /* addresses where the server replied 250 */
	unsigned relaying_count;
	unsigned refused_count;
	unsigned unanswered_count; /* addresses with a listener but no conclusive reply */
	struct reason reason;      /* from a relaying address, else an unanswered one, else the last */
};

/* Receives the result, borrowed. */
typedef void open_relay_check_done_fn(void *context, const struct open_relay_check_result *result);

/* Runs the check, then calls `done`, possibly synchronously. */
void open_relay_check_start(struct ingress *ingress, const struct open_relay_check_plan *plan,
        open_relay_check_done_fn *done, void *context);
