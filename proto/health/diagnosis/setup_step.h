/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Distinguishes unfinished setup from failure.
 *
 * A domain is marked as new when it is added, and loses the mark when it first works. Only a marked domain
 * can be in setup, so a restore or lost state turns setup into a failure, never the reverse.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

/* What the operator has to do next, in the usual order. */
enum setup_step {
	SETUP_NONE,      /* setup is finished, or something is wrong */
	SETUP_FRIEND,    /* exchange key lines */
	SETUP_DOMAIN,    /* add a domain, or choose another role */
	SETUP_RELAY,     /* connect to a relay that may carry our mail */
	SETUP_DNS,       /* publish the MX record */
	SETUP_MESSAGE,   /* wait for test messages, or for mail from outside */
	SETUP_FIRST_USE, /* a relay without domains: wait for a friend to use it */
	SETUP_STEPS
};

/* Stable names, for JSON. SETUP_NONE has "". */
extern const char *const setup_step_names[SETUP_STEPS];

/* Returns true if `finding` is normal for a new domain and puts no mail at risk. `mx` may be NULL. */
bool setup_expects(const struct members *members, const struct mx_status *mx, const struct finding *finding);

/*
 * Returns true if the mail server has yet to switch to a new exit, or if we have none although a friend
 * without domains, such as the operator's own VPS, offers one.
 */
bool setup_lacks_outbound(const struct settings *settings, const struct health_inputs *inputs);

/* Returns true if our bounces and auto-replies are unsigned, and can never pass SPF at one of our exits. */
bool setup_lacks_dkim(const struct context *ctx, const struct health_inputs *inputs);

/*
 * Returns true if all name servers of a local domain run on this machine, so that senders cannot find our
 * relays while it is down.
 */
bool setup_lacks_secondary_dns(const struct domain_auditor *auditor);
