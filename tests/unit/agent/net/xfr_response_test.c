/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The responses of the hidden primary, read back with ldns.
 */
#include "tests/unit/support/unit.h"

#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/net/dns_message.h"
#include "agent/net/xfr_response.h"
#include "agent/net/zone_rr.h"
#include "proto/util/alloc.h"

enum { QUERY_ID = 4711 };

static struct xfr_zone zone;
static unsigned skipped_count;

struct response {
	unsigned message_count, record_count;
	ldns_pkt_rcode rcode;
	ldns_rr_type first_type, last_type;
};

static void count_skipped(void *context, const char *zone_name, const char *owner)
{
	(void)context;
	(void)owner;
	assert_string_equal(zone_name, "pool.test");
	skipped_count++;
}

static void set_zone(struct zone_record *records, size_t count)
{
	const struct effect effect = {
	        .name = "pool.test", .data = (uint8_t *)records, .length = count * sizeof *records};

	skipped_count = 0;
	zone.records = zone_rr_list_new(&effect, count_skipped, NULL);
	assert_int_equal(ldns_rr_new_frm_str(&zone.soa, "pool.test. SOA a. b. 7 1 1 1 1", 60, NULL, NULL), 0);
}

static int free_zone(void **state)
{
	(void)state;
	ldns_rr_free(zone.soa);
	ldns_rr_list_deep_free(zone.records);
	return 0;
}

static void add_message(struct response *response, const uint8_t *wire, size_t length)
{
	ldns_pkt *message = NULL;

	assert_int_equal(ldns_wire2pkt(&message, wire, length), LDNS_STATUS_OK);
	response->message_count++;
	response->rcode = ldns_pkt_get_rcode(message);
	assert_true(
	        ldns_pkt_qr(message) && ldns_pkt_id(message) == QUERY_ID && ldns_pkt_qdcount(message) == 1);
	assert_int_equal(ldns_pkt_aa(message), response->rcode == LDNS_RCODE_NOERROR);
	assert_true(length < 20000);
	for (size_t i = 0; i < ldns_pkt_ancount(message); i++) {
		response->last_type = ldns_rr_get_type(ldns_rr_list_rr(ldns_pkt_answer(message), i));
		if (response->record_count++ == 0)
			response->first_type = response->last_type;
	}
	ldns_pkt_free(message);
}

static struct response ask(const char *name, ldns_rr_type type, bool is_tcp)
{
	ldns_pkt *query = ldns_pkt_query_new(ldns_dname_new_frm_str(name), type, LDNS_RR_CLASS_IN, 0);
	struct response response = {.message_count = 0};
	struct buffer out = {.max = SIZE_MAX};
	uint8_t *wire = NULL;
	size_t length = 0;

	ldns_pkt_set_id(query, QUERY_ID);
	assert_int_equal(ldns_pkt2wire(&wire, query, &length), LDNS_STATUS_OK);
	xfr_respond(&out, (const struct xfr_zone *[]){&zone}, 1, bytes_of(wire, length), is_tcp);
	if (!is_tcp)
		add_message(&response, out.data, out.length);
	for (size_t at = 0; is_tcp && at < out.length; at += 2 + length) {
		length = (size_t)out.data[at] << 8 | out.data[at + 1];
		add_message(&response, out.data + at + 2, length);
	}
	buffer_fini(&out);
	free(wire);
	ldns_pkt_free(query);
	return response;
}

static void skips_bad_record_and_serves_the_rest(void **state)
{
	const struct address address = {ADDRESS_V4_BYTES, {192, 0, 2, 1}};
	struct zone_record records[] = {
	        {.owner = "first.pool.test", .type = ZONE_ADDRESS, .address = address},
	        {.owner = "empty..pool.test", .type = ZONE_ADDRESS, .address = address},
	        {.owner = "outside.test", .type = ZONE_ADDRESS, .address = address},
	        {.owner = "last.pool.test", .type = ZONE_ADDRESS, .address = address},
	};

	(void)state;
	set_zone(records, ARRAY_COUNT(records));
	assert_int_equal(skipped_count, 2);
	assert_int_equal(ask("pool.test", LDNS_RR_TYPE_AXFR, true).record_count, 2 + 2);
}

