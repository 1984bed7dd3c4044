/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The DNS queries of one SPF job, answered as receivers would see them.
 *
 * The local resolver may not see what they do. dnsmasq denies the names in a local domain or on a blocklist
 * without setting AA, so an empty answer is as suspect as local data or a private address. The name servers
 * are asked to confirm such answers. They get half of the job's time, so that a dead one leaves time for the
 * resolver. Answers are kept, because each sender's evaluation repeats most queries.
 *
 * Blocking.
 */
#pragma once

#include "agent/jobs/dns/client.h"

enum spf_source {
	SPF_FROM_NAME_SERVER,
	SPF_FROM_RESOLVER,
	SPF_UNCONFIRMED, /* the resolver's answer is suspect, and no name server could be asked */
};

struct spf_answer {
	char name[DNS_NAME_SIZE];
	ldns_rr_type type;
	bool wants_name_server;
	ldns_pkt *response; /* owned by struct spf_queries; NULL if the query failed */
	enum spf_source source;
	struct reason error; /* with the name; also set if only the name servers failed */
};

struct spf_queries {
	struct dns_client resolver; /* copied for each query, since SPF's own limits bound their number */
	struct dns_client name_servers;
	struct spf_answer *answers;
	unsigned count;
};

/* Starts with copies of `client`. */
void spf_queries_init(struct spf_queries *queries, const struct dns_client *client);
void spf_queries_fini(struct spf_queries *queries);

/* Asks the resolver, or first the name servers if `wants_name_server`. Follows CNAME records. */
struct spf_answer spf_query(
        struct spf_queries *queries, const char *name, ldns_rr_type type, bool wants_name_server);

/* Returns true if `response` has an address that is not public. */
bool spf_has_private_address(const struct spf_queries *queries, const ldns_pkt *response);
