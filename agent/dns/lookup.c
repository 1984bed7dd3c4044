/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/dns/lookup.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/assert.h"
#include "proto/util/sorted.h"

enum { ZONE_CHANGES_MAX = 4 };

/* --- Whom to believe --- */

/* NOLINTNEXTLINE(misc-no-recursion): `aliases_left` bounds it */
static struct dns_answer ask_zones(
        struct dns_client *client, const char *name, ldns_rr_type type, unsigned aliases_left)
{
	char target[DNS_NAME_SIZE];
	struct dns_zone zone;

	if (!dns_find_zone(client, name, &zone))
		return dns_answer_of(NULL, DNS_NO_ANSWER);
	DNS_ANSWER answer = dns_ask_zone(client, &zone, DNS_TCP, name, type);
	const ldns_rr *alias = dns_find_record(answer.records, name, LDNS_RR_TYPE_CNAME);

	if (alias == NULL)
		return dns_answer_take(&answer);
	if (aliases_left == 0 || !dns_name_text(ldns_rr_rdf(alias, 0), target) || !dns_name_is_host(target))
		return dns_answer_of(NULL, DNS_NO_ANSWER);
	struct dns_answer final = ask_zones(client, target, type, aliases_left - 1);

	if (final.packet != NULL)
		MEMORY(ldns_pkt_push_rr(final.packet, LDNS_SECTION_ANSWER, ldns_rr_clone(alias)));
	return final;
}

/* Replaces `answer` only if a name server itself responds. */
static void ask_name_servers(
        struct dns_client *client, const char *name, ldns_rr_type type, struct dns_answer *answer)
{
	client->deadline_ms -= client->reserve_ms;
	DNS_ANSWER found = ask_zones(client, name, type, ZONE_CHANGES_MAX);

	client->deadline_ms += client->reserve_ms;
	if (found.source == DNS_NO_ANSWER)
		answer->error = reason_about(name, client->error);
	if (found.source != DNS_FROM_NAME_SERVER)
		return;
	dns_answer_fini(answer);
	*answer = dns_answer_take(&found);
}

static void ask_resolver(
        struct dns_client client, const char *name, ldns_rr_type type, struct dns_answer *answer)
{
	struct reason error = answer->error;

	client.queries_left = UINT_MAX; /* the budget protects name servers */
	*answer = dns_query_resolver(&client, name, type);
	answer->error = answer->source == DNS_NO_ANSWER ? reason_about(name, client.error) : error;
	if (answer->source != DNS_NO_ANSWER &&
	        (answer->is_authoritative || dns_find_record(answer->records, NULL, type) == NULL ||
	                dns_has_private_address(client.settings, answer)))
		answer->source = DNS_UNCONFIRMED;
}

struct dns_answer dns_lookup(
        struct dns_client *client, enum dns_view view, const char *name, ldns_rr_type type)
{
	struct dns_answer answer = {.source = DNS_NO_ANSWER};

	if (view == DNS_UNCACHED || client->resolver_count == 0)
		return ask_zones(client, name, type, ZONE_CHANGES_MAX);
	if (view == DNS_PUBLIC && !dns_has_prompt_resolver(client))
		view = DNS_FRESH;
	if (view == DNS_FRESH)
		ask_name_servers(client, name, type, &answer);
	if (answer.source == DNS_NO_ANSWER)
		ask_resolver(*client, name, type, &answer);
	if (view == DNS_PUBLIC &&
	        (answer.source == DNS_UNCONFIRMED ||
	                (answer.source == DNS_NO_ANSWER && !dns_has_prompt_resolver(client))))
		ask_name_servers(client, name, type, &answer);
	return answer;
}

bool dns_is_denied(const struct dns_answer *answer, ldns_rr_type type)
{
	return answer->source != DNS_NO_ANSWER && !reason_is_set(&answer->error) &&
	       dns_find_record(answer->records, NULL, type) == NULL;
}

/* --- Addresses --- */

static void add_addresses(struct dns_addresses *found, const ldns_rr_list *records, ldns_rr_type type)
{
	dns_read_addresses(records, NULL, type, found->list, &found->count, DNS_ADDRESSES_MAX);
}

