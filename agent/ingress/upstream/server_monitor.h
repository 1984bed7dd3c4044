/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probes the home's server, and records the results in `ingress->status`: is it up, does it accept
 * postmaster at each domain, can it see the original client, also by IPv6, and does a port proxy make it an
 * open relay. No result keeps a message from being tried.
 */
#pragma once

#include "agent/ingress/upstream/upstream.h"

/* Call it every second. Returns true if a round of probes was due; it starts if a domain is claimed. */
bool server_monitor_tick(struct ingress *ingress);

/* Makes a round due that asks for each domain, and has the next ones come at the short interval. */
void server_monitor_refresh(struct ingress *ingress);

/* Probes postmaster at `domain` from this machine's own address. `done` is called as by upstream_start(). */
void server_monitor_probe(struct ingress *ingress, const char *domain, upstream_done_fn *done, void *context);

/* Records the result of a probe for postmaster, whether a relay or the ingress started it. */
void server_monitor_record(struct ingress *ingress, const struct exchange_result *result);

/*
 * Checks whether the server can see original client addresses, and records the result. Returns false if no
 * message can be passed on; see visibility_stops_mail().
 */
bool server_monitor_check_transparency(struct ingress *ingress);
