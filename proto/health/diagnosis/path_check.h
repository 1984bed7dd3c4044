/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Evaluates each stage (enum stage) of every local domain's mail path. A domain is broken if any stage is
 * broken, and verified only if all are verified. Its diagnosis comes from the first broken stage, or else the
 * first untested one. On a new server, the diagnoses are the remaining setup steps.
 *
 * The checks only read the state of other modules (inputs.h), but make them retest after a reconnection.
 *
 * Effects: EFFECT_PERSIST, and REFRESH to our relays when a local domain's MX changes (SPEC 6.4).
 * Log events: EVENT_HEALTH_OK, EVENT_HEALTH_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/health/diagnosis/answer_audit.h"
#include "proto/health/diagnosis/mx_history.h"
#include "proto/health/diagnosis/setup_step.h"
#include "proto/health/finding.h"
#include "proto/health/inputs.h"

#define PERSIST_NEW_DOMAIN "new-domain "

struct path_check {
	char domain[DOMAIN_LENGTH_MAX + 1];
	enum evidence_state state;
	struct evidence stages[STAGES];
	struct finding diagnosis;  /* FINDING_NONE if all stages are verified */
	int64_t changed_ms;        /* when `state` last changed (monotonic); 0 if unchecked */
	int64_t mx_works_since_ms; /* when `mx` was first seen to work (monotonic); 0 if it does not */
	struct mx_record mx;       /* last value seen, for change detection */
	bool has_mx;               /* a lookup has succeeded, and `mx` is set */
	bool is_static;            /* `mx` is a static MX (static_mx.h) */
	bool is_pool_ready;        /* our name in the first pool can now replace the static MX */
	bool is_new;               /* added while meshd was running, and has not worked yet; persisted */
	enum setup_step step;      /* SETUP_NONE unless `diagnosis` is just the next step */
	bool had_verified_mx;      /* STAGE_MX has been verified since startup, and after setup */
	bool had_our_mx;           /* the MX has pointed to us after setup, even before a restart */
	/* Why it no longer does (TRAIT_DOMAIN_LOST), even if `diagnosis` is about another stage. */
	struct finding loss;
	struct finding added_host; /* FINDING_MX_HOST_ADDED, or FINDING_NONE */
};

/* This machine's Internet connection. Times are monotonic, and 0 means not since startup. */
struct uplink {
	enum evidence_state state; /* broken as in FINDING_OFFLINE; verified by a friend or a DNS lookup */
	int64_t contact_ms;        /* when a friend was last seen */
	int64_t direct_dns_ms;     /* when our domains' name servers were last known to answer us */
	int64_t reconnected_ms;    /* when it last stopped being broken */
};

/* Zero-initialize before use. */
struct path_checks {
	struct path_check *list; /* sorted by domain */
	unsigned count;
	uint64_t generation;          /* changes with the set of domains, and with any domain's state */
	unsigned settings_generation; /* settings that `list` was built from */
	struct uplink uplink;         /* never broken on a server without domains */
	struct answer_audit audit;
	struct health_timer timer;
};

/* Frees the contents of `checks`. */
void path_checks_fini(struct path_checks *checks);

/* Restores a record of the kind PERSIST_NEW_DOMAIN. Call this before path_checks_run(). */
void path_checks_restore(struct path_checks *checks, struct bytes value);

/* Returns the check of a local domain, or NULL. The pointer is valid until the next path_checks_run(). */
const struct path_check *path_checks_get(const struct path_checks *checks, const char *domain);

/* Evaluates all domains if the timer is due (health_timer_is_due()). */
void path_checks_run(struct path_checks *checks, struct context *ctx, const struct health_inputs *inputs,
        struct domain_auditor *auditor);

/* Returns the monotonic time (ms) by which path_checks_run() must be called again. */
int64_t path_checks_deadline(const struct path_checks *checks);

/* Returns true if the domain is broken only because its setup is unfinished, so no mail depends on it. */
bool path_check_is_unused(const struct path_check *check);
