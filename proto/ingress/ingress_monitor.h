/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Ingress monitor: reads what our own ingress reports (ingress_status.h), and decides whether to believe it.
 *
 * A killed ingress leaves its last report behind. So the ingress counts as running only while the report is
 * fresh and something listens at its port. The counters of an old report stay valid.
 *
 * Task: JOB_INGRESS_STATUS, while we claim a domain.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/task.h"

/* All zeroes is a monitor that knows nothing. */
struct ingress_monitor {
	bool is_known;   /* a read has finished since meshd started */
	bool is_running; /* the ingress runs and listens. If not, only the counters of `status` are valid */
	struct reason reason;         /* why it is not running; "": it has simply stopped, or never ran */
	struct ingress_status status; /* the latest report that could be read; its lists are owned */
	bool is_disk_full;            /* the ingress has no space to spool a message */
	int64_t tested_ms;            /* monotonic: when the ingress last tested the server; 0: unknown */

	/*
	 * We wait for the ingress to report a probe of the server that began after this time; all zeroes:
	 * none.
	 */
	struct timestamp probe_wanted;
};

/* Frees the lists of the report. */
void ingress_monitor_fini(struct ingress_monitor *monitor);

/*
 * Polls the report often, until it shows a probe of the home's server that began after `now`. This does not
 * start the probe: the ingress probes whenever its list of relays (relay_roster.h) is rewritten.
 */
void ingress_monitor_await_probe(struct ingress_monitor *monitor, struct timestamp now);

/* Returns true while that probe is awaited. */
bool ingress_monitor_awaits_probe(const struct ingress_monitor *monitor);

/* Stores the result of a read. Returns true if all is well. */
bool ingress_monitor_on_result(
        struct ingress_monitor *monitor, const struct context *ctx, const struct job_result *result);

/* Returns true if the ingress greets relays with 220, so that a canary can arrive. */
bool ingress_monitor_accepts_mail(const struct ingress_monitor *monitor);

/* Returns true if, by the latest report, our server defers or refuses postmaster at one of our domains. */
bool ingress_monitor_server_rejects(const struct ingress_monitor *monitor);

/* Returns how many messages `relay` has brought in the last RELAY_COUNT_DAYS. */
uint64_t ingress_monitor_count(const struct ingress_monitor *monitor, const uint8_t relay[KEY_SIZE]);

/*
 * Returns true if the ingress cannot present an IPv6 client address to the home's server. Returns
 * `last_known` while the ingress or the server is not working.
 */
bool ingress_monitor_is_ipv4_only(const struct ingress_monitor *monitor, bool last_known);

/* Returns true if the ingress has left its port to `meshctl rescue`. */
bool ingress_monitor_yields_to_rescue(const struct ingress_monitor *monitor);
