/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/zone_signer.h"

#include <sodium.h>
#include <stdio.h>

#include "proto/util/assert.h"

enum {
	SOA_REFRESH_S = 60,
	SOA_RETRY_S = 30,
	NSEC3_SHA1 = 1, /* the only hash that is defined */
	SCALAR_SIZE = 32,
	SCALAR_TEXT_SIZE = sodium_base64_ENCODED_LEN(SCALAR_SIZE, sodium_base64_VARIANT_ORIGINAL),
};

/* --- The key --- */

/* Returns the key pair, to be freed with ldns_key_deep_free(), or NULL. */
static ldns_key *derive_key(const uint8_t secret[IDENTITY_SECRET_SIZE], const char *zone)
{
	static const char label[] = "correomesh dnskey";
	static const char header[] =
	        "Private-key-format: v1.2\nAlgorithm: 13 (ECDSAP256SHA256)\nPrivateKey: ";
	char base64[SCALAR_TEXT_SIZE], text[sizeof header + SCALAR_TEXT_SIZE];
	uint8_t scalar[SCALAR_SIZE];
	ldns_key *key = NULL;
	FILE *file;

	crypto_generichash(
	        scalar, sizeof scalar, (const uint8_t *)label, strlen(label), secret, crypto_sign_SEEDBYTES);
	scalar[0] &= 0x7f; /* a private key must be below the order of the P-256 group */
	sodium_bin2base64(base64, sizeof base64, scalar, sizeof scalar, sodium_base64_VARIANT_ORIGINAL);
	/* ldns can import a private key only in key file format. */
	snprintf(text, sizeof text, "%s%s\n", header, base64);
	file = fmemopen(text, strlen(text), "r");
	MEMORY(file != NULL);
	setvbuf(file, NULL, _IONBF, 0); /* unbuffered, so that stdio keeps no copy of the key */
	if (ldns_key_new_frm_fp(&key, file) == LDNS_STATUS_OK) {
		ldns_key_set_flags(key, DNSKEY_FLAGS);
		ldns_key_set_pubkey_owner(key, ldns_dname_new_frm_str(zone));
	}
	fclose(file);
	sodium_memzero(scalar, sizeof scalar);
	sodium_memzero(base64, sizeof base64);
	sodium_memzero(text, sizeof text);
	return key;
}

bool zone_signer_public_key(const uint8_t secret[IDENTITY_SECRET_SIZE], uint8_t key[DNSKEY_SIZE])
{
	ldns_key *pair = derive_key(secret, ".");
	ldns_rr *record = pair != NULL ? ldns_key2rr(pair) : NULL;
	bool is_derived = record != NULL && zone_rr_dnskey(record, key);

	ldns_rr_free(record);
	if (pair != NULL)
		ldns_key_deep_free(pair);
	return is_derived;
}

/* --- The zone --- */

/*
 * Returns a new SOA record. MNAME is the first NS in `records`, as zone checkers expect. Returns NULL if
 * `zone` is too long to have subdomains.
 */
static ldns_rr *create_soa(const char *zone, uint32_t serial, const ldns_rr_list *records)
{
	char text[4 * DOMAIN_LENGTH_MAX];
	ldns_rr *soa = NULL;

	snprintf(text, sizeof text, "%s. %d IN SOA %s. hostmaster.%s. %u %d %d %d %d", zone, ZONE_TTL_S, zone,
	        zone, serial, SOA_REFRESH_S, SOA_RETRY_S, ZONE_EXPIRE_S, ZONE_TTL_S);
	if (ldns_rr_new_frm_str(&soa, text, ZONE_TTL_S, NULL, NULL) != LDNS_STATUS_OK)
		return NULL;
	for (size_t i = 0; i < ldns_rr_list_rr_count(records); i++) {
		const ldns_rr *record = ldns_rr_list_rr(records, i);

		if (ldns_rr_get_type(record) == LDNS_RR_TYPE_NS && ldns_rr_ns_nsdname(record) != NULL) {
			ldns_rdf_deep_free(
			        ldns_rr_set_rdf(soa, ldns_rdf_clone(ldns_rr_ns_nsdname(record)), 0));
			break;
		}
	}
	return soa;
}

