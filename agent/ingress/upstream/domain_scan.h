/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probes postmaster at each local domain to find the domains that the mail server rejects.
 *
 * Postfix and Exim accept any domain from localhost, so we also probe from an external address. The server
 * may greylist or reject that client for unrelated reasons, so only recipient errors count.
 */
#pragma once

#include "agent/ingress/ingress.h"

typedef void domain_scan_done_fn(struct ingress *ingress);

/*
 * Returns the domain to use for server health probes: the first that passed the last scan, otherwise the
 * first configured. Requires at least one local domain.
 */
const char *domain_scan_probe_domain(const struct ingress *ingress);

/*
 * Updates `ingress->status.domains`, then calls `done` from the event loop. Requires at least one local
 * domain and a fresh server probe.
 */
void domain_scan_start(struct ingress *ingress, domain_scan_done_fn *done);
