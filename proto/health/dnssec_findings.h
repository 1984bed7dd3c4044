/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The findings about the pools' signatures and DS records, and about DANE for own domains (doc/diagnosis.md).
 *
 * Signatures matter only while a pool has a DS, and we blame a name server only while the DS set validates:
 * otherwise our own clock or resolver may be at fault.
 *
 * No state, no I/O. Aborts when out of memory.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"
#include "proto/pool/ds_guard.h"

/* Returns what the guard reads for the pool with this index in the settings. */
struct guard_view dnssec_guard_view(
        const struct context *ctx, const struct health_inputs *inputs, unsigned pool);

/* Returns FINDING_POOL_BOGUS if resolvers reject every name server of a pool that answers, else FINDING_NONE.
 */
struct finding dnssec_diagnose(const struct context *ctx, const struct health_inputs *inputs);

struct survey;

/* Adds the warnings to `survey`. */
void dnssec_warnings_add(struct survey *survey);
