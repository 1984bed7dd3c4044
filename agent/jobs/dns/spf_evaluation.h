/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Evaluates an SPF record for one address (RFC 7208 4), for every message and at all times (SPEC 9.11).
 *
 * Some terms have no single answer: "ptr" and most macros depend on the message, and our MX name changes as
 * relays are withdrawn. The evaluation follows both branches of such a term, and returns the set of results
 * that a receiver may get. Where receivers count lookups differently, it counts as the strictest do.
 *
 * Blocking.
 */
#pragma once

#include "agent/jobs/dns/spf_queries.h"
#include "agent/jobs/dns/spf_record.h"

enum {
	SPF_LOOKUPS_MAX = 10,     /* RFC 7208 4.6.4 */
	SPF_VOID_LOOKUPS_MAX = 2, /* likewise; a void lookup finds no records */
};

/* The members of a set of results. */
enum {
	SPF_PASS = 1 << 0,
	SPF_NEUTRAL = 1 << 1, /* or "softfail" */
	SPF_FAIL = 1 << 2,
	SPF_PERMERROR = 1 << 3,
	SPF_TEMPERROR = 1 << 4,
};

/* The caller sets the first group of fields and zeroes the rest. All pointers are borrowed. */
struct spf_evaluation {
	struct spf_queries *queries;
	const struct spf_request *request; /* for `domain` and `own_label` */
	struct address address;
	const char *known_host;  /* a name that has or will have `address`; may be NULL */
	bool wants_name_servers; /* ask them first for every term */
	bool is_survey;          /* only count the terms and find `mx_term`, without resolving our MX */

	unsigned lookups, void_lookups;
	unsigned depth;          /* of includes and redirects */
	struct spf_term mx_term; /* as in struct spf_result; the first one stays */
	bool is_incomplete;      /* part of the record could not be followed, so the counts may be too low */
	bool is_uncertain;       /* an answer may differ for receivers, so even a sole SPF_FAIL is in doubt */
	struct reason error;     /* with SPF_TEMPERROR: the last query that failed */
};

/* Returns the possible results of `policy`, which is the record of `domain`. */
unsigned spf_evaluate(struct spf_evaluation *evaluation, const char *domain, const struct spf_policy *policy);

/* Looks up the record of `name`, and evaluates it as the target of an "include" or "redirect". */
unsigned spf_evaluate_name(struct spf_evaluation *evaluation, const char *name);
