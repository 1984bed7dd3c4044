/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The lookups by which receivers judge this machine's name (SPEC 8.16). Blocking.
 */
#pragma once

#include "agent/jobs/dns/client.h"

/*
 * Sets `name` from the PTR record of an IPv4 address, as its own name servers have it; "" if it has none.
 * Returns false without an answer.
 */
bool dns_find_reverse_name(struct dns_client client, const struct address *address, struct domain_name *name);

/* Returns true if the resolver says that `name` has no IPv4 address. Silence says nothing. */
bool dns_has_no_address(struct dns_client client, const char *name);
