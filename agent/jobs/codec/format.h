/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line format of one job, and the parts that several formats share. Private to this folder.
 *
 * A comment above each format gives its lines. There, upper case is a value, [brackets] are optional, "..."
 * repeats, "-" stands for an absent value, and REASON is the rest of the line.
 *
 * put_*() append to `w`. take_*() read from `fields`, and fail as the functions of fields.h do.
 */
#pragma once

#include "agent/jobs/codec/fields.h"
#include "proto/jobs.h"

/*
 * The line format of one job type. Each function works like the codec_*() function of the same name
 * (codec.h).
 */
struct job_format {
	const char *name;
	void (*encode_request)(struct buffer *w, const struct job_request *request);
	bool (*decode_request)(struct bytes text, struct job_request *request);

	/* Both are NULL for a job that only succeeds or fails. Its result has no lines. */
	void (*encode_result)(struct buffer *w, const struct job_result *result);
	void (*decode_result)(struct bytes text, struct job_result *result);
};

/* dns.c */
extern const struct job_format mx_lookup_format, mx_here_format, delegation_format, host_lookup_format,
        soa_serial_format;
/* dnssec.c */
extern const struct job_format sign_zone_format, pool_dnssec_format, dane_lookup_format;
/* domain_audit.c */
extern const struct job_format domain_audit_format;
/* ingress.c */
extern const struct job_format relay_roster_format, ingress_status_format;
/* mta_driver.c */
extern const struct job_format queue_format, list_messages_format, home_queue_format, flush_format,
        recipients_format, recipient_maps_format, route_maps_format;
/* smtp.c */
extern const struct job_format relay_probe_format, canary_format, home_probe_format, mta_probe_format,
        alert_format, absence_notice_format, quarantine_notice_format;

/* The field "-". */
extern const char absent_field[];

/* The keywords of enum signature_status. */
extern const char *const signature_statuses[SIGNATURE_STATUSES];

/*
 * Counts the current line of `fields` as a rejected entry; the result's other entries stay valid. Keeps the
 * first rejected line as the reason, for the log.
 */
void reject_entry(struct job_result *result, const struct fields *fields);

/* Fails the whole result with JOB_ERROR_MALFORMED, and gives the current line of `fields` as the reason. */
void reject_result(struct job_result *result, const struct fields *fields);

/* End a line with " REASON" or "KEYWORD REASON". The reason is sanitized, so it cannot add a line. */
void put_reason(struct buffer *w, const char *reason);
void put_status(struct buffer *w, const char *keyword, const char *reason);

/* Writes `prefix`, and then `data` in hexadecimal. */
void put_hex(struct buffer *w, const char *prefix, struct bytes data);

/* Writes the pins in hexadecimal, separated by commas, or "-" if there are none. */
void put_pins(struct buffer *w, const uint8_t (*pins)[PIN_SIZE], unsigned count);

/* Write or read an address, or "-" for one of length 0. On "-", `address` is left unchanged. */
void put_optional_address(struct buffer *w, const struct address *address);
void take_optional_address(struct fields *fields, struct address *address);

/* Write or read the address (or "-") and the port of a next hop. */
void put_address_and_port(struct buffer *w, const struct next_hop *next_hop);
void take_address_and_port(struct fields *fields, struct next_hop *next_hop);

/* Write or read a whole next hop: its address (or "-"), its port, and its pins (or "-"). */
void put_next_hop(struct buffer *w, const struct next_hop *next_hop);
void take_next_hop(struct fields *fields, struct next_hop *next_hop);

/* Encode or decode the request of most jobs: request->domains, one domain a line. */
void encode_domains(struct buffer *w, const struct job_request *request);
bool decode_domains(struct bytes text, struct job_request *request);

/* Encode or decode a request that consists of request->zone alone, on one line. */
void encode_zone_request(struct buffer *w, const struct job_request *request);
bool decode_zone_request(struct bytes text, struct job_request *request);
