/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Warnings related to friend removal (SPEC 7.6): a friend removed us, queued mail cannot reach a former
 * friend, or we lost our trust path to the publishers. Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds these warnings to `scan`. */
void friend_removal_warnings_add(struct warning_scan *scan);
