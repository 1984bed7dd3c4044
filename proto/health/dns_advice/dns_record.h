/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One entry in the list of DNS records that this member needs (dns_records.h).
 */
#pragma once

#include "proto/health/diagnosis/mx_tls.h"
#include "proto/health/dns_advice/dns_state.h"

enum dns_purpose {
	DNS_FOR_INBOUND,    /* MX records, and the addresses and pins of a static MX */
	DNS_FOR_SPF,        /* a local domain's SPF record */
	DNS_FOR_EXIT_NAME,  /* A, SPF and PTR for an exit's host name */
	DNS_FOR_DELEGATION, /* a publisher's NS, glue and DS records */
	DNS_PURPOSES
};

struct dns_record {
	const char *zone;   /* the local domain or the pool's parent that it is listed under; borrowed */
	const char *origin; /* the DNS zone that has to be edited; borrowed */
	char *name;         /* fully qualified, without the final dot; for PTR, the address */
	const char *type;   /* such as "MX"; static storage */
	char *value;        /* as in a zone file, but TXT is one unquoted string; "" if unknown */
	enum dns_state state;
	enum dns_purpose purpose;
	const char *note;            /* a keyword that explains the state, or NULL; static storage */
	const char *term;            /* the SPF term that `note` is about; NULL or "" if unknown; borrowed */
	const char *server;          /* the name server that `note` is about, or NULL; borrowed */
	const struct reason *reason; /* why its lookup failed, or NULL; borrowed */
	const uint8_t *member;       /* key of the relay, exit or publisher concerned, or NULL; borrowed */
	bool is_other_server;        /* an MX host that is not known to be this server or a relay */
	int64_t wait_s;              /* until the caches that `note` is about have expired, or 0 */
	int64_t age_s;               /* since the success that `note` is about, or 0 */

	struct first_relays first_relays; /* for an MX record that is to be added, changed or removed */
};

struct dns_records {
	struct dns_record *list; /* grouped by zone */
	unsigned count;
};
