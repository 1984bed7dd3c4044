/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A wildcard answers below a name only if that name is absent from the zone. We ask for a name below
 * "*.NAME", because a wildcard at "*.NAME" itself does not cover that one (RFC 4592 2.2.1), so the answer
 * also changes once the operator has published our copies.
 *
 * If the domain exists, we compare it with the wildcards above it, which can be queried by their own names.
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

/* Sets `levels`, going up until a name exists. The apex always does, unless the servers deviate. */
static enum wildcard_status count_levels(const struct search *search)
{
	for (const char *name = search->domain;; name = strchr(name, '.') + 1) {
		enum wildcard_status status = test_name(search, name);

		if (status == WILDCARD_NONE)
			return name != search->domain ? WILDCARD_FOUND : WILDCARD_NONE;
		if (status == WILDCARD_UNKNOWN)
			return status;
		if (strcmp(name, search->zone->name) == 0)
			return WILDCARD_POSSIBLE;
		if (search->found->levels == WILDCARD_LEVELS_MAX)
			return WILDCARD_FOUND;
		search->found->levels++;
	}
}

static void add_record(struct wildcard *found, enum wildcard_type type, const char *value)
{
	struct wildcard_record *record = array_add(&found->records, &found->record_count, sizeof *record);

	record->type = type;
	text_set(&record->value, text_bytes(value));
}

static void clear_records(struct wildcard *set)
{
	for (unsigned i = 0; i < set->record_count; i++)
		free(set->records[i].value);
	free(set->records);
	*set = (struct wildcard){.status = WILDCARD_NONE};
}

static bool add_mx_records(struct wildcard *set, const struct dns_answer *answer, const char *name)
{
	struct mx_rrset rrset;

	if (!dns_read_mx(answer, name, &rrset))
		return false;
	for (unsigned i = 0; i < rrset.count; i++) {
		const struct mx_record *record = &rrset.records[i];
		char value[sizeof "65535 ." + DOMAIN_LENGTH_MAX];

		snprintf(value, sizeof value, "%u %s.", record->preference,
		        strcmp(record->host, ".") != 0 ? record->host : "");
		add_record(set, WILDCARD_MX, value);
	}
	return true;
}

enum reading { READ_OK, READ_ABSENT, READ_UNRELATED, READ_FAILED };

/* Adds one type of the records at `name` to `set`. An alias has none of its own, and is READ_UNRELATED. */
static enum reading add_records(
        const struct search *search, struct wildcard *set, const char *name, enum wildcard_type type)
{
	DNS_ANSWER answer = dns_ask_zone(search->client, search->zone, DNS_UDP, name, record_types[type]);
	const struct dns_addresses addresses = dns_addresses_of(answer.records);

	if (answer.source == DNS_NO_ANSWER)
		return READ_FAILED;
	if (dns_find_record(answer.records, name, LDNS_RR_TYPE_CNAME) != NULL)
		return READ_UNRELATED;
	if (answer.is_missing)
		return READ_ABSENT;
	if (type == WILDCARD_MX)
		return add_mx_records(set, &answer, name) ? READ_OK : READ_FAILED;
	for (unsigned i = 0; i < addresses.count; i++)
		add_record(set, type, address_text(&addresses.list[i]).text);
	DNS_FOR_EACH(record, answer.records, name, LDNS_RR_TYPE_TXT) {
		char *text = dns_record_text(record, true);

		if (type == WILDCARD_TXT && text[0] != '\0')
			add_record(set, type, text);
		free(text);
	}
	return READ_OK;
}

/* --- A domain that exists --- */

static struct wildcard_record *find_original(
        const struct wildcard *wildcard, const struct wildcard_record *copy)
{
	for (unsigned i = 0; i < wildcard->record_count; i++) {
		struct wildcard_record *record = &wildcard->records[i];
		char *lenient = wildcard_lenient_value_new(record);
		bool is_same = strcmp(record->value, copy->value) == 0 || strcmp(lenient, copy->value) == 0;

		free(lenient);
		if (is_same && record->type == copy->type)
			return record;
	}
	return NULL;
}

/* Marks the copies that wildcard_owner() `number` has. It is READ_UNRELATED if it has any other record. */
static enum reading mark_copies(
        const struct search *search, struct wildcard *wildcard, unsigned number, enum wildcard_type type)
{
	struct wildcard own = {.record_count = 0};
	enum reading reading = add_records(search, &own, wildcard_owner(search->domain, number).text, type);

	for (unsigned i = 0; i < own.record_count; i++) {
		struct wildcard_record *original = find_original(wildcard, &own.records[i]);

		if (original != NULL)
			original->copies |= UINT32_C(1) << number;
		else
			reading = READ_UNRELATED;
	}
	clear_records(&own);
	return reading == READ_ABSENT ? READ_OK : reading;
}

/* Reads the wildcard above `wildcard->levels`, and compares the names in between with it. */
static enum reading compare_with_wildcard(const struct search *search, struct wildcard *wildcard)
{
	const unsigned owner_count = 2U * wildcard->levels;
	const struct wildcard_owner source = wildcard_owner(search->domain, owner_count + 1);
	enum reading reading = READ_OK;

	for (enum wildcard_type type = 0; type < WILDCARD_TYPES && reading == READ_OK; type++) {
		reading = add_records(search, wildcard, source.text, type);
		for (unsigned i = 0; i < owner_count && reading == READ_OK; i++)
			reading = mark_copies(search, wildcard, i, type);
	}
	return reading;
}

/* Keeps the highest wildcard that matches, since those below it may be unfinished copies themselves. */
static void find_copied(const struct search *search)
{
	const char *top = search->domain;

	for (uint8_t levels = 1; levels <= WILDCARD_LEVELS_MAX && strcmp(top, search->zone->name) != 0;
	        levels++, top = strchr(top, '.') + 1) {
		struct wildcard candidate = {.status = WILDCARD_COPIED, .levels = levels};
		enum reading reading = compare_with_wildcard(search, &candidate);

		if (reading == READ_OK && candidate.record_count > 0) {
			clear_records(search->found);
			*search->found = candidate;
			continue;
		}
		clear_records(&candidate);
		if (reading == READ_FAILED) {
			search->found->status = WILDCARD_UNKNOWN;
			return;
		}
	}
}

void wildcard_find(struct dns_client *client, struct dns_zone *zone, const char *domain,
        const struct audited_server *mx, struct wildcard *found)
{
	const struct search search = {client, zone, domain, mx, found};

	/* A registry's wildcard is not the operator's, and an alias cannot have records of its own. */
	if (strcmp(domain, zone->name) == 0 || dns_zone_is_registry(zone) || mx->is_alias)
		return;
	found->status = count_levels(&search);
	if (found->status == WILDCARD_NONE) {
		find_copied(&search);
		return;
	}
	for (enum wildcard_type type = 0; type < WILDCARD_TYPES && found->status != WILDCARD_UNKNOWN;
	        type++) {
		if (add_records(&search, found, domain, type) == READ_FAILED)
			found->status = WILDCARD_UNKNOWN;
	}
}
