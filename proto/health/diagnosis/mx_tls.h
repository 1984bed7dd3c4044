/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Interprets the TLS part of a domain's audit: which relays its MTA-STS policy lets us add as MX hosts (SPEC
 * 9.9), and which TLSA records are wrong or left over (SPEC 9.10).
 *
 * Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Returns true if any MX host of a local domain has TLSA records. */
bool mx_tls_uses_dane(const struct health_inputs *inputs, const char *domain);

/* Returns true if senders that check DANE reject the host `name` at one of its addresses. */
bool mx_tls_fails_dane(const struct tls_audit *tls, const char *name);

/*
 * Returns true if we may propose the name of `host`, because we or the pool control it. Senders try it first,
 * so a relay with a name of its own choice could keep our mail even after we block it (SPEC 9.9).
 */
bool mx_tls_owns_name(const struct tls_host *host, const struct settings *settings);

/*
 * Returns true if `host` is one of our working relays, and has a CA's certificate for that name. A name that
 * we would not propose counts only if it is already in both the policy and the MX records.
 */
bool mx_tls_is_certified_relay(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_domain *entry, const struct tls_host *host);

enum sts_host {
	STS_HOST_UNUSABLE,   /* not in the policy, or not a working relay with a valid certificate */
	STS_HOST_NEEDS_TLSA, /* an MX record for it would break or end the domain's DANE */
	STS_HOST_READY,
};

/* Returns whether `host`, from the audit in `entry`, should have an MX record for the sake of MTA-STS. */
enum sts_host mx_tls_judge_host(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_domain *entry, const struct tls_host *host);

/* The relays that senders try first, because MTA-STS gives them MX records of their own. */
struct first_relays {
	const uint8_t *keys[CARD_SELECTED_MAX]; /* borrowed */
	unsigned count;
	bool is_everyone; /* we have no other relays */
};

/* Returns those relays for the current policy or, with `is_planned`, for one that lists all that it can. */
struct first_relays mx_tls_first_relays(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_domain *entry, bool is_planned);

/* Returns true if `policy` has no use for the host `name`. */
bool mx_tls_policy_omits(const struct sts_policy *policy, const char *name);

/*
 * Returns the former relay that `pin` was published for, if our static MX `host` now points to other relays
 * instead. Otherwise returns NULL.
 */
const struct published_pin *mx_tls_former_relay(
        const struct health_inputs *inputs, const struct audited_host *host, const uint8_t pin[PIN_SIZE]);

/* Warns about MX hosts that fail DANE, and about the TLSA records of former relays. */
void mx_tls_warnings_add(struct warning_scan *scan);
