/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A zone's name servers as senders' resolvers use them: over UDP, and including those that only the zone
 * itself lists. Blocking. Failures set client->error.
 */
#pragma once

#include "agent/jobs/dns/iterator.h"

/* Tries each address of `server` and returns the first authoritative response, or NULL. */
ldns_pkt *dns_ask_server(
        struct dns_client *client, const struct dns_server *server, const char *name, ldns_rr_type type);

/* Tries each server of `zone` and returns the first authoritative response, or NULL. */
ldns_pkt *dns_ask_zone(struct dns_client *client, struct dns_zone *zone, const char *name, ldns_rr_type type);

/* Adds servers listed in the child's NS set but not in the parent's, since resolvers use them too. */
void dns_add_own_ns_set(struct dns_client client, struct dns_zone *zone);
