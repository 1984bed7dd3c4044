/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/dns/reverse.h"

#include <stdio.h>

#include "agent/dns/lookup.h"

bool dns_find_reverse_name(struct dns_client client, const struct address *address, struct domain_name *name)
{
	const uint8_t *bytes = address->bytes;
	char owner[DNS_NAME_SIZE];
	struct dns_zone zone;

	snprintf(owner, sizeof owner, "%u.%u.%u.%u.in-addr.arpa", bytes[3], bytes[2], bytes[1], bytes[0]);
	if (!dns_find_zone(&client, owner, &zone))
		return false;
	DNS_ANSWER answer = dns_ask_zone(&client, &zone, DNS_UDP, owner, LDNS_RR_TYPE_PTR);
	/* Networks smaller than a /24 are delegated with CNAMEs (RFC 2317). */
	const ldns_rr *record = dns_find_record(answer.records, owner, LDNS_RR_TYPE_CNAME);

	if (record != NULL && dns_name_text(ldns_rr_rdf(record, 0), owner)) {
		dns_answer_fini(&answer);
		answer = dns_lookup(&client, DNS_PUBLIC, owner, LDNS_RR_TYPE_PTR);
	}
	record = dns_find_record(answer.records, NULL, LDNS_RR_TYPE_PTR);
	if (record == NULL || !dns_name_text(ldns_rr_rdf(record, 0), name->text))
		name->text[0] = '\0';
	return answer.source != DNS_NO_ANSWER;
}

bool dns_has_no_address(struct dns_client client, const char *name)
{
	DNS_ANSWER answer = dns_lookup(&client, DNS_PUBLIC, name, LDNS_RR_TYPE_A);

	return dns_is_denied(&answer, LDNS_RR_TYPE_A);
}
