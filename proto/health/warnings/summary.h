/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Summarizes the diagnoses and warnings for the headline of `meshctl status`.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/warnings/warnings.h"

enum health_state {
	HEALTH_UNCONFIGURED,    /* no role, or the MX of a new domain is not set yet */
	HEALTH_PUBLISHING,      /* only a publisher */
	HEALTH_RELAYING,        /* a relay without local domains */
	HEALTH_NEEDS_ATTENTION, /* publishing or relaying, with a warning of SEVERITY_ACTION */
	HEALTH_MAIL_ARRIVES,    /* each local domain has passed all stages of its path check */
	HEALTH_UNTESTED,        /* no local domain is broken, but at least one is untested; see `cause` */
	HEALTH_FAILING,         /* a domain is broken or a warning is critical; see `cause` */
	HEALTH_STATES
};

struct health_summary {
	enum health_state state;
	/*
	 * The finding behind HEALTH_UNTESTED, HEALTH_FAILING or `step`, or FINDING_LEAVING; otherwise NULL.
	 * Valid until the next check.
	 */
	const struct finding *cause;
	enum setup_step step;
};

/* Returns the overall state of this server. */
struct health_summary health_summarize(const struct warnings *warnings, const struct context *ctx,
        const struct health_inputs *inputs, const struct path_checks *checks);
