/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Warnings about relays that were withdrawn from DNS because their canaries fail (SPEC 11.6). A broken relay
 * that is still in DNS appears in the domain's diagnosis instead (relay_health.h). Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds the warnings to `scan`. */
void canary_warnings_add(struct warning_scan *scan);
