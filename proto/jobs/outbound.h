/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The requests and results of the jobs that test outbound mail (health/warnings/outbound.h). Pure.
 */
#pragma once

#include "proto/util/reason.h"
#include "proto/wire/card.h"

/* --- JOB_EXIT_PROBE --- */

struct exit_probe_request {
	struct next_hop next_hop; /* the exit's VPN address and pins; the port is RELAY_OUTBOUND_PORT */
	char domain[DOMAIN_LENGTH_MAX + 1]; /* sender domain */
};

struct exit_probe_result {
	bool is_accepted;    /* the exit presented a pinned key and accepted every command */
	struct reason reply; /* its last reply, or why there is none */
};

extern const struct schema exit_probe_request_schema, exit_probe_result_schema;

/* --- JOB_SPF_LOOKUP and JOB_EXIT_HOST --- */

enum {
	SPF_SENDERS_MAX = 40,
	SPF_RECORD_MAX = 2000, /* bytes. RFC 7208 3.4 advises 450 */
};

/* An address from which an exit sends. */
struct spf_sender {
	struct address address;
	bool is_dynamic;   /* the address may change */
	bool is_former;    /* a former exit's address; only an exact "ip4:" match counts */
	bool is_removable; /* it is former, and `wanted` may drop its term (exit_monitor.h) */
	bool is_offered;   /* it is not an exit in use, and so is not added to `wanted` */
	bool is_in_pool;   /* result only: it is dynamic, and the request's `include` lists it */
	bool is_listed;    /* result only: the SPF record authorizes it */
	bool is_rejected;  /* result only: the record is certain to give it a hard fail */
	bool has_term;     /* result only: the record, valid or not, has an exact "ip4:" term for it */
	/* domain_history.h only: until when an earlier record that rejected it may be cached (Unix time) */
	int64_t cached_until_s;
};

struct spf_request {
	char domain[DOMAIN_LENGTH_MAX + 1];
	char own_label[KEY_POOL_LENGTH + 1]; /* our KEY16 */
	/* The pool name whose SPF record tracks dynamic addresses (SPEC 10.5); "" if we have no pool. */
	char include[DOMAIN_LENGTH_MAX + 1];
	struct spf_sender senders[SPF_SENDERS_MAX];
	unsigned count;
};

/* Where the name that we suggest for an exit points. */
enum exit_host {
	EXIT_HOST_FREE,    /* it has no address of its own */
	EXIT_HOST_RIGHT,   /* to the exit, which is the first sender */
	EXIT_HOST_STALE,   /* to a former exit that is removable */
	EXIT_HOST_CLAIMED, /* to another former exit */
	EXIT_HOST_TAKEN,   /* elsewhere, or it is a CNAME */
	EXIT_HOSTS
};

struct spf_term {
	char text[sizeof "include:" + DOMAIN_LENGTH_MAX];
};

struct spf_result {
	struct spf_sender senders[SPF_SENDERS_MAX]; /* same senders as in the request */
	unsigned count;
	bool has_record;
	bool has_duplicate;             /* there are several records, which makes all of them invalid */
	uint32_t ttl_s;                 /* TTL of the SPF record */
	struct reason error;            /* what makes the record unusable; if set, there is no suggestion */
	char terms[SPF_RECORD_MAX + 1]; /* as published, without the version */
	/* The suggested record: with missing senders, and without removable ones. "": no change. */
	char wanted[SPF_RECORD_MAX + 1];
	char unchanged[SPF_RECORD_MAX + 1]; /* if `wanted` is "": the record to which offers can be added */
	enum exit_host host;                /* JOB_EXIT_HOST only */

	/* A term that passes our relays, or "": the record's own "mx", or else one that may be included. */
	struct spf_term mx_term;
	bool is_partly_read;        /* a lookup failed, so `mx_term` may be empty in error */
	struct reason lookup_error; /* of that lookup */
	/* Lookups left, in all and of those that may find no address (RFC 7208 4.6.4). 0 if unknown. */
	unsigned spare_lookups, spare_voids4, spare_voids6;
};

#define SPF_VERSION "v=spf1"

/* Returns the first of `senders` that has `address`, or NULL. */
const struct spf_sender *spf_find_sender(
        const struct spf_sender *senders, unsigned count, const struct address *address);

/* Returns the term that authorizes `sender`. `include` is as in the request. */
struct spf_term spf_sender_term(const struct spf_sender *sender, const char *include);

/* Returns true if `term` authorizes the MX hosts of `domain`, or is "a:OWN_LABEL.*" (unless that is NULL). */
bool spf_term_is_own_mx(const char *term, const char *domain, const char *own_label);

/* Returns true if the record passes our relays, either as MX hosts or by the name of our MX host. */
bool spf_passes_relays(const struct spf_result *spf);

/* Returns true if the record passes all the domain's MX hosts, and not just ours. */
bool spf_passes_mx_hosts(const struct spf_result *spf);

extern const struct schema spf_sender_schema, spf_request_schema, spf_result_schema;
