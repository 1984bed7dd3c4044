/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DANE monitor: polls, for each own domain, whether it is signed and which of its MX hosts have TLSA records.
 * One MX host without TLSA defeats DANE: an attacker on the path can make the other hosts seem down.
 *
 * It also polls a minute after the owner of an MX has changed. A failed lookup changes nothing.
 *
 * Task: JOB_DANE_LOOKUP.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/mx_monitor.h"

/* All zeroes is a monitor without results. */
struct dane_monitor {
	struct dane_answer *list; /* sorted by domain; DANE_UNKNOWN only while no lookup has succeeded */
	unsigned count;
	uint64_t mx_generation; /* the MX monitor's change counter, as last seen */
};

/* Frees the memory that `monitor` owns. */
void dane_monitor_fini(struct dane_monitor *monitor);

/* Follows changes of the settings and of `mx_monitor`. */
void dane_monitor_run(
        struct dane_monitor *monitor, const struct context *ctx, const struct mx_monitor *mx_monitor);

/* Stores what `result` says of `domain`. Returns false if its lookup has failed. */
bool dane_monitor_on_result(
        struct dane_monitor *monitor, const char *domain, const struct job_result *result);

/* Returns the entry of `domain`, or NULL before its first lookup. Valid until the next non-const call. */
const struct dane_answer *dane_monitor_get(const struct dane_monitor *monitor, const char *domain);

/* Returns the first MX host of `answer` (may be NULL) whose `has_tlsa` has this value, or NULL. */
const struct dane_host *dane_find_host(const struct dane_answer *answer, bool has_tlsa);
