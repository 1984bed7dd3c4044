/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests an MX host of an own domain as a sender would, up to RCPT for postmaster. Sends no message. Blocking.
 */
#pragma once

#include "agent/jobs/dns/client.h"

/*
 * Sets the status and the reason of `host` from all its addresses, within 35 s. Does not change the caller's
 * `client`.
 */
void mx_host_probe(struct dns_client client, const char *domain, struct audited_host *host);
