/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Records when this machine was offline, and decides when to report that. An alert about a dead Internet
 * connection cannot leave while it is true, so the operator gets one message afterward.
 *
 * Outages less than ALERT_DELAY_S apart form one period, which is reported on the first reconnection after
 * they add up to ALERT_DELAY_S. If the connection keeps failing, further reports are sent daily, and when the
 * period ends. The latest period is persisted, since an operator may well reboot to get back online.
 *
 * Effects: EFFECT_PERSIST. No I/O, clock or global state.
 */
#pragma once

#include "proto/health/diagnosis/path_check.h"

#define PERSIST_OFFLINE_REPORT "offline-report "

/* Zero-initialize before use. Times are Unix times. */
struct offline_report {
	struct offline_period period; /* `until_s` is the latest reconnection */
	uint64_t down_since_s;        /* start of the current outage, or 0 */
	uint64_t unreported_s;        /* total length of the period's outages since its last report */
	uint64_t sent_s;              /* when the period was last reported, or 0 */
	bool operator_knows;          /* an alert got out during the period, as it may by alert_command */
	bool postmaster_knows;        /* the local postmaster has such an alert, or a copy of the report */
};

/* Restores a record of kind PERSIST_OFFLINE_REPORT. Ignores an invalid one. */
void offline_report_restore(struct offline_report *report, struct bytes value);

/* Follows the state of the connection. */
void offline_report_run(struct offline_report *report, struct context *ctx, const struct uplink *uplink);

/* Notes that the operator, or else only the postmaster, knows of the period without a further report. */
void offline_report_note_reader(struct offline_report *report, struct context *ctx, bool is_operator);

/* Returns true if the report should be sent now. */
bool offline_report_is_due(const struct offline_report *report, const struct context *ctx);

/* Notes that the report has been sent. */
void offline_report_on_sent(struct offline_report *report, struct context *ctx);
