/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks a local domain's MX records against DANE and MTA-STS requirements (SPEC 9.9). path_check.c calls
 * this before advising the operator to add our MX record, and again once the record exists.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/relay_health.h"

/* Returns true if the domain uses DANE, which our name in the pool cannot offer because it is unsigned. */
bool mx_guard_pool_lacks_dane(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);

/* Returns why adding our name to the MX now could break delivery or DANE protection, or FINDING_NONE. */
struct finding mx_guard_before_change(
        const struct context *ctx, const struct health_inputs *inputs, const struct mx_status *mx);

/*
 * Checks the other MX records of a domain that already points to us. Returns FINDING_NONE if they are fine.
 */
struct finding mx_guard_after_change(const struct context *ctx, const struct members *members,
        const struct mx_status *mx, const struct relay_health *relays, unsigned relay_count);

/*
 * Returns true if adding our MX could end the domain's DANE protection, but no validated lookup has shown
 * whether it has any.
 */
bool mx_guard_may_miss_dane(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain);
