/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The DNS messages of the hidden primary, in wire format: responses to SOA, AXFR
 * and IXFR queries, and NOTIFY. No I/O.
 */
#pragma once

#include <stdbool.h> /* before ldns, which otherwise defines bool itself */

#include <ldns/ldns.h>

#include "proto/util/buffer.h"

struct xfr_zone {
	ldns_rr *soa;          /* NULL: there is no such zone yet */
	ldns_rr_list *records; /* all except the SOA; at most a few KiB each */
};

/*
 * Appends the response to the untrusted `query` to `out`. TCP responses are one or more length-prefixed
 * messages. Over UDP, a transfer request gets only the SOA (RFC 1995 2). Anything but SOA, AXFR or IXFR for
 * one of `zones` is REFUSED. Appends nothing if `query` is malformed or is a response.
 */
void xfr_respond(struct buffer *out, const struct xfr_zone *const *zones, unsigned zone_count,
        struct bytes query, bool is_tcp);

/* Appends a NOTIFY datagram for `zone`, which must have an SOA. */
void xfr_notify(struct buffer *out, const struct xfr_zone *zone);
