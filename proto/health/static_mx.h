/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Static MX: our name outside the pools, such as KEY16.DOMAIN, whose addresses the domain's owner sets by
 * hand (SPEC 9.10). No publisher follows the relays there, so this file compares the addresses that the
 * domain audit has found with our relays, and says which the name should have.
 *
 * A relay that is only down is no fault here: senders try the next address, and the canaries report it.
 *
 * Pure. `serving` and `count` are the result of relay_health_list().
 */
#pragma once

#include "proto/health/relay_health.h"
#include "proto/health/scan.h"

/* Tests whether a static MX can name the relay: its address is fixed, and it does not drain. */
bool static_mx_is_eligible(const struct relay_health *relay);

/*
 * Tests whether a static MX should have the relay's IPv4 address now: it suits, our card does not leave it
 * out, and no other server answers there. Our own relay counts from its start, until a probe has failed.
 */
bool static_mx_should_list(
        const struct context *ctx, const struct health_inputs *inputs, const struct relay_health *relay);

/* Tests whether our first probe of a friend's relay that suits has not ended. No address is printed then. */
bool static_mx_awaits_probe(
        const struct health_inputs *inputs, const struct relay_health *serving, unsigned count);

/*
 * Returns the diagnosis of the domain's static MX hosts, or FINDING_NONE. It is broken if one is mistyped,
 * has no address, or has an address at which none of our relays answers.
 */
struct finding static_mx_diagnose(const struct context *ctx, const struct health_inputs *inputs,
        const struct mx_status *mx, const struct relay_health *serving, unsigned count);

/* Warns of each static MX that lacks a relay which it should have, or has one that does not suit. */
void static_mx_warnings_add(struct warning_scan *scan);
