/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests an MX host of one of our own domains as a sender would, up to RCPT for postmaster. Sends no message.
 * Blocking.
 */
#pragma once

#include "agent/jobs/dns/client.h"

/*
 * Probes all addresses of `host` within 35 s, and sets its status and reason. If the addresses differ, the
 * one with the highest enum mx_host_status counts. Does not change the caller's `client`. `own_label` is our
 * KEY16.
 */
void mx_host_probe(struct dns_client client, const char *helo_name, const char *domain, const char *own_label,
        struct audited_host *host);

/* Tests, within 10 s and without a session, whether `name` is known to lead only to our own server. */
bool mx_host_is_ours(struct dns_client client, const char *name);