struct dns_addresses dns_addresses_of(const ldns_rr_list *records)
{
	struct dns_addresses found = {.count = 0};

	add_addresses(&found, records, LDNS_RR_TYPE_A);
	add_addresses(&found, records, LDNS_RR_TYPE_AAAA);
	return found;
}

struct dns_addresses dns_lookup_addresses(struct dns_client *client, enum dns_view view, const char *name)
{
	DNS_ANSWER ipv4 = dns_lookup(client, view, name, LDNS_RR_TYPE_A);
	/* A resolver that shows a public IPv4 address is not hiding the name. */
	bool is_visible = ipv4.source == DNS_FROM_RESOLVER;
	DNS_ANSWER ipv6 = dns_lookup(client, is_visible ? DNS_LOCAL : view, name, LDNS_RR_TYPE_AAAA);
	struct dns_addresses found = dns_addresses_of(ipv4.records);

	add_addresses(&found, ipv6.records, LDNS_RR_TYPE_AAAA);
	found.is_partial = ipv4.source == DNS_NO_ANSWER || ipv6.source == DNS_NO_ANSWER;
	return found;
}

bool dns_has_private_address(const struct settings *settings, const struct dns_answer *answer)
{
	const struct dns_addresses found = dns_addresses_of(answer->records);

	for (unsigned i = 0; i < found.count; i++) {
		if (!settings_is_public(settings, &found.list[i]))
			return true;
	}
	return false;
}

/* --- Mail records --- */

bool dns_lookup_canonical_name(
        struct dns_client *client, enum dns_view view, const char *host, char out[DNS_NAME_SIZE])
{
	DNS_ANSWER answer = dns_lookup(client, view, host, LDNS_RR_TYPE_A);

	dns_canonical_name(&answer, host, out);
	return answer.source != DNS_NO_ANSWER;
}

static int compare_records(const void *a, const void *b)
{
	const struct mx_record *one = a, *other = b;

	if (one->preference != other->preference)
		return one->preference < other->preference ? -1 : 1;
	return strcmp(one->host, other->host);
}

bool dns_read_mx(const struct dns_answer *answer, const char *domain, struct mx_rrset *rrset)
{
	char owner[DNS_NAME_SIZE];

	dns_canonical_name(answer, domain, owner);
	rrset->count = 0;
	DNS_FOR_EACH(record, answer->records, owner, LDNS_RR_TYPE_MX) {
		if (rrset->count == MX_RECORDS_MAX ||
		        !dns_name_text(ldns_rr_rdf(record, 1), rrset->records[rrset->count].host))
			return false;
		rrset->records[rrset->count++].preference = ldns_rdf2native_int16(ldns_rr_rdf(record, 0));
	}
	rrset->count = sorted_dedupe(rrset->records, rrset->count, sizeof *rrset->records, compare_records);
	return answer->source != DNS_NO_ANSWER;
}

bool dns_read_mx_hosts(const struct dns_answer *answer, const char *domain, struct mx_rrset *rrset)
{
	if (!dns_read_mx(answer, domain, rrset))
		return false;
	if (rrset->count == 0 && !answer->is_missing) {
		rrset->records[rrset->count++].preference = 0;
		snprintf(rrset->records[0].host, sizeof rrset->records[0].host, "%s", domain);
	}
	return true;
}

enum sts_record dns_lookup_sts(
        struct dns_client *client, enum dns_view view, const char *domain, char id[STS_ID_MAX + 1])
{
	const struct domain_name name = domain_below("_mta-sts", domain);
	unsigned count = 0;

	id[0] = '\0';
	if (name.text[0] == '\0')
		return STS_RECORD_ABSENT;
	DNS_ANSWER answer = dns_lookup(client, view, name.text, LDNS_RR_TYPE_TXT);

	DNS_FOR_EACH(record, answer.records, NULL, LDNS_RR_TYPE_TXT) {
		char *text = dns_record_text(record, true);

		count += sts_read_record(text, id);
		free(text);
	}
	if (count != 1)
		id[0] = '\0';
	if (count > 0)
		return STS_RECORD_PRESENT;
	return answer.source == DNS_NO_ANSWER || reason_is_set(&answer.error) ? STS_RECORD_UNKNOWN
	                                                                      : STS_RECORD_ABSENT;
}
