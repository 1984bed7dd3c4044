/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line formats of the DNS lookups. format.h explains the notation.
 */
#include <inttypes.h>
#include <sodium.h>

#include "agent/jobs/codec/format.h"
#include "proto/util/alloc.h"

/* --- mx-lookup, mx-here ---
 *
 * Request:	DOMAIN ...
 * Result, for each domain:
 *	[DOMAIN served-only-here]
 *	[DOMAIN mta-sts present|unknown]
 *	DOMAIN mx PREFERENCE HOST ...  |  DOMAIN none  |  DOMAIN no-answer|no-quorum|malformed REASON
 */

static const char *const mx_failures[] = {
        [MX_LOOKUP_NO_ANSWER] = "no-answer",
        [MX_LOOKUP_NO_QUORUM] = "no-quorum",
        [MX_LOOKUP_MALFORMED] = "malformed",
};

static const char *const sts_records[] = {[STS_RECORD_PRESENT] = "present", [STS_RECORD_UNKNOWN] = "unknown"};

static void encode_mx_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->mx.count; i++) {
		const struct mx_answer *answer = &result->mx.answers[i];

		if (answer->is_served_only_here)
			buffer_printf(w, "%s served-only-here\n", answer->domain);
		if (answer->sts != STS_RECORD_ABSENT)
			buffer_printf(w, "%s mta-sts %s\n", answer->domain, sts_records[answer->sts]);
		if (answer->status != MX_LOOKUP_OK) {
			buffer_append_texts(w, answer->domain, " ");
			put_status(w, mx_failures[answer->status], answer->reason);
			continue;
		}
		if (answer->record_count == 0)
			buffer_printf(w, "%s none\n", answer->domain);
		for (unsigned k = 0; k < answer->record_count; k++)
			buffer_printf(w, "%s mx %u %s\n", answer->domain, answer->records[k].preference,
			        answer->records[k].host);
	}
}

/* Returns the answer for `domain`. A new one counts as unanswered until a line says otherwise. */
static struct mx_answer *get_mx_answer(struct mx_result *mx, const char domain[DOMAIN_LENGTH_MAX + 1])
{
	const struct mx_answer *known = mx_result_find(mx, domain);
	struct mx_answer *added;

	if (known != NULL)
		return &mx->answers[known - mx->answers];
	added = array_add(&mx->answers, &mx->count, sizeof *added);
	memcpy(added->domain, domain, strlen(domain));
	added->status = MX_LOOKUP_NO_ANSWER;
	return added;
}

static void take_mx_line(struct fields *fields, struct mx_answer *answer)
{
	if (fields_accept(fields, "served-only-here")) {
		answer->is_served_only_here = true;
	} else if (fields_accept(fields, "mta-sts")) {
		answer->sts = fields_keyword(fields, sts_records, ARRAY_COUNT(sts_records));
	} else if (fields_accept(fields, "none")) {
		fields->failed |= answer->record_count > 0;
		answer->status = MX_LOOKUP_OK;
	} else if (fields_accept(fields, "mx")) {
		struct mx_record *record = array_add(&answer->records, &answer->record_count, sizeof *record);

		record->preference = (uint16_t)fields_number(fields, UINT16_MAX);
		fields_string(fields, record->host, sizeof record->host);
		fields->failed |= answer->record_count > MX_RECORDS_MAX;
		answer->status = MX_LOOKUP_OK;
	} else {
		fields->failed |= answer->record_count > 0;
		answer->status = fields_keyword(fields, mx_failures, ARRAY_COUNT(mx_failures));
		fields_reason(fields, answer->reason);
	}
}

static void decode_mx_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char domain[DOMAIN_LENGTH_MAX + 1];
		struct mx_answer *answer;

		fields_domain(&fields, domain);
		if (fields.failed) {
			reject_entry(result, &fields);
			continue;
		}
		answer = get_mx_answer(&result->mx, domain);
		if (answer->status == MX_LOOKUP_MALFORMED)
			continue;
		take_mx_line(&fields, answer);
		if (fields_end(&fields))
			continue;
		/* Fail the whole domain: its remaining MX records could assign it to the wrong member. */
		reject_entry(result, &fields);
		answer->status = MX_LOOKUP_MALFORMED;
		answer->record_count = 0;
		sanitize_text(fields.line, answer->reason);
	}
}

