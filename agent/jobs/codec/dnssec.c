/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line formats of the jobs for DNSSEC and DANE. format.h explains the notation.
 * RECORDS, DIGEST and DNSKEY are hexadecimal.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "agent/jobs/codec/format.h"
#include "proto/util/alloc.h"

/* --- sign-zone ---
 *
 * Request:	ZONE SERIAL RECORDS
 * Result:	EXPIRES_S SERIAL RECORDS
 */

static void put_wire_zone(struct buffer *w, const struct wire_zone *zone)
{
	buffer_printf(w, " %" PRIu32, zone->serial);
	put_hex(w, " ", buffer_bytes(&zone->records));
	buffer_append_texts(w, "\n");
}

static void take_wire_zone(struct fields *fields, struct wire_zone *zone)
{
	size_t size = fields->rest.length / 2;
	uint8_t *records = allocate(size, 1);

	zone->serial = (uint32_t)fields_number(fields, UINT32_MAX);
	zone->records = (struct buffer){.max = SIZE_MAX};
	buffer_append(&zone->records, records, fields_hex(fields, records, 1, size));
	free(records);
}

static void encode_sign_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(w, request->zone);
	put_wire_zone(w, &request->unsigned_zone);
}

static bool decode_sign_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	fields_domain(&fields, request->zone);
	take_wire_zone(&fields, &request->unsigned_zone);
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}

static void encode_sign_result(struct buffer *w, const struct job_result *result)
{
	buffer_printf(w, "%" PRId64, result->signed_zone.expires_s);
	put_wire_zone(w, &result->signed_zone);
}

static void decode_sign_result(struct bytes text, struct job_result *result)
{
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		result->signed_zone.expires_s = (int64_t)fields_number(&fields, INT64_MAX);
		take_wire_zone(&fields, &result->signed_zone);
	}
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

const struct job_format sign_zone_format = {
        .name = "sign-zone",
        .encode_request = encode_sign_request,
        .decode_request = decode_sign_request,
        .encode_result = encode_sign_result,
        .decode_result = decode_sign_result,
};

/* --- pool-dnssec ---
 *
 * Request:	POOL [had-ds] [ADDRESS ...]
 * Result:	unknown|parent-unsigned|not-validated|validated DS_TTL_S NS_TTL_S [REASON]
 *		ds KEY_TAG ALGORITHM DIGEST_TYPE DIGEST ...
 *		copy ADDRESS no-answer|missing|invalid|expired|not-yet-valid ...
 *		copy ADDRESS valid EXPIRES_S KEY SIGNING_DNSKEY [DNSKEY ...] ...
 *
 * A bad line fails the whole result: an incomplete DS set would take a publisher's key out of the zone.
 */

static const char *const ds_statuses[DS_STATUSES] = {
        [DS_UNKNOWN] = "unknown",
        [DS_PARENT_UNSIGNED] = "parent-unsigned",
        [DS_NOT_VALIDATED] = "not-validated",
        [DS_VALIDATED] = "validated",
};

static void encode_pool_dnssec_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(w, request->zone, request->pool_dnssec.had_ds ? " had-ds" : "");
	for (unsigned i = 0; i < request->pool_dnssec.count; i++)
		buffer_append_texts(w, " ", address_text(&request->pool_dnssec.servers[i]).text);
	buffer_append_texts(w, "\n");
}

static bool decode_pool_dnssec_request(struct bytes text, struct job_request *request)
{
	struct pool_dnssec_request *query = &request->pool_dnssec;
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	fields_domain(&fields, request->zone);
	query->had_ds = fields_accept(&fields, "had-ds");
	while (fields_remain(&fields) && query->count < POOL_COPIES_MAX)
		fields_address(&fields, &query->servers[query->count++]);
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}

static void put_copy(struct buffer *w, const struct zone_copy *copy)
{
	buffer_printf(w, "copy %s %s", address_text(&copy->address).text, signature_statuses[copy->status]);
	if (copy->status == SIGNATURE_VALID) {
		buffer_printf(w, " %" PRId64 " %s", copy->expires_s, key_text(copy->publisher).text);
		put_hex(w, " ", bytes_of(copy->signer, DNSKEY_SIZE));
		for (unsigned i = 0; i < copy->key_count; i++)
			put_hex(w, " ", bytes_of(copy->keys[i], DNSKEY_SIZE));
	}
	buffer_append_texts(w, "\n");
}

static void encode_pool_dnssec_result(struct buffer *w, const struct job_result *result)
{
	const struct pool_dnssec_result *pool = &result->pool_dnssec;

	buffer_printf(
	        w, "%s %" PRIu32 " %" PRIu32, ds_statuses[pool->status], pool->ds_ttl_s, pool->ns_ttl_s);
	put_reason(w, pool->reason);
	for (unsigned i = 0; i < pool->ds_count; i++)
		buffer_printf(w, "ds %s\n", ds_record_text(&pool->ds[i]).text);
	for (unsigned i = 0; i < pool->copy_count; i++)
		put_copy(w, &pool->copies[i]);
}

