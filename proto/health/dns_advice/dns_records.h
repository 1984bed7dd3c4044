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

#include "proto/health/diagnosis/path_check.h"
#include "proto/health/dns_advice/dns_record.h"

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
