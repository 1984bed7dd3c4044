/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Turns the core's typed zone records into DNS resource records, and back. The only place that knows their
 * format.
 */
#pragma once

#include <stdbool.h> /* before ldns, which otherwise defines a bool of its own */

#include <ldns/ldns.h>

#include "proto/pool/zone_record.h"

/* Returns `record` as a new RR, to be freed with ldns_rr_free(); NULL if DNS cannot express it. */
ldns_rr *zone_rr_new(const struct zone_record *record);

/* Called for each record that is omitted from `zone`. */
typedef void zone_rr_skipped_fn(void *context, const char *zone, const char *owner);

/*
 * Returns the records of an EFFECT_ZONE, never NULL; free with ldns_rr_list_deep_free(). Skips invalid and
 * out-of-zone records, which would make a secondary reject the zone.
 */
ldns_rr_list *zone_rr_list_new(const struct effect *effect, zone_rr_skipped_fn *on_skipped, void *context);

/* Returns `list` in wire format, uncompressed. The caller frees the buffer. */
struct buffer zone_rr_list_encode(const ldns_rr_list *list);

/* Decodes the output of zone_rr_list_encode() and appends it to `list`. Returns false if malformed. */
bool zone_rr_list_decode(struct bytes wire, ldns_rr_list *list);

/*
 * Reads the key of a DNSKEY record. Returns false unless its flags, protocol and algorithm (ECDSA P-256) are
 * those that publishers use.
 */
bool zone_rr_dnskey(const ldns_rr *rr, uint8_t dnskey[DNSKEY_SIZE]);
