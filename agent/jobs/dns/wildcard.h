/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Finds out whether a subdomain gets its records from a wildcard, or has copies of them. Blocking.
 */
#pragma once

#include "agent/dns/lookup.h"
#include "proto/jobs/domain_audit.h"

/* Fills in `found` for `domain`, which is in `zone`. `mx` is a name server's answer for its MX records. */
void wildcard_find(struct dns_client *client, struct dns_zone *zone, const char *domain,
        const struct audited_server *mx, struct wildcard *found);
