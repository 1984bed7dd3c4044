/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Findings about pool signatures, DS records, and DANE for local domains.
 *
 * Signatures matter only if the pool has a DS record. A name server is blamed only if the DS set validates;
 * otherwise our own clock or resolver may be at fault.
 *
 * No state, no I/O. Aborts when out of memory.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"
#include "proto/pool/ds_guard.h"

/* Returns the inputs of the DS checks (pool/ds_guard.h) for the pool with index `pool` in the settings. */
struct guard_view dnssec_guard_view(
        const struct context *ctx, const struct health_inputs *inputs, unsigned pool);

/*
 * Returns FINDING_DS_WRONG if all responding name servers of a pool fail DNSSEC validation; else
 * FINDING_NONE.
 */
struct finding dnssec_diagnose(const struct context *ctx, const struct health_inputs *inputs);

struct warning_scan;

/* Adds the warnings to `scan`. */
void dnssec_warnings_add(struct warning_scan *scan);
