/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Evaluates whether the mail server can send outbound mail through our exits (SPEC 9.11).
 *
 * There is no end-to-end test: an exit accepts a message before the recipient's server does, and a message to
 * ourselves never leaves the exit. The smarthost port, each exit and each domain's SPF record are therefore
 * checked and reported separately. Only exit_monitor.h affects routing.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/scan.h"

/* The state of one configured exit. Pointers are borrowed from the core. */
struct exit_health {
	const char *name;
	const uint8_t *key;                    /* NULL if `name` is not an allowed friend */
	enum evidence_state state;             /* verified if it accepts our probe and reports no problems */
	enum finding_variant problem;          /* why it is broken, or VARIANT_NONE */
	const struct exit_probe_result *probe; /* NULL until a probe completes */
	int64_t probed_ms;                     /* when `probe` completed (monotonic) */
	const struct exit_report *report;      /* as reported by the exit, or NULL */
	bool is_skipped;                       /* as in struct exit_target */
};

struct spf_health {
	enum evidence_state state;
	const struct spf_result *found;         /* the lookup result, if broken */
	const struct exit_target *missing_exit; /* if broken: an unlisted exit, preferably a working one */
	const struct reason *reason;            /* why the last lookup failed; else empty */
	unsigned missing_count;                 /* number of unlisted exits */
};

/* Returns true if the operator has configured an exit or enabled the smarthost port. */
bool outbound_is_set_up(const struct context *ctx, const struct health_inputs *inputs);

/* Evaluates the configured exit at `index`. */
struct exit_health outbound_exit(
        const struct context *ctx, const struct health_inputs *inputs, unsigned index);

/* Evaluates a local domain's SPF record. */
struct spf_health outbound_spf(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Returns true if the ingress is running and listening on the smarthost port. */
bool outbound_is_listening(const struct health_inputs *inputs);

/* Returns true if we send through exits, and all of them are broken or skipped. */
bool outbound_lacks_exit(const struct context *ctx, const struct health_inputs *inputs);

/*
 * Returns the overall state of outbound mail. It is broken if the smarthost port, every exit or the SPF
 * record of a domain in use is broken, or if mail is stuck or keeps bouncing. It is verified only if a recent
 * message met no more than a routine bounce, and the latest one was not deferred.
 */
enum evidence_state outbound_state(
        const struct context *ctx, const struct health_inputs *inputs, const struct path_checks *checks);

/* Returns true if an exit deferred the last automatic message so recently that it may still be queued. */
bool outbound_defers_automatic_mail(const struct context *ctx, const struct health_inputs *inputs);

/* Adds the warnings about outbound mail. */
void outbound_warnings_add(struct warning_scan *scan);

/*
 * Returns true if `code` is an outbound warning that may have cleared only because there is no new evidence.
 */
bool outbound_lacks_evidence(
        const struct context *ctx, const struct health_inputs *inputs, enum finding_code code);
