/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/zone_rr.h"

#include <stdio.h>

#include "agent/net/sockaddr.h"
#include "proto/util/assert.h"

enum {
	SRV_PRIORITY = 0,
	SRV_WEIGHT = 1,
	TLSA_DANE_EE = 3,
	TLSA_SPKI = 1,
	TLSA_SHA256 = 1,
	DNSKEY_FIELDS = 4,
	TXT_STRING_MAX = 255, /* RFC 1035 3.3 */
	SPF_TEXT_SIZE = sizeof "v=spf1 -all" + ZONE_SPF_ADDRESSES_MAX * (sizeof " ip6:" + ADDRESS_TEXT_BYTES),
};

/* Appends `field`, which `rr` then owns. Returns false if it is NULL. */
static bool push(ldns_rr *rr, ldns_rdf *field)
{
	return field != NULL && ldns_rr_push_rdf(rr, field);
}

static bool push_uint16(ldns_rr *rr, uint16_t value)
{
	return push(rr, ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, value));
}

static bool push_name(ldns_rr *rr, const char *name)
{
	return push(rr, ldns_dname_new_frm_str(name));
}

/* Appends `text` as strings of at most 255 bytes, which readers join again (RFC 7208 3.3). */
static bool push_text(ldns_rr *rr, const char *text)
{
	uint8_t string[1 + TXT_STRING_MAX];

	for (size_t left = strlen(text); left > 0; left -= string[0], text += string[0]) {
		string[0] = (uint8_t)(left < TXT_STRING_MAX ? left : TXT_STRING_MAX);
		memcpy(string + 1, text, string[0]);
		if (!push(rr, ldns_rdf_new_frm_data(LDNS_RDF_TYPE_STR, 1 + (size_t)string[0], string)))
			return false;
	}
	return true;
}

static bool push_spf(ldns_rr *rr, const struct zone_record *record)
{
	char text[SPF_TEXT_SIZE] = "v=spf1";

	for (unsigned i = 0; i < record->spf.count; i++) {
		const struct address *address = &record->spf.addresses[i];

		snprintf(text + strlen(text), sizeof text - strlen(text), " ip%d:%s",
		        address->length == ADDRESS_V4_BYTES ? 4 : 6, address_text(address).text);
	}
	snprintf(text + strlen(text), sizeof text - strlen(text), " -all");
	return push_text(rr, text);
}

static bool push_address(ldns_rr *rr, const struct address *address)
{
	bool is_ipv4 = address->length == ADDRESS_V4_BYTES;

	ldns_rr_set_type(rr, is_ipv4 ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA);
	return push(rr, ldns_rdf_new_frm_data(is_ipv4 ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA, address->length,
	                        address->bytes));
}

static bool push_tlsa(ldns_rr *rr, const uint8_t pin[PIN_SIZE])
{
	return push(rr, ldns_native2rdf_int8(LDNS_RDF_TYPE_CERTIFICATE_USAGE, TLSA_DANE_EE)) &&
	       push(rr, ldns_native2rdf_int8(LDNS_RDF_TYPE_SELECTOR, TLSA_SPKI)) &&
	       push(rr, ldns_native2rdf_int8(LDNS_RDF_TYPE_MATCHING_TYPE, TLSA_SHA256)) &&
	       push(rr, ldns_rdf_new_frm_data(LDNS_RDF_TYPE_HEX, PIN_SIZE, pin));
}

static bool push_dnskey(ldns_rr *rr, const uint8_t dnskey[DNSKEY_SIZE])
{
	return push_uint16(rr, DNSKEY_FLAGS) &&
	       push(rr, ldns_native2rdf_int8(LDNS_RDF_TYPE_INT8, DNSKEY_PROTOCOL)) &&
	       push(rr, ldns_native2rdf_int8(LDNS_RDF_TYPE_ALG, DNSKEY_ALGORITHM)) &&
	       push(rr, ldns_rdf_new_frm_data(LDNS_RDF_TYPE_B64, DNSKEY_SIZE, dnskey));
}

