/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The warnings about defects of a relay's MTA (reports/defect_monitor.h): those of this server, and those
 * that our relays report of themselves. Pure.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

/* Appends the warnings to the array `*list` of `*count` findings, as array_add() does. Our own come first. */
void defect_warnings_list(const struct context *ctx, const struct health_inputs *inputs,
        struct finding **list, unsigned *count);