const struct job_format mx_lookup_format = {
        .name = "mx-lookup",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_mx_result,
        .decode_result = decode_mx_result,
};

const struct job_format mx_here_format = {
        .name = "mx-here",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_mx_result,
        .decode_result = decode_mx_result,
};

/* --- delegation ---
 *
 * Request:	POOL [OWN_NAME] ...
 * Result, for each pool:
 *	POOL failed REASON  |  POOL not-delegated  |  some of these:
 *	POOL shared-parent ADDRESS
 *	POOL server NAME ADDRESS SERIAL KEY|- [lacks-name] [OWN_ADDRESS ...]
 *	POOL no-answer NAME ADDRESS|- REASON
 */

static void encode_delegation_request(struct buffer *w, const struct job_request *request)
{
	for (unsigned i = 0; i < request->delegation.count; i++) {
		const struct delegation_query *query = &request->delegation.pools[i];

		buffer_append_texts(
		        w, query->pool, query->own_name[0] != '\0' ? " " : "", query->own_name, "\n");
	}
}

static bool decode_delegation_request(struct bytes text, struct job_request *request)
{
	struct delegation_request *delegation = &request->delegation;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		struct delegation_query *query;

		if (delegation->count == DELEGATION_POOLS_MAX)
			return false;
		query = &delegation->pools[delegation->count++];
		fields_domain(&fields, query->pool);
		if (fields_remain(&fields))
			fields_domain(&fields, query->own_name);
		if (!fields_end(&fields))
			return false;
	}
	return true;
}

static void put_name_server(struct buffer *w, const char *pool, const struct name_server_answer *server)
{
	buffer_append_texts(
	        w, pool, server->is_authoritative ? " server " : " no-answer ", server->name, " ");
	put_optional_address(w, &server->address);
	if (!server->is_authoritative) {
		put_reason(w, server->reason);
		return;
	}
	buffer_printf(w, " %" PRIu32 " %s", server->serial,
	        sodium_is_zero(server->publisher, KEY_SIZE) ? absent_field
	                                                    : key_text(server->publisher).text);
	if (server->lacks_own_name)
		buffer_append_texts(w, " lacks-name");
	for (unsigned i = 0; i < server->own_address_count; i++)
		buffer_printf(w, " %s", address_text(&server->own_addresses[i]).text);
	buffer_append_texts(w, "\n");
}

static void encode_delegation_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->delegation.count; i++) {
		const struct pool_answer *pool = &result->delegation.pools[i];

		if (pool->status == POOL_NOT_DELEGATED) {
			buffer_printf(w, "%s not-delegated\n", pool->pool);
			continue;
		}
		if (pool->status == POOL_LOOKUP_FAILED) {
			buffer_append_texts(w, pool->pool, " ");
			put_status(w, "failed", pool->reason);
			continue;
		}
		if (pool->shared_parent.length > 0)
			buffer_printf(w, "%s shared-parent %s\n", pool->pool,
			        address_text(&pool->shared_parent).text);
		for (unsigned k = 0; k < pool->server_count; k++)
			put_name_server(w, pool->pool, &pool->servers[k]);
	}
}

/* Returns the answer for `name`. A new one counts as failed until a line says otherwise. */
static struct pool_answer *get_pool_answer(struct delegation_result *delegation, const char *name)
{
	struct pool_answer *added;

	for (unsigned i = 0; i < delegation->count; i++) {
		if (strcmp(delegation->pools[i].pool, name) == 0)
			return &delegation->pools[i];
	}
	added = array_add(&delegation->pools, &delegation->count, sizeof *added);
	memcpy(added->pool, name, strlen(name));
	added->status = POOL_LOOKUP_FAILED;
	return added;
}

