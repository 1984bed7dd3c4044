/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The warnings about defects of a relay's MTA (reports/defect_monitor.h): those of this server, and those
 * that our relays report of themselves. Pure.
 */
#pragma once

#include "proto/health/survey.h"

/* Adds the warnings to `survey`. Our own come first. */
void defect_warnings_add(struct survey *survey);
