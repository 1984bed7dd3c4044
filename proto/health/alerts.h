/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Alerts: decides when to mail the operator. The job does nothing unless `alert_to` is set.
 *
 * One mail is sent when a domain whose mail once arrived has been failing for ALERT_DELAY_MS, and one when
 * its mail arrives again. A domain that never worked raises no alert: its operator is still setting it up.
 * Each mail quotes `meshctl status`, so one covers all domains that are due together. The state of each
 * domain is persisted, so that a restart neither repeats an alert nor loses one.
 *
 * Effects: JOB_ALERT_MAIL (one in flight, retried with back-off); EFFECT_PERSIST under "alert DOMAIN".
 * Log events: EVENT_ALERT_RAISED, EVENT_ALERT_CLEARED, EVENT_ALERT_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/health/path_check.h"

enum {
	ALERT_DELAY_MS = 600000,       /* outlasts a reboot or a restart of the VPN */
	ALERT_RETRY_FIRST_MS = 300000, /* doubles after each failure */
	ALERT_RETRY_MAX_MS = 3600000,
};

/* A domain whose mail has arrived at least once. */
struct alert {
	char domain[DOMAIN_LENGTH_MAX + 1];
	bool is_raised;    /* the last mail to the operator said that the domain fails */
	bool is_in_flight; /* the pending job covers this domain */
};

/* All zeroes is a valid state without domains. */
struct alerts {
	struct alert *list; /* sorted by domain */
	unsigned count;
	uint64_t checks_generation; /* of the path checks that `list` follows */
	uint64_t job;               /* id of the pending job; 0: none */
	int64_t retry_ms;           /* monotonic: no mail before then */
	int64_t backoff_ms;
};

/* Frees the memory that `alerts` owns. */
void alerts_fini(struct alerts *alerts);

/* Restores what was persisted under "alert DOMAIN". Ignores a value that it does not understand. */
void alerts_restore(struct alerts *alerts, const char *domain, struct bytes value);

/* Follows the path checks, and starts a mail if one is due. Calling it early is harmless. */
void alerts_run(struct alerts *alerts, struct context *ctx, const struct path_checks *checks);

/* Returns the monotonic time (ms) at which alerts_run() next has work, or NEVER_MS. */
int64_t alerts_deadline(const struct alerts *alerts, const struct path_checks *checks);

/* Takes the result of JOB_ALERT_MAIL. `result` is borrowed. */
void alerts_on_result(struct alerts *alerts, struct context *ctx, const struct job_result *result);
