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
	ldns_rr_list *records; /* all records but the SOA; each of a few KiB at most */
};

/*
 * Appends to `out` the response to `query`, which may be any bytes. Over TCP that is one or more messages,
 * each after its length; over UDP one message, in which a transfer gets only the SOA (RFC 1995 2). All but
 * SOA, AXFR and IXFR of one of the zones is REFUSED. Appends nothing if `query` is no query.
 */
void xfr_respond(struct buffer *out, const struct xfr_zone *const *zones, unsigned zone_count,
        struct bytes query, bool is_tcp);

/* Appends a NOTIFY for `zone`, which has an SOA, as a datagram. */
void xfr_notify(struct buffer *out, const struct xfr_zone *zone);
