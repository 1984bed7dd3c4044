/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Alerts: decides when to tell the operator, by mail or by a command. It does nothing unless `alert_to` or
 * `alert_command` is set.
 *
 * The subject of an alert is an own domain that is broken, or the code of a warning that needs action. One
 * alert is sent when a subject has been failing for ALERT_DELAY_S, and one when that is over. A single
 * alert covers all subjects that are due together.
 *
 * A warning about a member is a separate subject for each member, so that a relay that has been dead for
 * months doesn't hide the next one.
 *
 * An alert that can't be sent is retried, and the local postmaster gets one copy in the meantime.
 *
 * A subject is persisted with the wall time at which it began to fail. So restarts neither repeat an alert,
 * nor lose or postpone one. After a start the checks need time to find a fault again, so a restored alert is
 * not cleared for ALERT_RELEARN_MS. The exception is a domain whose path check passes: its alert is cleared
 * at once.
 *
 * A destination is proven by an alert that was sent there, and no longer after one that has failed. While it
 * is not proven, a test is due. So a new setting is tested at once, and the warning of a failure (warnings.c)
 * lasts exactly until something can be sent.
 *
 * Task: JOB_ALERT. Effects:  EFFECT_PERSIST.
 * Log events: EVENT_ALERT_RAISED, EVENT_ALERT_CLEARED, EVENT_ALERT_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/health/warnings.h"

#define PERSIST_ALERT "alert "
#define PERSIST_ALERT_DESTINATION "alert-destination "

enum {
	ALERT_DELAY_S = 600,            /* outlasts a reboot or a restart of the VPN */
	ALERT_START_MS = 60 * 1000,     /* after a start, other services may still be coming up */
	ALERT_RELEARN_MS = 600 * 1000,  /* after a start, the slowest warnings reappear within this time */
	ALERT_CLEAR_MS = 60 * 1000,     /* a fault must be gone for this long to count as over */
	ALERT_HIDDEN_MS = 86400 * 1000, /* a problem that reappears after this long counts as new */
};

struct alert {
	char subject[DOMAIN_LENGTH_MAX + 1]; /* "DOMAIN", "FINDING" or "FINDING KEY16" */
	uint64_t since_s;                    /* since 1970: when it began to fail */
	bool is_raised;                      /* the operator was told that it fails */
	bool has_local_copy;                 /* the postmaster was told, because the alert could not leave */

	/* Not persisted */
	bool is_failing;    /* the subject was failing in the latest alerts_run() */
	bool is_hidden;     /* it was not, but there was no evidence of a recovery either */
	int64_t failing_ms; /* monotonic: when it last failed; 0: not since meshd started */
	bool is_in_request; /* the pending job covers it */
};

/* The two settings that say where alerts go. */
struct alert_destination {
	char to[MAIL_ADDRESS_MAX + 1];
	char command[ALERT_COMMAND_SIZE];
};

/* All zeroes is a valid state without alerts. */
struct alerts {
	struct alert *list; /* sorted by subject */
	unsigned count;
	struct alert_destination verified;   /* where the latest alert went; empty if it failed */
	struct alert_destination in_request; /* of the pending job; not persisted */
	enum alert_kind kind_in_request;     /* likewise */
};

/* Frees the memory that `alerts` owns. */
void alerts_fini(struct alerts *alerts);

/* Restores a record of kind PERSIST_ALERT. Ignores one that it does not understand. */
void alerts_restore(struct alerts *alerts, struct bytes value);

/* Works like alerts_restore(), for PERSIST_ALERT_DESTINATION. */
void alerts_restore_destination(struct alerts *alerts, struct bytes value);

/* Notes which subjects fail, and asks for an alert if one is due. Call it after each warnings_run(). */
void alerts_run(struct alerts *alerts, struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks, const struct warnings *warnings);

/*
 * Fills in all due alerts of one kind (failure or recovery); or else a test. Returns false
 * if nothing is due.
 */
bool alerts_prepare(struct alerts *alerts, const struct context *ctx, const struct path_checks *checks,
        struct job_request *request);

/* Takes the result of JOB_ALERT. `result` is borrowed. */
void alerts_on_result(struct alerts *alerts, struct context *ctx, const struct job_result *result);
