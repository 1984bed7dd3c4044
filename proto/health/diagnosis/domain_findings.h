/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Interprets the audit of a local domain. A sender may pick any name server and any MX
 * host, so a single one that breaks delivery is a failure even if all the others work.
 *
 * The audit runs on this machine, which may see different DNS data than senders do (split horizon). If there
 * is evidence of that, the domain is reported as untested rather than broken.
 *
 * Pure.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

/* Returns the diagnosis of the domain's name servers and their signatures, or FINDING_NONE. */
struct finding domain_diagnose_servers(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Diagnoses the domain's non-pool MX hosts, or returns FINDING_NONE. `preference` is from our MX record. */
struct finding domain_diagnose_hosts(
        const struct health_inputs *inputs, const char *domain, uint16_t preference);

/* Returns true if domain_diagnose_hosts() would report `host` as FINDING_MX_HOST_UNTESTED. */
bool domain_host_is_untested(const struct health_inputs *inputs, const char *domain,
        const struct audited_host *host, uint16_t preference);

/*
 * Returns the most preferred MX record with our name, borrowed from the latest audit. Returns NULL if there
 * is none or the name servers disagree.
 */
const struct mx_record *domain_find_our_record(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Returns FINDING_DOMAIN_NS_FAULTY if one name server of the domain is silent while another answers. */
struct finding domain_find_silent_server(const struct health_inputs *inputs, const char *domain);

/*
 * Detects split-horizon DNS: a name server on this machine returns MX records that omit our name, while our
 * relays see records that include it.
 */
bool domain_has_split_horizon(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/*
 * Returns true if the domain's MX uses our name in `pool`. Assumes the first pool if no MX points to us yet.
 */
bool domain_uses_pool(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain, const char *pool);

/* Returns KEY16.`parent`, our MX name in a pool or a domain; "" if that is too long. */
struct domain_name domain_own_host(const struct context *ctx, const char *parent);

/* Returns true if MX host `name` is within two typing errors of one of our names, and does not work. */
bool domain_host_is_misspelled(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain, const char *name);

/* Returns true if the domain itself is a CNAME. */
bool domain_is_alias(const struct health_inputs *inputs, const char *domain);

/*
 * For a domain whose MX does not point to us, returns FINDING_MX_WRONG_NAME if an MX host is a CNAME for a
 * member, or appears to be our name, misspelled or rewritten by the DNS provider.
 */
struct finding domain_find_wrong_name(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Refines `advice` (FINDING_MX_ABSENT or FINDING_MX_ELSEWHERE) if the domain is a CNAME or has a null MX. */
struct finding domain_adjust_mx_advice(
        const struct health_inputs *inputs, const char *domain, struct finding advice);

/*
 * Returns true if `host` was synthesized by Cloudflare, which replaces a proxied MX host with a generated
 * name for the real addresses. The operator never sees that name, so a remedy must not mention it.
 */
bool domain_host_is_proxied(const struct audited_host *host);

/* Returns true if MX host `name` is not this server and resolves only to our relays. */
bool domain_host_is_a_relay(const struct health_inputs *inputs, const char *domain, const char *name);

/* Returns true if senders first try an MX host that bypasses our relays and is not known to be down. */
bool domain_uses_relays_as_backup(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Returns true if the latest audit of `domain` got no answer from its name servers or from our resolver. */
bool domain_gets_no_dns_answer(const struct health_inputs *inputs, const char *domain);

/* Returns true if one of the name servers for `domain` answered its latest audit. */
bool domain_gets_direct_answer(const struct health_inputs *inputs, const char *domain);

/* Returns true if our resolver answered that audit, but there is no sign that we can reach any name server.
 */
bool domain_gets_only_resolver_answer(const struct health_inputs *inputs, const char *domain);

/* Returns the finding that the parent domain of `pool` is not registered. */
struct finding domain_unregistered_pool(const char *pool);

/* Returns true if an MX host has no address, or does not answer although we can use port 25. */
bool domain_host_is_down(const struct health_inputs *inputs, const struct audited_host *host);