/* Sets the type and the data of `rr`. Returns false if ldns refuses a field. */
static bool set_data(ldns_rr *rr, const struct zone_record *record)
{
	switch (record->type) {
	case ZONE_ADDRESS:
		return push_address(rr, &record->address);
	case ZONE_NS:
		ldns_rr_set_type(rr, LDNS_RR_TYPE_NS);
		return push_name(rr, record->target);
	case ZONE_SRV:
		ldns_rr_set_type(rr, LDNS_RR_TYPE_SRV);
		return push_uint16(rr, SRV_PRIORITY) && push_uint16(rr, SRV_WEIGHT) &&
		       push_uint16(rr, SMTP_PORT) && push_name(rr, record->target);
	case ZONE_SPF:
		ldns_rr_set_type(rr, LDNS_RR_TYPE_TXT);
		return push_spf(rr, record);
	case ZONE_TLSA:
		ldns_rr_set_type(rr, LDNS_RR_TYPE_TLSA);
		return push_tlsa(rr, record->pin);
	case ZONE_DNSKEY:
		ldns_rr_set_type(rr, LDNS_RR_TYPE_DNSKEY);
		return push_dnskey(rr, record->dnskey);
	}
	return false;
}

ldns_rr *zone_rr_new(const struct zone_record *record)
{
	ldns_rr *rr = ldns_rr_new();

	MEMORY(rr != NULL);
	ldns_rr_set_owner(rr, ldns_dname_new_frm_str(record->owner));
	ldns_rr_set_ttl(rr, ZONE_TTL_S);
	if (ldns_rr_owner(rr) != NULL && set_data(rr, record))
		return rr;
	ldns_rr_free(rr);
	return NULL;
}

static bool is_in_zone(const ldns_rr *rr, const ldns_rdf *apex)
{
	return ldns_dname_compare(ldns_rr_owner(rr), apex) == 0 ||
	       ldns_dname_is_subdomain(ldns_rr_owner(rr), apex);
}

ldns_rr_list *zone_rr_list_new(const struct effect *effect, zone_rr_skipped_fn *on_skipped, void *context)
{
	size_t count;
	const struct zone_record *records = zone_records_of(effect, &count);
	ldns_rdf *apex = ldns_dname_new_frm_str(effect->name);
	ldns_rr_list *list = ldns_rr_list_new();

	MEMORY(apex != NULL && list != NULL);
	for (size_t i = 0; i < count; i++) {
		ldns_rr *rr = zone_rr_new(&records[i]);

		if (rr != NULL && is_in_zone(rr, apex)) {
			MEMORY(ldns_rr_list_push_rr(list, rr));
		} else {
			ldns_rr_free(rr);
			on_skipped(context, effect->name, records[i].owner);
		}
	}
	ldns_rdf_deep_free(apex);
	return list;
}

struct buffer zone_rr_list_encode(const ldns_rr_list *list)
{
	struct buffer wire = {.max = SIZE_MAX};
	ldns_buffer *scratch = ldns_buffer_new(LDNS_MIN_BUFLEN);

	MEMORY(scratch != NULL);
	/* Encode one record at a time, because ldns stores the RDLENGTH offset in 16 bits. */
	for (size_t i = 0; i < ldns_rr_list_rr_count(list); i++) {
		ldns_buffer_clear(scratch);
		MEMORY(ldns_rr2buffer_wire(scratch, ldns_rr_list_rr(list, i), LDNS_SECTION_ANSWER) ==
		        LDNS_STATUS_OK);
		buffer_append(&wire, ldns_buffer_begin(scratch), ldns_buffer_position(scratch));
	}
	ldns_buffer_free(scratch);
	return wire;
}

bool zone_rr_list_decode(struct bytes wire, ldns_rr_list *list)
{
	size_t position = 0;

	while (position < wire.length) {
		ldns_rr *rr = NULL;

		if (ldns_wire2rr(&rr, wire.data, wire.length, &position, LDNS_SECTION_ANSWER) !=
		        LDNS_STATUS_OK)
			return false;
		MEMORY(ldns_rr_list_push_rr(list, rr));
	}
	return true;
}

bool zone_rr_dnskey(const ldns_rr *rr, uint8_t dnskey[DNSKEY_SIZE])
{
	if (ldns_rr_get_type(rr) != LDNS_RR_TYPE_DNSKEY || ldns_rr_rd_count(rr) != DNSKEY_FIELDS ||
	        ldns_rdf2native_int16(ldns_rr_dnskey_flags(rr)) != DNSKEY_FLAGS ||
	        ldns_rdf2native_int8(ldns_rr_dnskey_protocol(rr)) != DNSKEY_PROTOCOL ||
	        ldns_rdf2native_int8(ldns_rr_dnskey_algorithm(rr)) != DNSKEY_ALGORITHM ||
	        ldns_rdf_size(ldns_rr_dnskey_key(rr)) != DNSKEY_SIZE)
		return false;
	memcpy(dnskey, ldns_rdf_data(ldns_rr_dnskey_key(rr)), DNSKEY_SIZE);
	return true;
}
