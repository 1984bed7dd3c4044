/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides when to alert the operator. Without an address in `alert_to` or an `alert_command`, alerts go only
 * to the local postmaster. Does nothing if there is no such postmaster either, or `alert_to` is "none".
 *
 * One alert is sent once a subject (alert_subject.h) has been failing for ALERT_DELAY_S, and another when it
 * recovers. A brief recovery pauses that timer instead of resetting it. Subjects that are due together, or
 * have the same cause, share a message. A domain recovers only when nothing breaks it any longer, so causes
 * that alternate alert once each. Critical subjects, and those with TRAIT_REMINDS, get a joint reminder
 * every ALERT_REMINDER_S.
 *
 * An alert that cannot be sent is retried, and the local postmaster gets one copy in the meantime. If the
 * problem ends first, only the postmaster gets the recovery notice. If this machine was offline, the operator
 * gets a report instead (offline_report.h), and whatever the outage hid has to fail again before it alerts.
 *
 * Each subject is persisted with the time it started failing, so a restart does not repeat, lose or delay an
 * alert. The checks need time to rediscover a problem after startup, so a restored alert is kept for at least
 * ALERT_REDETECT_MS, unless it is for a domain whose path check passes.
 *
 * A successful alert marks the destination as verified, and a failed one clears that mark. An unverified
 * destination gets a test alert. New settings are therefore tested immediately, and the warning about failed
 * alerts (warnings.c) clears as soon as sending works. Nothing counts as a test while we are offline, nor
 * does a notice for the postmaster alone.
 *
 * Task: JOB_ALERT. Effects: EFFECT_PERSIST.
 * Log events: EVENT_ALERT_RAISED, EVENT_ALERT_CLEARED, EVENT_ALERT_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/health/alerts/alert_subject.h"
#include "proto/health/alerts/offline_report.h"

#define PERSIST_ALERT "alert "
#define PERSIST_ALERT_DESTINATION "alert-destination "

enum {
	ALERT_START_MS = 60 * 1000,     /* no alerts this soon after startup, while services come up */
	ALERT_REDETECT_MS = 600 * 1000, /* after startup, the slowest warnings reappear within this time */
	ALERT_CLEAR_MS = 60 * 1000,     /* how long a problem must be gone to count as resolved */
	ALERT_PAUSE_MS = 300 * 1000,    /* the same for a problem that comes and goes */
	ALERT_REVEALED_MS = 300 * 1000, /* time to retest a symptom after its cause has cleared */
	ALERT_REVEALS_MAX = 3,          /* limits those retests, so that a flapping problem still alerts */
	ALERT_HIDDEN_MS = 86400 * 1000, /* a problem that is hidden this long and reappears counts as new */
	ALERT_WEEK_S = 7 * 86400,       /* see alert_subject_is_weekly() */
};

/*
 * The life cycle of an alert has two independent parts: what we know about its problem, and who has been
 * told. A new alert is CONDITION_FAILING and AUDIENCE_NOBODY. Each alerts_run() then sets the condition from
 * the findings, and the audience grows as messages go out:
 *
 *   condition  audience            what happens next
 *   FAILING    NOBODY, POSTMASTER  an alert after ALERT_DELAY_S, retried until the operator has it
 *   FAILING    OPERATOR            reminders, if it is critical
 *   HIDDEN     any                 nothing
 *   ABSENT     NOBODY              the delay is paused; deleted silently if it stays absent
 *   ABSENT     any other           if it stays absent, that audience gets a recovery notice; then deleted
 *
 * If the postmaster is the only destination, POSTMASTER counts as OPERATOR. A destination that is set later
 * therefore gets the alerts that are still open.
 *
 * The audience returns to NOBODY if the problem gets worse, or reappears after ALERT_HIDDEN_MS.
 * A weekly alert instead keeps its audience, and is not deleted, until ALERT_WEEK_S after it was sent.
 */
enum alert_condition {
	CONDITION_ABSENT,  /* not among the findings; also the condition of a restored alert */
	CONDITION_FAILING, /* among the findings */
	CONDITION_HIDDEN,  /* not among the findings, but there is no evidence of recovery either */
};

enum alert_audience {
	AUDIENCE_NOBODY,
	AUDIENCE_POSTMASTER, /* only the local postmaster has it */
	AUDIENCE_OPERATOR,   /* it reached `alert_to` or `alert_command` */
};

struct alert {
	/* The subject as text. The first word is the domain for an outage, and otherwise the cause. */
	char id[sizeof(struct alert_subject)];
	struct alert_subject subject;
	enum alert_audience audience;
	uint64_t since_s; /* when it started failing, plus any pauses (Unix time); 0 once it has ended */
	uint64_t sent_s;  /* when it was last reported (Unix time) */

	/* Not persisted */
	enum finding_code code; /* FINDING_NONE if this version does not know the cause */
	enum alert_condition condition;
	int64_t failing_ms;     /* when it was last FAILING (monotonic); 0 if not since startup */
	int64_t hidden_ms;      /* when it became HIDDEN (monotonic); 0 if not since it was FAILING */
	uint64_t paused_s;      /* since when it has been ABSENT (Unix time), or 0 */
	unsigned reveals;       /* how often it has gone from HIDDEN back to FAILING */
	bool has_relapsed;      /* it has gone from ABSENT back to FAILING */
	int64_t worse_ms;       /* since when it exceeds the reported `extent` (monotonic), or 0 */
	int64_t quiet_until_ms; /* no alert before this time (monotonic) */
	bool is_in_request;     /* included in the running JOB_ALERT */
};

/* The two settings that say where alerts go. */
struct alert_destination {
	char to[MAIL_ADDRESS_MAX + 1];
	char command[COMMAND_SETTING_SIZE];
};

/* Zero-initialize before use. */
struct alerts {
	struct alert *list; /* sorted by ID */
	unsigned count;
	struct alert_destination verified;       /* where the last alert went; empty if sending failed */
	struct alert_destination in_request;     /* destination of the pending job; not persisted */
	enum alert_kind kind_in_request;         /* kind of the pending job; not persisted */
	enum alert_audience audience_in_request; /* whom that job reaches if it succeeds; not persisted */
	bool request_tests_destination;          /* that job's result updates `verified`; not persisted */
	bool is_report_in_request;               /* that job is the offline report; not persisted */
	struct offline_report offline;
};

/* Frees the contents of `alerts`. */
void alerts_fini(struct alerts *alerts);

/* Restores a record of kind PERSIST_ALERT. Ignores invalid records. */
void alerts_restore(struct alerts *alerts, struct bytes value);

/* Like alerts_restore(), for PERSIST_ALERT_DESTINATION. */
void alerts_restore_destination(struct alerts *alerts, struct bytes value);

/* Updates the failing subjects and schedules an alert if one is due. Call after each warnings_run(). */
void alerts_run(struct alerts *alerts, struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks, const struct warnings *warnings);

/*
 * Builds a request with all due alerts of one kind (failure or recovery), or else the offline report, or
 * else a test alert. Returns false if nothing is due.
 */
bool alerts_prepare(struct alerts *alerts, const struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks, struct job_request *request);

/* Handles the result of JOB_ALERT. */
void alerts_on_result(struct alerts *alerts, struct context *ctx, const struct job_result *result);
