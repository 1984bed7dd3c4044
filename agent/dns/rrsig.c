/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/dns/rrsig.h"

#include <time.h>

#include "proto/util/assert.h"

/* Verifications are limited, because a hostile server can send hundreds of keys with the same key tag. */
enum { RRSIG_FIELDS = 9, VERIFICATIONS_MAX = 16 };

static bool has_same_owner(const ldns_rr *a, const ldns_rr *b)
{
	return ldns_dname_compare(ldns_rr_owner(a), ldns_rr_owner(b)) == 0;
}

/* Returns the RRset to which `first` belongs. It borrows the records; free it with ldns_rr_list_free(). */
static ldns_rr_list *collect_rrset(const ldns_rr_list *section, const ldns_rr *first)
{
	ldns_rr_list *rrset = ldns_rr_list_new();

	MEMORY(rrset != NULL);
	for (size_t i = 0; i < ldns_rr_list_rr_count(section); i++) {
		const ldns_rr *record = ldns_rr_list_rr(section, i);

		if (dns_record_is(record, NULL, ldns_rr_get_type(first)) && has_same_owner(record, first))
			MEMORY(ldns_rr_list_push_rr(rrset, record));
	}
	return rrset;
}

static bool covers(const ldns_rr *rrsig, const ldns_rr *record)
{
	return dns_record_is(rrsig, NULL, LDNS_RR_TYPE_RRSIG) && ldns_rr_rd_count(rrsig) == RRSIG_FIELDS &&
	       has_same_owner(rrsig, record) &&
	       ldns_rdf2rr_type(ldns_rr_rrsig_typecovered(rrsig)) == ldns_rr_get_type(record);
}

/* Converts a 32-bit RRSIG timestamp to the Unix time nearest to now (RFC 4034 3.1.5). */
static int64_t time_of(const ldns_rdf *field, int64_t now_s)
{
	return now_s + (int32_t)(ldns_rdf2native_int32(field) - (uint32_t)now_s);
}

static struct rrsig_check check_signature(ldns_rr_list *rrset, ldns_rr *rrsig, ldns_rr *key)
{
	int64_t now_s = time(NULL);
	struct rrsig_check check = {SIGNATURE_VALID, key, time_of(ldns_rr_rrsig_expiration(rrsig), now_s)};
	ldns_rr_list *keys = ldns_rr_list_new();
	ldns_status status;

	MEMORY(keys != NULL && ldns_rr_list_push_rr(keys, key));
	/* We check the dates ourselves, because ldns rejects a validity period that includes 2038-01-19. */
	status = ldns_verify_rrsig_keylist_notime(rrset, rrsig, keys, NULL);
	ldns_rr_list_free(keys);
	if (status != LDNS_STATUS_OK)
		return (struct rrsig_check){.status = SIGNATURE_INVALID};
	if (check.expires_s < now_s)
		check.status = SIGNATURE_EXPIRED;
	else if (time_of(ldns_rr_rrsig_inception(rrsig), now_s) > now_s)
		check.status = SIGNATURE_NOT_YET_VALID;
	return check;
}

/* Tries `rrsig` with each key that has its tag, while `*budget` lasts. Keeps the best result in `best`. */
static void try_keys(ldns_rr_list *rrset, ldns_rr *rrsig, const ldns_rr_list *keys, unsigned *budget,
        struct rrsig_check *best)
{
	if (best->status == SIGNATURE_MISSING)
		best->status = SIGNATURE_INVALID;
	for (size_t i = 0; i < ldns_rr_list_rr_count(keys) && *budget > 0; i++) {
		ldns_rr *key = ldns_rr_list_rr(keys, i);
		struct rrsig_check check;

		if (!dns_record_is(key, NULL, LDNS_RR_TYPE_DNSKEY) ||
		        ldns_calc_keytag(key) != ldns_rdf2native_int16(ldns_rr_rrsig_keytag(rrsig)))
			continue;
		(*budget)--;
		check = check_signature(rrset, rrsig, key);
		if (check.status > best->status)
			*best = check;
	}
}

struct rrsig_check dns_check_rrset(
        const ldns_rr_list *section, const char *owner, ldns_rr_type type, const ldns_rr_list *keys)
{
	const ldns_rr *first = dns_find_record(section, owner, type);
	struct rrsig_check best = {.status = SIGNATURE_MISSING};
	unsigned budget = VERIFICATIONS_MAX;
	ldns_rr_list *rrset;

	if (first == NULL)
		return best;
	rrset = collect_rrset(section, first);
	for (size_t i = 0; i < ldns_rr_list_rr_count(section); i++) {
		if (covers(ldns_rr_list_rr(section, i), first))
			try_keys(rrset, ldns_rr_list_rr(section, i), keys, &budget, &best);
	}
	ldns_rr_list_free(rrset);
	return best;
}
