/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/codec/format.h"

#include <sodium.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

const char absent_field[] = "-";

const char *const signature_statuses[SIGNATURE_STATUSES] = {
        [SIGNATURE_NO_ANSWER] = "no-answer",
        [SIGNATURE_MISSING] = "missing",
        [SIGNATURE_INVALID] = "invalid",
        [SIGNATURE_EXPIRED] = "expired",
        [SIGNATURE_NOT_YET_VALID] = "not-yet-valid",
        [SIGNATURE_VALID] = "valid",
};

void reject_entry(struct job_result *result, const struct fields *fields)
{
	if (result->rejected++ == 0)
		sanitize_text(fields->line, result->reason);
}

void reject_result(struct job_result *result, const struct fields *fields)
{
	job_result_fail(result, JOB_ERROR_MALFORMED, fields->line);
}

void put_reason(struct buffer *w, const char *reason)
{
	char printable[REASON_SIZE];

	sanitize_text(text_bytes(reason), printable);
	buffer_append_texts(w, printable[0] != '\0' ? " " : "", printable, "\n");
}

void put_status(struct buffer *w, const char *keyword, const char *reason)
{
	buffer_append_texts(w, keyword);
	put_reason(w, reason);
}

void put_hex(struct buffer *w, const char *prefix, struct bytes data)
{
	size_t size = 2 * data.length + 1;
	char *hex = allocate(size, 1);

	buffer_append_texts(w, prefix, sodium_bin2hex(hex, size, data.data, data.length));
	free(hex);
}

void put_pins(struct buffer *w, const uint8_t (*pins)[PIN_SIZE], unsigned count)
{
	buffer_append_texts(w, count == 0 ? absent_field : "");
	for (unsigned i = 0; i < count; i++)
		put_hex(w, i > 0 ? "," : "", bytes_of(pins[i], PIN_SIZE));
}

void put_optional_address(struct buffer *w, const struct address *address)
{
	buffer_append_texts(w, address->length > 0 ? address_text(address).text : absent_field);
}

void take_optional_address(struct fields *fields, struct address *address)
{
	if (!fields_accept(fields, absent_field))
		fields_address(fields, address);
}

void put_address_and_port(struct buffer *w, const struct next_hop *next_hop)
{
	put_optional_address(w, &next_hop->address);
	buffer_printf(w, " %u", next_hop->home.port);
}

void take_address_and_port(struct fields *fields, struct next_hop *next_hop)
{
	take_optional_address(fields, &next_hop->address);
	next_hop->home.port = (uint16_t)fields_number(fields, UINT16_MAX);
}

void put_next_hop(struct buffer *w, const struct next_hop *next_hop)
{
	const struct home *home = &next_hop->home;

	put_address_and_port(w, next_hop);
	buffer_append_texts(w, " ");
	put_pins(w, home->pins, home->pin_count);
}

void take_next_hop(struct fields *fields, struct next_hop *next_hop)
{
	take_address_and_port(fields, next_hop);
	if (!fields_accept(fields, absent_field))
		next_hop->home.pin_count = fields_pins(fields, next_hop->home.pins, PINS_MAX);
}

static bool take_last_domain(struct fields *fields, struct domain_list *list)
{
	char domain[DOMAIN_LENGTH_MAX + 1];

	fields_domain(fields, domain);
	if (!fields_end(fields))
		return false;
	domain_list_add(list, text_bytes(domain));
	return true;
}

void encode_domains(struct buffer *w, const struct job_request *request)
{
	for (unsigned i = 0; i < request->domains.count; i++)
		buffer_append_texts(w, request->domains.names[i], "\n");
}

bool decode_domains(struct bytes text, struct job_request *request)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		if (!take_last_domain(&fields, &request->domains))
			return false;
	}
	return true;
}

void encode_zone_request(struct buffer *w, const struct job_request *request)
{
	buffer_append_texts(w, request->zone, "\n");
}

bool decode_zone_request(struct bytes text, struct job_request *request)
{
	struct fields fields;

	if (!fields_next_line(&text, &fields))
		return false;
	fields_domain(&fields, request->zone);
	return fields_end(&fields) && !fields_next_line(&text, &fields);
}
