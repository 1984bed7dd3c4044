/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Looks up TLSA records as a DANE sender would (RFC 7672 2.2).
 */
#include "agent/dns/dane.h"

#include <stdio.h>

#include "agent/dns/validator.h"
#include "agent/jobs/blocking_io.h"
#include "proto/util/sorted.h"

enum { LOOKUP_TIMEOUT_MS = 9000 };

/* Returns the pin in a "3 1 1" record, or NULL for any other TLSA record. */
static const uint8_t *pin_of(const ldns_rr *record)
{
	static const uint8_t parameters[] = {3, 1, 1}; /* DANE-EE, SPKI, SHA-256 (RFC 7218) */
	const ldns_rdf *data = ldns_rr_rdf(record, sizeof parameters);

	if (data == NULL || ldns_rdf_size(data) != PIN_SIZE)
		return NULL;
	for (size_t i = 0; i < sizeof parameters; i++) {
		if (ldns_rdf2native_int8(ldns_rr_rdf(record, i)) != parameters[i])
			return NULL;
	}
	return ldns_rdf_data(data);
}

struct tlsa_set dns_read_tlsa(const struct dns_answer *answer)
{
	struct tlsa_set set = {.count = 0};

	DNS_FOR_EACH(record, answer->records, NULL, LDNS_RR_TYPE_TLSA) {
		const uint8_t *pin = pin_of(record);

		set.ttl_s = ldns_rr_ttl(record);
		if (pin != NULL && set.count < TLSA_PINS_MAX)
			memcpy(set.pins[set.count++], pin, PIN_SIZE);
		else
			set.has_others = true;
	}
	return set;
}

static bool has_signed_tlsa(const struct dns_answer *answer)
{
	return answer->is_signed && dns_find_record(answer->records, NULL, LDNS_RR_TYPE_TLSA) != NULL;
}

/*
 * Looks up the TLSA records of `host`. Some unsigned zones, such as Microsoft 365's, fail that query, so
 * senders skip it for a provably unsigned host (RFC 7672 2.2.2), and this returns that proof instead. For an
 * alias, the CNAME record itself decides, and the records of a signed target come first (RFC 7672 2.2.3).
 */
static struct dns_answer query_tlsa(struct dns_validator *validator, const char *host)
{
	DNS_ANSWER proof = dns_validate(validator, host, LDNS_RR_TYPE_A);
	char target[DNS_NAME_SIZE];

	dns_canonical_name(&proof, host, target);
	bool is_alias = strcmp(target, host) != 0;

	if (is_alias && proof.is_signed && dns_name_is_host(target)) {
		DNS_ANSWER tlsa = dns_validate(validator, tlsa_text(target, NULL).name, LDNS_RR_TYPE_TLSA);

		if (tlsa.source == DNS_NO_ANSWER || has_signed_tlsa(&tlsa))
			return dns_answer_take(&tlsa);
	} else if (is_alias && !proof.is_signed) {
		dns_answer_fini(&proof);
		proof = dns_validate(validator, host, LDNS_RR_TYPE_CNAME);
	}
	if (proof.source != DNS_NO_ANSWER && !proof.is_signed)
		return dns_answer_take(&proof);
	return dns_validate(validator, tlsa_text(host, NULL).name, LDNS_RR_TYPE_TLSA);
}

bool dns_tlsa_base_domain(const struct dns_answer *tlsa, char out[DNS_NAME_SIZE])
{
	static const char prefix[] = "_25._tcp.";
	const ldns_rr *question =
	        tlsa->packet != NULL ? ldns_rr_list_rr(ldns_pkt_question(tlsa->packet), 0) : NULL;
	char name[DNS_NAME_SIZE];

	if (question == NULL || !dns_name_text(ldns_rr_owner(question), name) ||
	        strncmp(name, prefix, strlen(prefix)) != 0)
		return false;
	snprintf(out, DNS_NAME_SIZE, "%s", name + strlen(prefix));
	return true;
}

struct tlsa_set dns_validate_tlsa(
        struct dns_client *client, struct dns_zone *zone, const char *host, struct dns_answer *kept)
{
	struct tlsa_set set = {.status = TLSA_NONE};
	struct dns_validator validator;

	dns_validator_init(&validator, client, zone);
	DNS_ANSWER answer = query_tlsa(&validator, host);

	if (answer.is_signed) {
		set = dns_read_tlsa(&answer);
		set.status = set.count > 0 || set.has_others ? TLSA_VALIDATED : TLSA_NONE;
	} else if (answer.source == DNS_NO_ANSWER) {
		set.status = TLSA_UNVALIDATED;
		client->error = validator.reason;
	}
	if (kept != NULL)
		*kept = dns_answer_take(&answer);
	dns_validator_fini(&validator);
	return set;
}

/* --- All MX hosts --- */

static void add_hosts(const struct mx_rrset *rrset, struct dane_answer *answer)
{
	for (unsigned i = 0; i < rrset->count && answer->host_count < DANE_HOSTS_MAX; i++) {
		if (dns_name_is_host(rrset->records[i].host))
			memcpy(answer->hosts[answer->host_count++].name, rrset->records[i].host,
			        DNS_NAME_SIZE);
	}
	answer->host_count = sorted_dedupe(answer->hosts, answer->host_count, sizeof *answer->hosts, by_name);
}

static enum dane_status look_up_domain(
        struct dns_validator *validator, const char *domain, struct dane_answer *answer)
{
	DNS_ANSWER mx = dns_validate(validator, domain, LDNS_RR_TYPE_MX);
	struct mx_rrset rrset;

	if (!dns_read_mx_hosts(&mx, domain, &rrset))
		return DANE_UNKNOWN;
	if (!mx.is_signed)
		return DANE_UNSIGNED;
	add_hosts(&rrset, answer);
	for (unsigned i = 0; i < answer->host_count; i++) {
		DNS_ANSWER tlsa = query_tlsa(validator, answer->hosts[i].name);

		if (tlsa.source == DNS_NO_ANSWER) {
			answer->host_count = 0;
			return DANE_UNKNOWN;
		}
		answer->hosts[i].has_tlsa = has_signed_tlsa(&tlsa);
	}
	return DANE_SIGNED;
}

void dns_look_up_dane(struct dns_client client, const char *domain, struct dane_answer *answer)
{
	struct dns_validator validator;

	client.deadline_ms = blocking_now_ms() + LOOKUP_TIMEOUT_MS;
	dns_validator_init(&validator, &client, NULL);
	answer->status = look_up_domain(&validator, domain, answer);
	dns_validator_fini(&validator);
}
