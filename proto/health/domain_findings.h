/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the audit of an own domain shows (doc/dev/diagnosis.md). A sender asks any one name server, and tries
 * any one MX host. So a single server or host that makes mail fail is a failure, however many others work.
 *
 * The audit is made from this machine, which may not see the DNS as senders do (split horizon). Where there
 * is evidence of that, the domain is untested, not broken.
 *
 * Pure.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

/* Returns the diagnosis of the domain's name servers and their signatures, or FINDING_NONE. */
struct finding domain_diagnose_servers(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/*
 * Returns the diagnosis of the domain's MX hosts outside the pools, or FINDING_NONE. `preference` is that of
 * our own MX record.
 */
struct finding domain_diagnose_hosts(
        const struct health_inputs *inputs, const char *domain, uint16_t preference);

/* Returns FINDING_DOMAIN_NS_FAULTY if one name server of the domain is silent while another answers. */
struct finding domain_find_silent_server(const struct health_inputs *inputs, const char *domain);

/*
 * Detects split-horizon DNS: a name server on this machine gives us an MX without our name, while our relays
 * see one with it.
 */
bool domain_has_split_horizon(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Tests whether the domain's MX has our name in `pool`. If no MX names us yet, only the first pool counts. */
bool domain_uses_pool(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain, const char *pool);

/*
 * For a domain whose MX names no member: returns FINDING_MX_WRONG_NAME if a host is a member's CNAME, or may
 * be our name, which the DNS provider has replaced.
 */
struct finding domain_find_alias(const struct health_inputs *inputs, const char *domain);

/*
 * Fits `invitation`, a FINDING_MX_ABSENT or FINDING_MX_ELSEWHERE, to what the audit has seen, so that the
 * printed records bounce no mail. The domain's own address stays an MX only if it is our server's, an MX that
 * refuses the domain is to be deleted, and an alias has to go before there can be an MX.
 */
struct finding domain_adjust_mx_advice(
        const struct health_inputs *inputs, const char *domain, struct finding advice);

/* Tests whether the MX host `name` of an own domain is not this server, and has only our relays' addresses.
 */
bool domain_host_is_a_relay(const struct health_inputs *inputs, const char *domain, const char *name);

/* Tests whether the latest audit of `domain` got no answer from its name servers or from our resolver. */
bool domain_gets_no_dns_answer(const struct health_inputs *inputs, const char *domain);
