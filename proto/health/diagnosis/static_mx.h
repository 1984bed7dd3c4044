/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks static MX hosts: names for us outside the pools, such as KEY16.DOMAIN, whose address records the
 * operator or dns_command maintains (SPEC 9.10). No publisher keeps them current, so this module compares the
 * addresses found by the domain audit with our relays and reports what the records should be.
 *
 * A relay that is merely down is not an error here: senders try the next address, and canaries report it.
 *
 * Pure. `serving` and `count` come from relay_health_list().
 */
#pragma once

#include "proto/health/relay_health.h"
#include "proto/health/scan.h"

/* Returns true if the relay can be used in a static MX: it has a fixed address and is not draining. */
bool static_mx_is_eligible(const struct relay_health *relay);

/* Returns true if `host` omits `relay` only because our probes failed there but reached other relays. */
bool static_mx_is_held_back(const struct health_inputs *inputs, const struct audited_host *host,
        const struct relay_health *relay);

/*
 * Returns true if a static MX should list the relay's IPv4 address now: the relay is eligible, our card does
 * not exclude it, and no other server answers at that address. An unreachable address qualifies only if it is
 * in DNS already. The local relay qualifies from startup until a probe fails.
 */
bool static_mx_should_list(
        const struct context *ctx, const struct health_inputs *inputs, const struct relay_health *relay);

/* Returns true until every eligible remote relay has been probed. No addresses are suggested before then. */
bool static_mx_awaits_probe(
        const struct health_inputs *inputs, const struct relay_health *serving, unsigned count);

/*
 * Returns the pin that a TLSA record needs for `relay`, or NULL if it has no key. Later pins in its card may
 * belong to a certificate whose key changes on renewal.
 */
const uint8_t *static_mx_pin(const struct relay_health *relay);

/*
 * Returns true if `relay` must not be added to `host` yet, because the TLSA records lack its pin, or did so
 * less than one TTL ago.
 */
bool static_mx_awaits_pin(const struct context *ctx, const struct audited_domain *entry,
        const struct audited_host *host, const struct relay_health *relay);

/*
 * Returns true if `host` lists a relay that it should. If not, mail is failing, and waiting for a pin would
 * only prolong that.
 */
bool static_mx_has_relay(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_host *host, const struct relay_health *serving, unsigned count);

/* Returns the A records that dns_command keeps at `host`, or NULL if they are up to the operator for now. */
const struct dns_update_request *static_mx_automatic_set(
        const struct health_inputs *inputs, const char *host);

/* Returns true if dns_command is about to change the A records of `host`. */
bool static_mx_is_updating(const struct health_inputs *inputs, const struct audited_host *host);

/* Returns a reason that lists as many of `addresses` as fit. */
struct reason static_mx_quote(const struct address *addresses, unsigned count);

/* Returns true if we have addresses to suggest. Otherwise, a remedy would leave the MX host with none. */
bool static_mx_has_advice(const struct context *ctx, const struct health_inputs *inputs,
        const struct relay_health *serving, unsigned count);

/*
 * Returns the diagnosis of the domain's static MX hosts, or FINDING_NONE. It is broken if one is mistyped,
 * has no address, has an address at which none of our relays answers, or has TLSA records that match none of
 * them.
 */
struct finding static_mx_diagnose(const struct context *ctx, const struct health_inputs *inputs,
        const struct mx_status *mx, const struct relay_health *serving, unsigned count);

/* Returns an answer for `host` from a name server that has differed from the newest for an hour, or NULL. */
const struct host_answer *static_mx_stale_answer(
        const struct context *ctx, const struct audited_domain *entry, const struct audited_host *host);

/*
 * Warns about each static MX that has a stale name server, is missing a relay or its pin, or lists an
 * ineligible relay.
 */
void static_mx_warnings_add(struct warning_scan *scan);
