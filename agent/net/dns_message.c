/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/dns_message.h"

#include "proto/util/assert.h"

static bool parse_section(ldns_pkt *packet, struct bytes wire, size_t *position, ldns_pkt_section section)
{
	unsigned count = ldns_read_uint16(wire.data + LDNS_QDCOUNT_OFF + section * sizeof(uint16_t));

	for (unsigned i = 0; i < count; i++) {
		ldns_rr *record = NULL;

		if (ldns_wire2rr(&record, wire.data, wire.length, position, section) != LDNS_STATUS_OK)
			return false;
		MEMORY(ldns_pkt_push_rr(packet, section, record));
	}
	return true;
}

static ldns_pkt *parse_through(struct bytes wire, ldns_pkt_section last)
{
	uint8_t header[LDNS_HEADER_SIZE] = {0};
	size_t position = sizeof header;
	ldns_pkt *packet = NULL;

	if (wire.length < sizeof header)
		return NULL;
	memcpy(header, wire.data, LDNS_QDCOUNT_OFF); /* the record counts stay 0 */
	MEMORY(ldns_wire2pkt(&packet, header, sizeof header) == LDNS_STATUS_OK);
	for (ldns_pkt_section section = LDNS_SECTION_QUESTION; section <= last; section++) {
		if (!parse_section(packet, wire, &position, section)) {
			ldns_pkt_free(packet);
			return NULL;
		}
	}
	return packet;
}

ldns_pkt *dns_parse_question(struct bytes wire)
{
	return parse_through(wire, LDNS_SECTION_QUESTION);
}

ldns_pkt *dns_parse_message(struct bytes wire)
{
	return parse_through(wire, LDNS_SECTION_ADDITIONAL);
}
