/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/xfr_response.h"

#include <stdlib.h>

#include "agent/net/dns_message.h"
#include "proto/util/assert.h"

/* Transfers are split into messages of about this size, well below the 64 KiB limit. */
enum { TRANSFER_MESSAGE_BYTES = 16384 };

static void add_copy(ldns_pkt *message, ldns_pkt_section section, const ldns_rr *record)
{
	MEMORY(ldns_pkt_push_rr(message, section, ldns_rr_clone(record)));
}

/* Appends `message` to `out` and frees it. */
static void put_message(struct buffer *out, ldns_pkt *message, bool is_tcp)
{
	uint8_t *wire = NULL;
	size_t length = 0;

	MEMORY(ldns_pkt2wire(&wire, message, &length) == LDNS_STATUS_OK);
	INVARIANT(length <= UINT16_MAX);
	if (is_tcp) /* RFC 1035 4.2.2 */
		buffer_append(out, (const uint8_t[]){(uint8_t)(length >> 8), (uint8_t)length}, 2);
	buffer_append(out, wire, length);
	free(wire);
	ldns_pkt_free(message);
}

/* Returns the only question of `query`, or NULL. */
static const ldns_rr *question_of(const ldns_pkt *query)
{
	const ldns_rr_list *questions = ldns_pkt_question(query);

	return ldns_rr_list_rr_count(questions) == 1 ? ldns_rr_list_rr(questions, 0) : NULL;
}

static ldns_pkt *create_response(const ldns_pkt *query, ldns_pkt_rcode rcode)
{
	const ldns_rr *question = question_of(query);
	ldns_pkt *response = ldns_pkt_new();

	MEMORY(response != NULL);
	ldns_pkt_set_id(response, ldns_pkt_id(query));
	ldns_pkt_set_opcode(response, ldns_pkt_get_opcode(query));
	ldns_pkt_set_qr(response, true);
	ldns_pkt_set_aa(response, rcode == LDNS_RCODE_NOERROR);
	ldns_pkt_set_rcode(response, (uint8_t)rcode);
	if (question != NULL)
		add_copy(response, LDNS_SECTION_QUESTION, question);
	return response;
}

/* Appends the SOA, all records, and the SOA again (RFC 5936 2.2). That also answers IXFR (RFC 1995 4). */
static void put_transfer(struct buffer *out, const ldns_pkt *query, const struct xfr_zone *zone)
{
	ldns_pkt *message = create_response(query, LDNS_RCODE_NOERROR);
	size_t size = 0;

	add_copy(message, LDNS_SECTION_ANSWER, zone->soa);
	for (size_t i = 0; i < ldns_rr_list_rr_count(zone->records); i++) {
		const ldns_rr *record = ldns_rr_list_rr(zone->records, i);

		if (size >= TRANSFER_MESSAGE_BYTES) {
			put_message(out, message, true);
			message = create_response(query, LDNS_RCODE_NOERROR);
			size = 0;
		}
		add_copy(message, LDNS_SECTION_ANSWER, record);
		size += ldns_rr_uncompressed_size(record);
	}
	add_copy(message, LDNS_SECTION_ANSWER, zone->soa);
	put_message(out, message, true);
}

static bool is_transfer_query(const ldns_rr *question)
{
	return ldns_rr_get_type(question) == LDNS_RR_TYPE_AXFR ||
	       ldns_rr_get_type(question) == LDNS_RR_TYPE_IXFR;
}

/* Returns the zone whose SOA or transfer `query` asks for, or NULL. */
static const struct xfr_zone *find_zone(
        const struct xfr_zone *const *zones, unsigned count, const ldns_pkt *query)
{
	const ldns_rr *question = question_of(query);

	if (question == NULL || ldns_pkt_get_opcode(query) != LDNS_PACKET_QUERY ||
	        (ldns_rr_get_type(question) != LDNS_RR_TYPE_SOA && !is_transfer_query(question)))
		return NULL;
	for (unsigned i = 0; i < count; i++) {
		if (zones[i]->soa != NULL &&
		        ldns_dname_compare(ldns_rr_owner(zones[i]->soa), ldns_rr_owner(question)) == 0)
			return zones[i];
	}
	return NULL;
}

static void put_response(struct buffer *out, const ldns_pkt *query, const struct xfr_zone *zone, bool is_tcp)
{
	ldns_pkt *response;

	if (zone != NULL && is_tcp && is_transfer_query(question_of(query))) {
		put_transfer(out, query, zone);
		return;
	}
	response = create_response(query, zone != NULL ? LDNS_RCODE_NOERROR : LDNS_RCODE_REFUSED);
	if (zone != NULL)
		add_copy(response, LDNS_SECTION_ANSWER, zone->soa);
	put_message(out, response, is_tcp);
}

void xfr_respond(struct buffer *out, const struct xfr_zone *const *zones, unsigned zone_count,
        struct bytes query, bool is_tcp)
{
	ldns_pkt *parsed = dns_parse_question(query);

	if (parsed == NULL)
		return;
	if (!ldns_pkt_qr(parsed))
		put_response(out, parsed, find_zone(zones, zone_count, parsed), is_tcp);
	ldns_pkt_free(parsed);
}

void xfr_notify(struct buffer *out, const struct xfr_zone *zone)
{
	ldns_pkt *message = ldns_pkt_query_new(
	        ldns_rdf_clone(ldns_rr_owner(zone->soa)), LDNS_RR_TYPE_SOA, LDNS_RR_CLASS_IN, LDNS_AA);

	MEMORY(message != NULL);
	ldns_pkt_set_opcode(message, LDNS_PACKET_NOTIFY);
	ldns_pkt_set_random_id(message);
	add_copy(message, LDNS_SECTION_ANSWER, zone->soa);
	put_message(out, message, false);
}
