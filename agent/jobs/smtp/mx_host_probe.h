/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probes a local domain's MX host as a sender would, stopping after RCPT for postmaster. Blocking.
 */
#pragma once

#include "agent/dns/client.h"

/*
 * Probes all addresses of `host` within 35 s and sets its status and reason. If results differ, the highest
 * enum mx_host_status wins. `own_label` is our KEY16.
 */
void mx_host_probe(struct dns_client client, const char *helo_name, const char *domain, const char *own_label,
        struct audited_host *host);

/* Tests whether `name` points only to our own server. Uses only DNS and takes at most 10 s. */
bool mx_host_is_ours(struct dns_client client, const char *name);
