/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The DNS lookups that receivers use to verify this machine's name (SPEC 8.16). Blocking.
 */
#pragma once

#include "agent/dns/client.h"

/*
 * Sets `name` from the authoritative PTR record for an IPv4 address, or to "" if there is none. Returns false
 * if the lookup fails.
 */
bool dns_find_reverse_name(struct dns_client client, const struct address *address, struct domain_name *name);

/* Returns true if `name` has no public A record; false if the lookup fails. */
bool dns_has_no_address(struct dns_client client, const char *name);
