/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probes the mail server and records in `ingress->status` whether it is up, accepts postmaster at each
 * domain, sees original client addresses (IPv4 and IPv6), and is an open relay because of a port proxy.
 * Delivery is attempted whatever the results, except for live mail after a long silence (silence.h).
 */
#pragma once

#include "agent/ingress/upstream/upstream.h"

/* Call once a second. Returns true if a probe round was due. Rounds are skipped without a local domain. */
bool server_monitor_tick(struct ingress *ingress);

/* Call when the server does not accept a real recipient or message. Makes probes more frequent. */
void server_monitor_on_failed_mail(struct ingress *ingress);

/* Schedules a probe round with a domain scan and switches to the short probe interval. */
void server_monitor_refresh(struct ingress *ingress);

/* Probes postmaster at `domain` from a local address. See upstream_start() for `done`. */
void server_monitor_probe(struct ingress *ingress, const char *domain, upstream_done_fn *done, void *context);

/* Records the result of a probe for postmaster, whether a relay or the ingress started it. */
void server_monitor_record(struct ingress *ingress, const struct exchange_result *result);

/*
 * Checks and records whether the server can see original client addresses. Returns false if mail cannot be
 * forwarded; see visibility_stops_mail().
 */
bool server_monitor_check_transparency(struct ingress *ingress);
