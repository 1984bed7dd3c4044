/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probes the relay's MTA and caches its state and default TLS key.
 *
 * Without a relay, port 25 may belong to the operator's mail server, so nothing is probed and the MTA counts
 * as down.
 *
 * Invariant: a probe that fails to run never clears the cached state.
 *
 * Task: JOB_MTA_PROBE.
 * Log events: EVENT_MTA_UP and EVENT_MTA_DOWN.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/membership/members.h"

/* Zero-initialize before use. */
struct mta_monitor {
	bool is_known;        /* a probe has run since startup */
	bool is_up;           /* the MTA accepts a transaction; false until `is_known` */
	bool is_deferring;    /* down, replying 4xx because of a local problem such as a full disk */
	int64_t since_ms;     /* when `is_up` last changed (monotonic) */
	struct reason reason; /* why the MTA is down or could not be probed, or empty */

	bool has_high_port, has_mail_loop; /* these and the next three: see struct mta_probe_result */
	bool is_certificate_unusable, is_certificate_expiring, is_renewal_overdue;

	struct mx_pins default_key; /* pin of the TLS key last shown without SNI, if any */
	uint64_t generation;        /* changes with `is_known`, `is_up`, `has_*` and `default_key` */
};

/* Restores the default key from our last card, for use until a probe finds a different one. */
void mta_monitor_restore(struct mta_monitor *mta, const struct card *last);

/*
 * Returns the pins for our card: our MX keys, then the MTA's default key. The default key is for senders that
 * check DANE but send no SNI.
 */
struct mx_pins mta_announced_pins(const struct mta_monitor *mta, const struct settings *settings);

/* Resets the monitor if the new settings have no relay MTA. */
void mta_monitor_apply_settings(struct mta_monitor *mta, const struct settings *settings);

/* Stores the result of a probe. Returns true if the MTA is up. */
bool mta_monitor_on_result(struct mta_monitor *mta, struct context *ctx, const struct job_result *result);
