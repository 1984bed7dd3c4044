/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The warnings about the pool's name servers and their publishers. If none of them answers, that is reported
 * in each domain's diagnosis instead (path_check.h). Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds the warnings to `scan`; none if this server neither publishes the pool nor depends on it. */
void pool_warnings_add(struct warning_scan *scan);
