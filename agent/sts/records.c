/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/sts/records.h"

#include <stdlib.h>

#include "agent/jobs/parallel.h"

static size_t answer_count(const ldns_pkt *response)
{
	return response != NULL ? ldns_rr_list_rr_count(ldns_pkt_answer(response)) : 0;
}

static const ldns_rr *answer(const ldns_pkt *response, size_t index)
{
	return ldns_rr_list_rr(ldns_pkt_answer(response), index);
}

void sts_look_up_id(struct dns_client *client, const char *domain, char id[STS_ID_MAX + 1])
{
	ldns_pkt *response =
	        dns_query_resolver(client, domain_below("_mta-sts", domain).text, LDNS_RR_TYPE_TXT);
	unsigned count = 0;

	for (size_t i = 0; i < answer_count(response); i++) {
		if (!dns_record_is(answer(response, i), NULL, LDNS_RR_TYPE_TXT))
			continue;
		char *text = dns_record_text(answer(response, i));

		count += sts_read_record(text, id);
		free(text);
	}
	if (count != 1)
		id[0] = '\0';
	ldns_pkt_free(response);
}

/* Allows the same addresses as smtp_dns_reply_filter in the relay's main.cf. */
static bool may_connect(const struct address *address, char *const *excluded)
{
	for (; *excluded != NULL; excluded++) {
		if (strcmp(*excluded, address_text(address).text) == 0)
			return false;
	}
	return address_is_usable_host(address) && !address_is_private(address) &&
	       !address_is_tunneled(address);
}

char *sts_look_up_policy_host(struct dns_client *client, const char *domain, char *const *excluded)
{
	static const ldns_rr_type types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA};
	const struct domain_name host = domain_below("mta-sts", domain);
	struct buffer text = {.max = SIZE_MAX};
	struct address address;
	unsigned count = 0;

	for (size_t i = 0; i < ARRAY_COUNT(types) && count == 0; i++) {
		ldns_pkt *response = dns_query_resolver(client, host.text, types[i]);

		for (size_t k = 0; k < answer_count(response); k++) {
			if (!dns_record_address(answer(response, k), &address) ||
			        !may_connect(&address, excluded))
				continue;
			if (count++ == 0)
				buffer_append_texts(&text, host.text, ":443:");
			else
				buffer_append_texts(&text, ",");
			buffer_printf(&text, address.length == ADDRESS_V4_BYTES ? "%s" : "[%s]",
			        address_text(&address).text);
		}
		ldns_pkt_free(response);
	}
	return count > 0 ? buffer_take_text(&text) : NULL;
}

/* SMTP uses only DANE-TA and DANE-EE, with the selectors and matching types of RFC 6698 (RFC 7672 3.1). */
static bool is_usable_tlsa(const ldns_rr *record)
{
	if (!dns_record_is(record, NULL, LDNS_RR_TYPE_TLSA) || ldns_rr_rd_count(record) != 4)
		return false;
	uint8_t usage = ldns_rdf2native_int8(ldns_rr_rdf(record, 0));

	return (usage == LDNS_TLSA_USAGE_DANE_TA || usage == LDNS_TLSA_USAGE_DANE_EE) &&
	       ldns_rdf2native_int8(ldns_rr_rdf(record, 1)) <= LDNS_TLSA_SELECTOR_SPKI &&
	       ldns_rdf2native_int8(ldns_rr_rdf(record, 2)) <= LDNS_TLSA_MATCHING_TYPE_SHA2_512;
}

/* A failed lookup counts, since blocking one query must not turn DANE off (RFC 7672 2.1.2). */
static bool may_have_tlsa(struct dns_client *client, const char *host)
{
	ldns_pkt *response = dns_query_resolver(client, tlsa_text(host, NULL).name, LDNS_RR_TYPE_TLSA);
	bool is_found = response == NULL;

	for (size_t i = 0; i < answer_count(response); i++)
		is_found |= ldns_pkt_ad(response) && is_usable_tlsa(answer(response, i));
	ldns_pkt_free(response);
	return is_found;
}

/* Shared between threads. Each thread writes only its own host. */
struct dane_lookup {
	struct dns_client client;
	struct sts_mx *hosts;
};

/*
 * Follows RFC 7672 2.2.2, as Postfix does. In particular, it sends no TLSA query for a host in an unsigned
 * zone, since some large providers' name servers cannot answer one.
 */
static void look_up_dane(void *context, unsigned index)
{
	const struct dane_lookup *lookup = context;
	struct dns_client client = lookup->client;
	struct sts_mx *host = &lookup->hosts[index];
	ldns_pkt *response = dns_query_resolver(&client, host->name.text, LDNS_RR_TYPE_A);
	const ldns_rr *address =
	        response != NULL ? dns_find_record(ldns_pkt_answer(response), NULL, LDNS_RR_TYPE_A) : NULL;
	char target[DNS_NAME_SIZE];

	if (address != NULL && dns_name_text(ldns_rr_owner(address), target)) {
		host->has_dane = ldns_pkt_ad(response) && may_have_tlsa(&client, target);
		if (!host->has_dane && strcmp(target, host->name.text) != 0)
			host->has_dane = may_have_tlsa(&client, host->name.text);
	}
	ldns_pkt_free(response);
}

unsigned sts_look_up_mx(struct dns_client *client, const char *domain, struct sts_mx hosts[STS_MX_MAX])
{
	struct dane_lookup lookup = {*client, hosts};
	unsigned count = 0;

	lookup.client.wants_validation = true;
	ldns_pkt *response = dns_query_resolver(&lookup.client, domain, LDNS_RR_TYPE_MX);

	if (response == NULL)
		return 0;
	for (size_t i = 0; i < answer_count(response) && count < STS_MX_MAX; i++) {
		const ldns_rr *record = answer(response, i);

		hosts[count] = (struct sts_mx){.has_dane = false};
		if (dns_record_is(record, NULL, LDNS_RR_TYPE_MX) &&
		        dns_name_text(ldns_rr_mx_exchange(record), hosts[count].name.text))
			hosts[count++].preference = ldns_rdf2native_int16(ldns_rr_mx_preference(record));
	}
	if (count == 0) /* the implicit MX (RFC 5321 5.1) */
		hosts[count++] = (struct sts_mx){.name = domain_name_of(text_bytes(domain))};
	/* Unsigned MX records could name an attacker's host that has TLSA records of its own. */
	if (ldns_pkt_ad(response))
		parallel_for(count, look_up_dane, &lookup);
	ldns_pkt_free(response);
	return count;
}