/* 200 of these records would not fit into one message. */
static void splits_large_transfer_into_several_messages(void **state)
{
	enum { COUNT = 300 };
	struct zone_record *records = allocate(COUNT, sizeof *records);
	struct response response;

	(void)state;
	for (unsigned i = 0; i < COUNT; i++) {
		snprintf(records[i].owner, sizeof records[i].owner, "_spf.m%u.pool.test", i);
		records[i].type = ZONE_SPF;
		records[i].spf.count = ZONE_SPF_ADDRESSES_MAX;
		for (unsigned k = 0; k < ZONE_SPF_ADDRESSES_MAX; k++) {
			records[i].spf.addresses[k].length = ADDRESS_V6_BYTES;
			memset(records[i].spf.addresses[k].bytes, 0x22, ADDRESS_V6_BYTES);
		}
	}
	set_zone(records, COUNT);
	free(records);
	response = ask("POOL.test", LDNS_RR_TYPE_IXFR, true);
	assert_true(response.message_count > 1);
	assert_int_equal(response.record_count, COUNT + 2);
	assert_true(response.first_type == LDNS_RR_TYPE_SOA && response.last_type == LDNS_RR_TYPE_SOA);
	assert_int_equal(ask("pool.test", LDNS_RR_TYPE_IXFR, false).record_count, 1);
}

static void refuses_other_queries(void **state)
{
	(void)state;
	set_zone(NULL, 0);
	assert_int_equal(ask("pool.test", LDNS_RR_TYPE_SOA, false).rcode, LDNS_RCODE_NOERROR);
	assert_int_equal(ask("pool.test", LDNS_RR_TYPE_NS, false).rcode, LDNS_RCODE_REFUSED);
	assert_int_equal(ask("other.test", LDNS_RR_TYPE_AXFR, true).rcode, LDNS_RCODE_REFUSED);
}

static size_t heap_bytes(void)
{
#ifdef __GLIBC__
	return mallinfo2().uordblks;
#else
	return 0; /* only LeakSanitizer can tell */
#endif
}

static void repeated_tsig_records_leak_no_memory(void **state)
{
	enum { RECORDS = 100, RECORD_SIZE = 11, TYPE_LOW_BYTE = 2, QUERIES = 1000 };
	uint8_t query[LDNS_HEADER_SIZE + RECORDS * RECORD_SIZE] = {[LDNS_ARCOUNT_OFF + 1] = RECORDS};
	size_t before = heap_bytes();

	(void)state;
	for (size_t i = 0; i < RECORDS; i++)
		query[LDNS_HEADER_SIZE + i * RECORD_SIZE + TYPE_LOW_BYTE] = LDNS_RR_TYPE_TSIG;
	for (unsigned i = 0; i < QUERIES; i++) {
		struct buffer out = {.max = SIZE_MAX};

		xfr_respond(&out, NULL, 0, bytes_of(query, sizeof query), false);
		assert_true(out.length > 0);
		buffer_fini(&out);
		ldns_pkt_free(dns_parse_message(bytes_of(query, sizeof query)));
		assert_null(dns_parse_message(bytes_of(query, i)));
	}
	assert_true(heap_bytes() < before + QUERIES * RECORDS);
}

#define ZONE_TEST(test) cmocka_unit_test_teardown(test, free_zone)
UNIT_MAIN(ZONE_TEST(skips_bad_record_and_serves_the_rest),
        ZONE_TEST(splits_large_transfer_into_several_messages), ZONE_TEST(refuses_other_queries),
        T(repeated_tsig_records_leak_no_memory))
