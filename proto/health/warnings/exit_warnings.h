/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An exit's warnings about its own outgoing port 25, PTR record, HELO name and resolver (SPEC 8.15). Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds the warnings to `scan`. */
void exit_warnings_add(struct warning_scan *scan);
