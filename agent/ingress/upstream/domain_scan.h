/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks the home's server for postmaster at each claimed domain, to find those that it rejects.
 *
 * Postfix and Exim accept any domain from this machine, so we also ask as a foreign client. A server may
 * greylist or refuse that client for many reasons. So only a reply about the recipient counts.
 */
#pragma once

#include "agent/ingress/ingress.h"

typedef void domain_scan_done_fn(struct ingress *ingress);

/*
 * Returns the domain whose postmaster stands for the whole server: the first that passed the latest survey,
 * or else the first. A domain must be claimed.
 */
const char *domain_scan_probe_domain(const struct ingress *ingress);

/*
 * Sets `ingress->status.domains`, and then calls `done`, from the loop. A domain must be claimed, and the
 * server must just have been probed.
 */
void domain_scan_start(struct ingress *ingress, domain_scan_done_fn *done);
