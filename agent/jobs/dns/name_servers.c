/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/dns/name_servers.h"

#include <string.h>

enum { UDP_ATTEMPTS = 2 };

ldns_pkt *dns_ask_server(
        struct dns_client *client, const struct dns_server *server, const char *name, ldns_rr_type type)
{
	struct reason first_error = client->error;

	for (unsigned i = 0; i < UDP_ATTEMPTS * server->address_count; i++) {
		ldns_pkt *response =
		        dns_query_udp(client, &server->addresses[i % server->address_count], name, type);

		if (response != NULL && ldns_pkt_aa(response))
			return response;
		/* Report the error of the first address, which is IPv4: many machines have no IPv6 route, and
		 * that error would hide the real one. */
		if (i == 0)
			first_error =
			        response != NULL ? failure_reason(FAILURE_NOT_AUTHORITATIVE) : client->error;
		ldns_pkt_free(response);
	}
	client->error = first_error;
	return NULL;
}

ldns_pkt *dns_ask_zone(struct dns_client *client, struct dns_zone *zone, const char *name, ldns_rr_type type)
{
	ldns_pkt *response = NULL;

	for (unsigned i = 0; i < zone->server_count && response == NULL; i++)
		response = dns_ask_server(client, dns_zone_server(client, zone, i), name, type);
	return response;
}

void dns_add_own_ns_set(struct dns_client client, struct dns_zone *zone)
{
	ldns_pkt *response = dns_ask_zone(&client, zone, zone->name, LDNS_RR_TYPE_NS);
	struct dns_zone own = {.server_count = 0};

	if (response == NULL)
		return;
	memcpy(own.name, zone->name, sizeof own.name);
	dns_zone_read(&own, ldns_pkt_answer(response), ldns_pkt_additional(response), own.name);
	ldns_pkt_free(response);
	for (unsigned i = 0; i < own.server_count && zone->server_count < DNS_ZONE_SERVERS_MAX; i++) {
		bool is_known = false;

		for (unsigned k = 0; k < zone->server_count; k++)
			is_known |= strcmp(zone->servers[k].name, own.servers[i].name) == 0;
		if (is_known)
			continue;
		if (!own.servers[i].is_resolved)
			own.servers[i] = dns_find_host(&client, own.servers[i].name);
		zone->servers[zone->server_count++] = own.servers[i];
	}
}
