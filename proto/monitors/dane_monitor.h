/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Polls each local domain to learn whether it is signed and which of its MX hosts have TLSA records. A single
 * host without TLSA defeats DANE, because an on-path attacker can make the others appear down.
 *
 * An extra lookup runs a minute after an MX changes owner. Failed lookups keep the previous result.
 *
 * Task: JOB_DANE_LOOKUP.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/mx_monitor.h"

/* Zero-initialize before use. */
struct dane_monitor {
	struct dane_answer *list; /* sorted by domain; failed lookups never overwrite a result */
	unsigned count;
	uint64_t mx_generation; /* the MX monitor's change counter, as last seen */
};

/* Frees the contents of `monitor`. */
void dane_monitor_fini(struct dane_monitor *monitor);

/* Reacts to changes in the settings and in `mx_monitor`. */
void dane_monitor_run(
        struct dane_monitor *monitor, const struct context *ctx, const struct mx_monitor *mx_monitor);

/* Stores the result for `domain`. Returns false if the lookup failed. */
bool dane_monitor_on_result(
        struct dane_monitor *monitor, const char *domain, const struct job_result *result);

/* Returns the entry of `domain`, or NULL before its first lookup. Valid until the next non-const call. */
const struct dane_answer *dane_monitor_get(const struct dane_monitor *monitor, const char *domain);

/* Returns the first MX host of `answer` (may be NULL) whose `has_tlsa` has this value, or NULL. */
const struct dane_host *dane_find_host(const struct dane_answer *answer, bool has_tlsa);
