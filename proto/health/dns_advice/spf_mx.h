/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rewrites an SPF record without "mx" (SPEC 9.13). Once our MX is published, that term matches every relay,
 * so a friend who only receives our mail could also send as the domain and pass DMARC. So does an "a:" term
 * for our MX name.
 *
 * Pure. Aborts when out of memory.
 */
#pragma once

#include "proto/health/dns_advice/mx_plan.h"

/* All pointers are borrowed. */
struct spf_mx_inputs {
	const struct settings *settings;
	const struct audited_domain *entry;
	const struct mx_plan *plan;
	const struct spf_result *found;
	struct key16_text own_label; /* our KEY16 */
	/* Our friends' relays, by whether they only receive our mail or also send it. */
	const struct member *receivers[CARD_SELECTED_MAX], *exits[CARD_SELECTED_MAX];
	unsigned receiver_count, exit_count;
};

/*
 * Returns `record` with each such term replaced by the hosts that it matches, other than the receivers.
 * `record` must already list the exits' IPv4 addresses. Returns NULL if a legitimate sender might stop
 * passing. The caller frees the result.
 */
char *spf_mx_replace(const struct spf_mx_inputs *inputs, const char *record);
