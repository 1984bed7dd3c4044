/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The warnings that follow from canaries (SPEC 11.6): of relays that are out of DNS because canaries
 * fail. A broken relay that is still in DNS is reported in the domain's diagnosis instead (relay_health.h).
 * Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds the warnings to `survey`. */
void canary_warnings_add(struct warning_scan *scan);