/* Returns a key list that holds and owns only `key`. Sets the validity period of signatures from `now_s`. */
static ldns_key_list *prepare_key(ldns_key *key, int64_t now_s)
{
	ldns_key_list *keys = ldns_key_list_new();
	ldns_rr *record = ldns_key2rr(key);

	MEMORY(keys != NULL && record != NULL && ldns_key_list_push_key(keys, key));
	ldns_key_set_keytag(key, ldns_calc_keytag(record));
	/* Times in an RRSIG are taken modulo 2^32 (RFC 4034 3.1.5). */
	ldns_key_set_inception(key, (uint32_t)(now_s - ZONE_SIGNATURE_BACKDATE_S));
	ldns_key_set_expiration(key, (uint32_t)(now_s + ZONE_SIGNATURE_LIFETIME_S));
	ldns_rr_free(record);
	return keys;
}

/* Appends the NSEC3 chain and all signatures to `records`, which must include the SOA. */
static ldns_status add_signatures(ldns_rr_list *records, ldns_key_list *keys)
{
	ldns_dnssec_zone *tree = ldns_dnssec_zone_new(); /* borrows the records */
	ldns_status status = LDNS_STATUS_OK;

	MEMORY(tree != NULL);
	for (size_t i = 0; i < ldns_rr_list_rr_count(records) && status == LDNS_STATUS_OK; i++)
		status = ldns_dnssec_zone_add_rr(tree, ldns_rr_list_rr(records, i));
	if (status == LDNS_STATUS_OK)
		status = ldns_dnssec_zone_sign_nsec3(tree, records, keys,
		        ldns_dnssec_default_replace_signatures, NULL, NSEC3_SHA1, 0, 0, 0, NULL);
	ldns_dnssec_zone_free(tree);
	return status;
}

static const char *sign_records(
        const uint8_t secret[IDENTITY_SECRET_SIZE], const char *zone, ldns_rr_list *records, int64_t now_s)
{
	ldns_key *key = derive_key(secret, zone);
	ldns_key_list *keys;
	ldns_status status;

	if (key == NULL)
		return "cannot derive the DNSSEC key";
	keys = prepare_key(key, now_s);
	status = add_signatures(records, keys);
	ldns_key_list_free(keys);
	return status == LDNS_STATUS_OK ? NULL : ldns_get_errorstr_by_id(status);
}

const char *zone_sign(const uint8_t secret[IDENTITY_SECRET_SIZE], const char *zone, struct bytes records,
        int64_t now_s, struct wire_zone *out)
{
	ldns_rr_list *list = ldns_rr_list_new();
	ldns_rr *soa = NULL;
	const char *error = NULL;

	MEMORY(list != NULL);
	if (!zone_rr_list_decode(records, list))
		error = "malformed records";
	else if ((soa = create_soa(zone, out->serial, list)) == NULL)
		error = "the pool name is too long";
	size_t soa_index = ldns_rr_list_rr_count(list);

	if (error == NULL) {
		MEMORY(ldns_rr_list_push_rr(list, soa));
		error = sign_records(secret, zone, list, now_s);
	}
	if (error == NULL) {
		out->expires_s = now_s + ZONE_SIGNATURE_LIFETIME_S;
		/* Move the SOA to the end, where the caller can pop it. */
		ldns_rr_list_set_rr(list, ldns_rr_list_pop_rr(list), soa_index);
		MEMORY(ldns_rr_list_push_rr(list, soa));
		out->records = zone_rr_list_encode(list);
	}
	ldns_rr_list_deep_free(list);
	return error;
}
