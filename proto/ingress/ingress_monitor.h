/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Ingress monitor: reads and validates the local ingress's status report (ingress_status.h).
 *
 * A killed ingress leaves its last report behind, so the ingress only counts as running while the report is
 * fresh and something is listening on its port. The counters in a stale report remain valid.
 *
 * Task: JOB_INGRESS_STATUS, while we have local domains.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/task.h"

/* Zero-initialize before use. */
struct ingress_monitor {
	bool is_known;        /* we have tried to read the report since startup */
	bool is_running;      /* up and listening; if false, only the counters in `status` are valid */
	struct reason reason; /* why it is not running; empty if stopped or never started */
	struct ingress_status status; /* the latest report that could be read; its lists are owned */
	bool is_disk_full;            /* the ingress has no space to spool a message */
	int64_t tested_ms;            /* monotonic: when the ingress last tested the server; 0: unknown */
	int64_t failed_ms; /* monotonic: when the ingress or server was last seen failing; 0: never */

	/* Set while we wait for a mail server probe that starts after this time; otherwise zeroed. */
	struct timestamp probe_wanted;
};

/* Frees the stored report. */
void ingress_monitor_fini(struct ingress_monitor *monitor);

/*
 * Polls the report frequently until it shows a mail server probe that started after `now`. This does not
 * trigger the probe: the ingress probes whenever the roster (relay_roster.h) is rewritten, or the server
 * stops listening.
 */
void ingress_monitor_await_probe(struct ingress_monitor *monitor, struct timestamp now);

/* Returns true while the wait started by ingress_monitor_await_probe() is in progress. */
bool ingress_monitor_awaits_probe(const struct ingress_monitor *monitor);

/* Stores the result of JOB_INGRESS_STATUS. Returns true if the ingress and mail server are healthy. */
bool ingress_monitor_on_result(
        struct ingress_monitor *monitor, const struct context *ctx, const struct job_result *result);

/* Returns true if the ingress is running and can reach the mail server, so that a canary can arrive. */
bool ingress_monitor_accepts_mail(const struct ingress_monitor *monitor);

/* Returns true if the ingress or server was last seen failing, or rejecting postmaster at a local domain. */
bool ingress_monitor_is_failing(const struct ingress_monitor *monitor);

/* Returns true if such a failure ended so recently that relays may still be reporting it. */
bool ingress_monitor_has_just_recovered(const struct ingress_monitor *monitor, struct timestamp now);

/* Returns the number of messages that `relay` delivered in the last RELAY_COUNT_DAYS. */
uint64_t ingress_monitor_count(const struct ingress_monitor *monitor, const uint8_t relay[KEY_SIZE]);

/*
 * Returns true if the ingress cannot present an IPv6 client address to the mail server. Returns `last_known`
 * while either of them is down.
 */
bool ingress_monitor_is_ipv4_only(const struct ingress_monitor *monitor, bool last_known);