static void take_ds(struct fields *fields, struct ds_record *ds)
{
	ds->key_tag = (uint16_t)fields_number(fields, UINT16_MAX);
	ds->algorithm = (uint8_t)fields_number(fields, UINT8_MAX);
	ds->digest_type = (uint8_t)fields_number(fields, UINT8_MAX);
	ds->digest_length = (uint8_t)fields_hex(fields, ds->digest, 1, DS_DIGEST_MAX);
}

static void take_copy(struct fields *fields, struct zone_copy *copy)
{
	fields_address(fields, &copy->address);
	copy->status = fields_keyword(fields, signature_statuses, SIGNATURE_STATUSES);
	if (copy->status != SIGNATURE_VALID)
		return;
	copy->expires_s = (int64_t)fields_number(fields, INT64_MAX);
	fields_key(fields, copy->publisher);
	fields_hex(fields, copy->signer, DNSKEY_SIZE, DNSKEY_SIZE);
	while (fields_remain(fields) && copy->key_count < POOL_KEYS_MAX)
		fields_hex(fields, copy->keys[copy->key_count++], DNSKEY_SIZE, DNSKEY_SIZE);
}

static void decode_pool_dnssec_result(struct bytes text, struct job_result *result)
{
	struct pool_dnssec_result *pool = &result->pool_dnssec;
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		pool->status = fields_keyword(&fields, ds_statuses, DS_STATUSES);
		pool->ds_ttl_s = (uint32_t)fields_number(&fields, UINT32_MAX);
		pool->ns_ttl_s = (uint32_t)fields_number(&fields, UINT32_MAX);
		fields_reason(&fields, pool->reason);
	}
	while (fields_end(&fields) && fields_next_line(&text, &fields)) {
		if (pool->ds_count < POOL_KEYS_MAX && fields_accept(&fields, "ds"))
			take_ds(&fields, &pool->ds[pool->ds_count++]);
		else if (pool->copy_count < POOL_COPIES_MAX && fields_accept(&fields, "copy"))
			take_copy(&fields, array_add(&pool->copies, &pool->copy_count, sizeof *pool->copies));
	}
	if (!fields_end(&fields))
		reject_result(result, &fields);
}

const struct job_format pool_dnssec_format = {
        .name = "pool-dnssec",
        .encode_request = encode_pool_dnssec_request,
        .decode_request = decode_pool_dnssec_request,
        .encode_result = encode_pool_dnssec_result,
        .decode_result = decode_pool_dnssec_result,
};

/* --- dane-lookup ---
 *
 * Request:	DOMAIN ...
 * Result:	DOMAIN unknown|unsigned|signed [HOST tlsa|no-tlsa ...] ...
 */

static const char *const dane_statuses[DANE_STATUSES] = {
        [DANE_UNKNOWN] = "unknown",
        [DANE_UNSIGNED] = "unsigned",
        [DANE_SIGNED] = "signed",
};
static const char *const tlsa_states[] = {[false] = "no-tlsa", [true] = "tlsa"};

static void encode_dane_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->dane.count; i++) {
		const struct dane_answer *answer = &result->dane.answers[i];

		buffer_append_texts(w, answer->domain, " ", dane_statuses[answer->status]);
		for (unsigned k = 0; k < answer->host_count; k++)
			buffer_printf(
			        w, " %s %s", answer->hosts[k].name, tlsa_states[answer->hosts[k].has_tlsa]);
		buffer_append_texts(w, "\n");
	}
}

static void take_dane_answer(struct fields *fields, struct dane_answer *answer)
{
	fields_domain(fields, answer->domain);
	answer->status = fields_keyword(fields, dane_statuses, DANE_STATUSES);
	while (fields_remain(fields) && answer->host_count < DANE_HOSTS_MAX) {
		struct dane_host *host = &answer->hosts[answer->host_count++];

		fields_domain(fields, host->name);
		host->has_tlsa = fields_keyword(fields, tlsa_states, ARRAY_COUNT(tlsa_states));
	}
}

static void decode_dane_result(struct bytes text, struct job_result *result)
{
	struct dane_result *dane = &result->dane;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		take_dane_answer(&fields, array_add(&dane->answers, &dane->count, sizeof *dane->answers));
		if (!fields_end(&fields)) {
			reject_result(result, &fields);
			return;
		}
	}
}

const struct job_format dane_lookup_format = {
        .name = "dane-lookup",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_dane_result,
        .decode_result = decode_dane_result,
};
