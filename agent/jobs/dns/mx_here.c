/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_MX_HERE: finds each domain's MX records that could direct mail to this machine: hosts that resolve to
 * one of our public addresses, and member names in the pool (matched without resolving).
 *
 * Uses the resolver, as senders do. External clients choose the domains, so queries per domain are limited.
 */
#include <stdio.h>

#include "agent/jobs/dns/iterator.h"
#include "agent/jobs/dns/mx.h"
#include "agent/jobs/job.h"
#include "proto/util/alloc.h"

enum { LOOKUP_TIMEOUT_MS = 10000, RESOLVED_HOSTS_MAX = 5 };

/* Returns true if `name` resolves to one of our public addresses. Sets `*has_failed` if a lookup fails. */
static bool is_this_machine(struct dns_client *client, const char *name, bool *has_failed)
{
	static const ldns_rr_type types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA};
	bool is_own = false;

	if (!dns_name_is_host(name))
		return false;
	for (unsigned i = 0; i < ARRAY_COUNT(types) && !is_own; i++) {
		ldns_pkt *response = dns_query_public(client, name, types[i]);
		const ldns_rr_list *records = response != NULL ? ldns_pkt_answer(response) : NULL;

		*has_failed |= response == NULL;
		for (size_t k = 0; k < ldns_rr_list_rr_count(records) && !is_own; k++) {
			struct address address;

			is_own = dns_record_address(ldns_rr_list_rr(records, k), &address) &&
			         settings_is_public(client->settings, &address) &&
			         dns_address_is_ours(client->settings, &address);
		}
		ldns_pkt_free(response);
	}
	return is_own;
}

/* Looks up the MX records, applying the implicit MX rule (RFC 5321 5.1). */
static bool query_mx(struct dns_client *client, const char *domain, struct mx_rrset *rrset, bool *is_alias)
{
	ldns_pkt *response = dns_query_public(client, domain, LDNS_RR_TYPE_MX);
	bool is_known = response != NULL && dns_read_mx(ldns_pkt_answer(response), domain, rrset);

	*is_alias =
	        is_known && dns_find_record(ldns_pkt_answer(response), domain, LDNS_RR_TYPE_CNAME) != NULL;
	if (is_known && rrset->count == 0 && ldns_pkt_get_rcode(response) == LDNS_RCODE_NOERROR)
		snprintf(rrset->records[rrset->count++].host, sizeof rrset->records[0].host, "%s", domain);
	ldns_pkt_free(response);
	return is_known;
}

static void look_up(struct dns_client client, struct mx_answer *answer)
{
	struct mx_rrset rrset = {.count = 0};
	bool has_failed = false;

	if (!query_mx(&client, answer->domain, &rrset, &answer->is_alias)) {
		answer->status = MX_LOOKUP_NO_ANSWER;
		return;
	}
	for (unsigned i = 0; i < rrset.count; i++) {
		const struct mx_record *record = &rrset.records[i];
		uint8_t key16[KEY16_SIZE];

		if (settings_member_name(client.settings, record->host, key16) ||
		        (i < RESOLVED_HOSTS_MAX && is_this_machine(&client, record->host, &has_failed)))
			*(struct mx_record *)array_add(
			        &answer->records, &answer->record_count, sizeof *record) = *record;
	}
	if (has_failed && answer->record_count == 0)
		answer->status = MX_LOOKUP_NO_ANSWER;
}

void job_mx_here(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	dns_look_up_domains(worker->config, &request->domains, LOOKUP_TIMEOUT_MS, look_up, result);
}
