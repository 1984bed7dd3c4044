/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The list of DNS records that this member needs, with their states (SPEC 9.13). Screens, fixes and setup
 * scripts all take their records from it.
 *
 * Within a zone, the list is in a safe order for publishing: TLSA before A, and A before MX. An old MX stays
 * until ours has worked for longer than resolvers cache anything, because a sender that sees our MX but not
 * yet its address bounces the mail unless it has another host to try.
 *
 * Pure. Aborts when out of memory.
 */
#pragma once

#include "proto/health/diagnosis/mx_tls.h"
#include "proto/health/diagnosis/path_check.h"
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

/* Asks for records beyond those that are needed now. Zero for none. */
struct dns_options {
	bool is_moving;  /* the operator wants all mail to come here through the relays (mx_plan.h) */
	bool wants_dane; /* add TLSA records for signed domains that do not use DANE */
	const uint8_t
	        *exits[EXITS_MAX]; /* keys of the exits that SPF is to list, instead of the expected ones */
	unsigned exit_count;
};

/* Builds the list, which is valid until the core's next input. Free it with dns_records_fini(). */
struct dns_records dns_records_list(const struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks, const struct dns_options *options);

void dns_records_fini(struct dns_records *records);
