/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Compares a local domain's MTA-STS policy (RFC 8461) with its MX records and relays (SPEC 9.9).
 *
 * Our own MX name resolves to many servers, so it cannot have a CA certificate. Instead, the policy and the
 * MX records list each relay that has a certificate for its own host name. The operator serves the policy
 * first, and mx_plan.h then adds the MX records.
 *
 * Pure.
 */
#pragma once

#include "proto/health/diagnosis/mx_tls.h"
#include "proto/health/diagnosis/path_check.h"

/* What the operator should do next. */
enum sts_step {
	STS_STEP_UNUSED, /* there is no policy, and the operator has not asked for one */
	STS_STEP_DONE,
	STS_STEP_NO_LOOKUP, /* the DNS lookups have failed or are still running */
	STS_STEP_BLOCKED,   /* another problem makes the relays' states meaningless */
	STS_STEP_UNTESTED,  /* no relay completed a TLS handshake */
	STS_STEP_NO_CURL,
	STS_STEP_UNREADABLE,
	STS_STEP_CERTIFICATE,    /* MX `host` needs a valid certificate */
	STS_STEP_NO_CERTIFICATE, /* no relay has one */
	STS_STEP_TOO_FEW_CERTIFICATES,
	STS_STEP_OFFER,    /* serve a first policy */
	STS_STEP_POLICY,   /* replace the policy */
	STS_STEP_MX,       /* make the MX records match the policy */
	STS_STEP_WITHDRAW, /* the TXT record is gone, but senders have cached a harmful policy */
	STS_STEPS
};

/* Pointers are borrowed from the inputs. */
struct sts_plan {
	enum sts_step step;
	bool is_offer;        /* there is no policy, but the operator has asked for one */
	const char *host;     /* if STS_STEP_CERTIFICATE; else NULL */
	struct reason reason; /* if STS_STEP_UNREADABLE */

	/* The policy to serve, if STS_STEP_OFFER or STS_STEP_POLICY */
	struct sts_policy policy;
	uint32_t max_age_s;
	struct first_relays first_relays;
};

/* Returns the next step for the domain of `check`. */
struct sts_plan mta_sts_plan(
        const struct context *ctx, const struct health_inputs *inputs, const struct path_check *check);

/* Warns about enforced policies that block mail or list a former relay, and notes unreadable ones. */
void mta_sts_warnings_add(struct warning_scan *scan);
