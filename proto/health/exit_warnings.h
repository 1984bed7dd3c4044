/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The warnings of an exit about itself (SPEC 8.15): its outgoing port 25, its PTR record and its HELO name.
 * Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds the warnings to `survey`. */
void exit_warnings_add(struct warning_scan *scan);
