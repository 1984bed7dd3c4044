/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the audit of an own domain shows (doc/diagnosis.md). A sender asks any one name server, and tries any
 * one MX host. So a single server or host that costs mail is a failure, however many others work.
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

/* Returns the diagnosis of its MX hosts outside the pools, or FINDING_NONE. Ours has `preference`. */
struct finding domain_diagnose_hosts(
        const struct health_inputs *inputs, const char *domain, uint16_t preference);

/* Returns FINDING_DOMAIN_NS_DOWN if one of its name servers is silent while another answers. */
struct finding domain_find_silent_server(const struct health_inputs *inputs, const char *domain);

/* Tests whether a name server on this machine shows us another MX than the one that our relays see. */
bool domain_has_inside_view(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Tests whether the domain has an MX for us in `pool`. While it has none in any, the first pool counts. */
bool domain_uses_pool(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain, const char *pool);
