/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Warnings about queued mail that is about to expire or has expired, and about outage notices that cannot be
 * delivered (SPEC 8.11, 8.14). No state, no effects.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds these warnings to `scan`. */
void expiry_warnings_add(struct warning_scan *scan);