static void take_name_server(struct fields *fields, bool is_authoritative, struct pool_answer *pool)
{
	struct name_server_answer server = {.is_authoritative = is_authoritative};

	fields_domain(fields, server.name);
	if (is_authoritative || !fields_accept(fields, absent_field))
		fields_address(fields, &server.address);
	if (is_authoritative) {
		server.serial = (uint32_t)fields_number(fields, UINT32_MAX);
		if (!fields_accept(fields, absent_field))
			fields_key(fields, server.publisher);
		server.lacks_own_name = fields_accept(fields, "lacks-name");
		while (fields_remain(fields) && server.own_address_count < NAME_ADDRESSES_MAX)
			fields_address(fields, &server.own_addresses[server.own_address_count++]);
	} else {
		fields_reason(fields, server.reason);
	}
	if (!fields_end(fields))
		return;
	*(struct name_server_answer *)array_add(&pool->servers, &pool->server_count, sizeof server) = server;
	pool->status = POOL_DELEGATED;
}

static void take_pool_line(struct fields *fields, struct pool_answer *pool)
{
	if (fields_accept(fields, "server"))
		take_name_server(fields, true, pool);
	else if (fields_accept(fields, "no-answer"))
		take_name_server(fields, false, pool);
	else if (fields_accept(fields, "shared-parent"))
		fields_address(fields, &pool->shared_parent);
	else if (pool->status == POOL_LOOKUP_FAILED && fields_accept(fields, "failed"))
		fields_reason(fields, pool->reason);
	else if (pool->server_count == 0 && fields_accept(fields, "not-delegated") && fields_end(fields))
		pool->status = POOL_NOT_DELEGATED;
	else
		fields->failed = true;
}

static void decode_delegation_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char name[DOMAIN_LENGTH_MAX + 1];

		fields_domain(&fields, name);
		if (!fields.failed)
			take_pool_line(&fields, get_pool_answer(&result->delegation, name));
		if (!fields_end(&fields))
			reject_entry(result, &fields);
	}
}

const struct job_format delegation_format = {
        .name = "delegation",
        .encode_request = encode_delegation_request,
        .decode_request = decode_delegation_request,
        .encode_result = encode_delegation_result,
        .decode_result = decode_delegation_result,
};

/* --- host-lookup ---
 *
 * Request:	HOST
 * Result:	ADDRESS4|- ADDRESS6|-
 */

static void encode_host_result(struct buffer *w, const struct job_result *result)
{
	put_optional_address(w, &result->host_lookup.address4);
	buffer_append_texts(w, " ");
	put_optional_address(w, &result->host_lookup.address6);
	buffer_append_texts(w, "\n");
}

static void decode_host_result(struct bytes text, struct job_result *result)
{
	struct host_lookup_result *found = &result->host_lookup;
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		take_optional_address(&fields, &found->address4);
		take_optional_address(&fields, &found->address6);
	}
	fields.failed |=
	        found->address4.length == ADDRESS_V6_BYTES || found->address6.length == ADDRESS_V4_BYTES;
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

const struct job_format host_lookup_format = {
        .name = "host-lookup",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_host_result,
        .decode_result = decode_host_result,
};

/* --- soa-serial ---
 *
 * Request:	ZONE
 * Result:	SERIAL
 */

static void encode_serial_result(struct buffer *w, const struct job_result *result)
{
	buffer_printf(w, "%" PRIu32 "\n", result->soa_serial);
}

static void decode_serial_result(struct bytes text, struct job_result *result)
{
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields))
		result->soa_serial = (uint32_t)fields_number(&fields, UINT32_MAX);
	if (!fields_end(&fields) || fields_next_line(&text, &fields))
		reject_result(result, &fields);
}

const struct job_format soa_serial_format = {
        .name = "soa-serial",
        .encode_request = encode_zone_request,
        .decode_request = decode_zone_request,
        .encode_result = encode_serial_result,
        .decode_result = decode_serial_result,
};
