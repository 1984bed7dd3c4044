/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DANE monitor: polls, for each own domain, whether it is signed and which of its MX hosts have TLSA records.
 * One MX host without TLSA defeats DANE: an attacker on the path can make the other hosts seem down.
 *
 * It polls every DANE_POLL_INTERVAL_MS, and a minute after the owner of an MX has changed. A failed lookup
 * changes nothing, and is repeated with back-off from 2 s: the operator may be waiting for the result before
 * changing the MX.
 *
 * Effects: JOB_DANE_LOOKUP, one at a time.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/mx_monitor.h"

enum { DANE_POLL_INTERVAL_MS = 600000 };

/* All zeroes is a monitor without results, whose first lookup is due at once. */
struct dane_monitor {
	struct dane_answer *list; /* sorted by domain; DANE_UNKNOWN only while no lookup has succeeded */
	unsigned count;
	unsigned next_index;    /* index in the settings of the next domain to look up; 0: round ended */
	int64_t next_round_ms;  /* monotonic */
	bool has_round_failed;  /* a lookup of the current round has failed */
	int64_t backoff_ms;     /* 0 unless the last round failed */
	uint64_t mx_generation; /* the MX monitor's change counter, as last seen */
	uint64_t job_id;        /* in flight; 0: none */
};

/* Frees the memory that `monitor` owns. */
void dane_monitor_fini(struct dane_monitor *monitor);

/* Starts the lookup that is due. Calling it early is harmless. */
void dane_monitor_run(struct dane_monitor *monitor, struct context *ctx, const struct mx_monitor *mx_monitor);

/* Returns the monotonic time (ms) at which dane_monitor_run() next has work, or NEVER_MS. */
int64_t dane_monitor_deadline(const struct dane_monitor *monitor, const struct context *ctx);

/* Makes a round of lookups due now. */
void dane_monitor_refresh(struct dane_monitor *monitor);

/* Stores the result of a JOB_DANE_LOOKUP, which is borrowed. */
void dane_monitor_on_result(
        struct dane_monitor *monitor, struct context *ctx, const struct job_result *result);

/* Returns the entry of `domain`, or NULL before its first lookup. Valid until the next non-const call. */
const struct dane_answer *dane_monitor_get(const struct dane_monitor *monitor, const char *domain);

/* Returns the first MX host of `answer` (may be NULL) whose `has_tlsa` has this value, or NULL. */
const struct dane_host *dane_find_host(const struct dane_answer *answer, bool has_tlsa);
