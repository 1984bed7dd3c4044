/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Judges whether outbound mail from the home's server can leave through our exits (SPEC 9.11).
 *
 * No single test proves that. An exit accepts a message before it knows that the receiver will, and a
 * message to ourselves never leaves the exit. So the parts are judged and shown separately: the smarthost
 * port, each exit, and each domain's SPF record. None of them decides anything.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/scan.h"

/* One line `exit` of the settings. Pointers are borrowed from the core. */
struct exit_health {
	const char *name;
	const uint8_t *key;        /* NULL: it names no friend who may carry our mail */
	enum evidence_state state; /* proven: it accepts a probe, and reports nothing that is in doubt */
	/* If it is broken: "no_friend", "no_offer", "port_blocked", "at_limit" or "probe". Else NULL. */
	const char *problem;
	const struct exit_probe_result *probe; /* NULL: none has ended */
	int64_t probed_ms;                     /* monotonic */
	const struct exit_report *report;      /* the exit's own word; NULL: none */
};

struct spf_health {
	enum evidence_state state;
	const struct spf_result *found;         /* if it is broken */
	const struct exit_target *missing_exit; /* if it is broken: the first exit that it lacks */
	const struct reason *reason;            /* why the last lookup failed; else empty */
};

/* Tests whether the operator has named an exit or opened the smarthost port. */
bool outbound_is_set_up(const struct context *ctx, const struct health_inputs *inputs);

/* Judges the exit with this index in the settings. */
struct exit_health outbound_exit(
        const struct context *ctx, const struct health_inputs *inputs, unsigned index);

/* Judges the SPF record of an own domain. */
struct spf_health outbound_spf(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Tests whether the ingress runs, and listens at the smarthost port. */
bool outbound_is_listening(const struct health_inputs *inputs);

/*
 * Judges the whole. It is broken if the port, all exits or an SPF record is, or if mail is stuck or keeps
 * bouncing. It is proven only if a recent message has not bounced, and the latest was not deferred.
 */
enum evidence_state outbound_state(const struct context *ctx, const struct health_inputs *inputs);

/* Adds the warnings about outbound mail. */
void outbound_warnings_add(struct warning_scan *scan);

/* Tests whether `code` is one of those warnings, and could have ended only for lack of a new test. */
bool outbound_lacks_evidence(
        const struct context *ctx, const struct health_inputs *inputs, enum finding_code code);
