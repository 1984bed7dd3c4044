/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A wildcard answers below a name only if that name is absent from the zone. We ask for a name below
 * "*.NAME", because a wildcard at "*.NAME" itself does not cover that one (RFC 4592 2.2.1), so the answer
 * also changes once the operator has published our copies.
 */
#include "agent/jobs/dns/wildcard.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

static const ldns_rr_type record_types[WILDCARD_TYPES] = {
        [WILDCARD_MX] = LDNS_RR_TYPE_MX,
        [WILDCARD_A] = LDNS_RR_TYPE_A,
        [WILDCARD_AAAA] = LDNS_RR_TYPE_AAAA,
        [WILDCARD_TXT] = LDNS_RR_TYPE_TXT,
};

struct search {
	struct dns_client *client;
	struct dns_zone *zone;
	const char *domain;
	const struct audited_server *mx;
	struct wildcard *found;
};

static bool has_domains_mx(const struct search *search, const struct dns_answer *answer, const char *name)
{
	struct mx_rrset rrset;

	if (!dns_read_mx(answer, name, &rrset) || rrset.count != search->mx->record_count)
		return false;
	for (unsigned i = 0; i < rrset.count; i++) {
		if (!audited_server_lists(search->mx, rrset.records[i].host))
			return false;
	}
	return true;
}

/* Tests whether `name` is absent from the zone, and covered by the wildcard that the domain may depend on. */
static enum wildcard_status test_name(const struct search *search, const char *name)
{
	char below[DNS_NAME_SIZE];

	if (snprintf(below, sizeof below, "x.*.%s", name) > DOMAIN_LENGTH_MAX)
		return WILDCARD_NONE; /* then our own names below it would not fit either */
	for (enum wildcard_type type = 0; type < WILDCARD_TYPES; type++) {
		DNS_ANSWER answer =
		        dns_ask_zone(search->client, search->zone, DNS_UDP, below, record_types[type]);

		if (answer.source == DNS_NO_ANSWER)
			return WILDCARD_UNKNOWN;
		if (answer.is_missing || (type == WILDCARD_MX && !has_domains_mx(search, &answer, below)))
			return WILDCARD_NONE;
		if (dns_find_record(answer.records, below, record_types[type]) != NULL)
			return WILDCARD_FOUND;
	}
	return WILDCARD_NONE; /* servers that sign on the fly never answer NXDOMAIN (RFC 9824) */
}

/* Sets `absent_names`, going up until a name exists. The apex always does, unless the servers deviate. */
static enum wildcard_status count_absent_names(const struct search *search)
{
	for (const char *name = search->domain;; name = strchr(name, '.') + 1) {
		enum wildcard_status status = test_name(search, name);

		if (status == WILDCARD_NONE)
			return name != search->domain ? WILDCARD_FOUND : WILDCARD_NONE;
		if (status == WILDCARD_UNKNOWN)
			return status;
		if (strcmp(name, search->zone->name) == 0)
			return WILDCARD_POSSIBLE;
		search->found->absent_names++;
	}
}

static void add_record(struct wildcard *found, enum wildcard_type type, const char *value)
{
	struct wildcard_record *record = array_add(&found->records, &found->record_count, sizeof *record);

	record->type = type;
	text_set(&record->value, text_bytes(value));
}

static void add_mx_records(const struct search *search)
{
	for (unsigned i = 0; i < search->mx->record_count; i++) {
		const struct mx_record *record = &search->mx->records[i];
		char value[sizeof "65535 ." + DOMAIN_LENGTH_MAX];

		snprintf(value, sizeof value, "%u %s.", record->preference,
		        strcmp(record->host, ".") != 0 ? record->host : "");
		add_record(search->found, WILDCARD_MX, value);
	}
}

/* Adds the domain's A, AAAA or TXT records. Returns false if the query fails. */
static bool add_records(const struct search *search, enum wildcard_type type)
{
	DNS_ANSWER answer =
	        dns_ask_zone(search->client, search->zone, DNS_UDP, search->domain, record_types[type]);
	const struct dns_addresses addresses = dns_addresses_of(answer.records);

	for (unsigned i = 0; i < addresses.count; i++)
		add_record(search->found, type, address_text(&addresses.list[i]).text);
	DNS_FOR_EACH(record, answer.records, search->domain, LDNS_RR_TYPE_TXT) {
		char *text = dns_record_text(record, true);

		if (type == WILDCARD_TXT && text[0] != '\0')
			add_record(search->found, type, text);
		free(text);
	}
	return answer.source != DNS_NO_ANSWER;
}

void wildcard_find(struct dns_client *client, struct dns_zone *zone, const char *domain,
        const struct audited_server *mx, struct wildcard *found)
{
	const struct search search = {client, zone, domain, mx, found};

	/* A registry's wildcard is not the operator's, and an alias cannot have records of its own. */
	if (strcmp(domain, zone->name) == 0 || dns_zone_is_registry(zone) || mx->is_alias)
		return;
	found->status = count_absent_names(&search);
	if (found->status == WILDCARD_NONE || found->status == WILDCARD_UNKNOWN)
		return;
	add_mx_records(&search);
	if (!add_records(&search, WILDCARD_A) || !add_records(&search, WILDCARD_AAAA) ||
	        !add_records(&search, WILDCARD_TXT))
		found->status = WILDCARD_UNKNOWN;
}
