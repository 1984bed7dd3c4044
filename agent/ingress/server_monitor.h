/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probes the home's server, and records the results in `ingress->status`: is it up, does it accept
 * postmaster, can it see the original client, and does it listen on IPv6.
 */
#pragma once

#include "agent/ingress/ingress.h"

/* Starts a round of probes, unless no domain is claimed. None may be under way (`is_monitor_busy`). */
void server_monitor_run(struct ingress *ingress);

/* Records the result of a probe for postmaster, whether a relay or the ingress started it. */
void server_monitor_record(struct ingress *ingress, const struct exchange_result *result);

/* Checks the routing rule, and records the result. Returns false if no message could be passed on. */
bool server_monitor_check_rule(struct ingress *ingress);
