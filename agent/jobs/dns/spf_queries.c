/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/dns/spf_queries.h"

#include <stdlib.h>

#include "agent/jobs/blocking_io.h"
#include "agent/jobs/dns/iterator.h"
#include "proto/util/alloc.h"

void spf_queries_init(struct spf_queries *queries, const struct dns_client *client)
{
	*queries = (struct spf_queries){.resolver = *client, .name_servers = *client};
	queries->name_servers.deadline_ms -= (client->deadline_ms - blocking_now_ms()) / 2;
}

void spf_queries_fini(struct spf_queries *queries)
{
	for (unsigned i = 0; i < queries->count; i++)
		ldns_pkt_free(queries->answers[i].response);
	free(queries->answers);
}

bool spf_has_private_address(const struct spf_queries *queries, const ldns_pkt *response)
{
	for (size_t i = 0; i < ldns_pkt_ancount(response); i++) {
		struct address address;

		if (dns_record_address(ldns_rr_list_rr(ldns_pkt_answer(response), i), &address) &&
		        !settings_is_public(queries->resolver.settings, &address))
			return true;
	}
	return false;
}

/* Replaces the response only if a name server itself responds. */
static void ask_name_servers(struct spf_queries *queries, struct spf_answer *answer)
{
	ldns_pkt *response = dns_query_uncached(&queries->name_servers, answer->name, answer->type);

	if (response == NULL) {
		answer->error = reason_about(answer->name, queries->name_servers.error);
		return;
	}
	if (dns_is_from_resolver(response)) {
		ldns_pkt_free(response);
		return;
	}
	ldns_pkt_free(answer->response);
	answer->response = response;
	answer->source = SPF_FROM_NAME_SERVER;
}

static void ask_resolver(const struct spf_queries *queries, struct spf_answer *answer)
{
	struct dns_client client = queries->resolver;
	ldns_pkt *response = dns_query_resolver(&client, answer->name, answer->type);

	answer->response = response;
	answer->source = SPF_FROM_RESOLVER;
	if (response == NULL)
		answer->error = reason_about(answer->name, client.error);
	else if (ldns_pkt_aa(response) || spf_has_private_address(queries, response) ||
	         dns_find_record(ldns_pkt_answer(response), NULL, answer->type) == NULL)
		answer->source = SPF_UNCONFIRMED;
}

struct spf_answer spf_query(
        struct spf_queries *queries, const char *name, ldns_rr_type type, bool wants_name_server)
{
	struct spf_answer *answer;

	for (unsigned i = 0; i < queries->count; i++) {
		answer = &queries->answers[i];
		if (answer->type == type && strcmp(answer->name, name) == 0 &&
		        (answer->wants_name_server == wants_name_server ||
		                answer->source == SPF_FROM_NAME_SERVER))
			return *answer;
	}
	answer = array_add(&queries->answers, &queries->count, sizeof *answer);
	*answer = (struct spf_answer){.type = type, .wants_name_server = wants_name_server};
	snprintf(answer->name, sizeof answer->name, "%s", name);
	if (wants_name_server)
		ask_name_servers(queries, answer);
	if (answer->response == NULL)
		ask_resolver(queries, answer);
	if (!wants_name_server && answer->source == SPF_UNCONFIRMED)
		ask_name_servers(queries, answer);
	return *answer;
}
