/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The warnings about what a friendship's end leaves behind (SPEC 7.6): a friend who has removed us, mail that
 * cannot reach a former friend, and a lost way to the publishers. Pure.
 */
#pragma once

#include "proto/health/scan.h"

/* Adds these warnings to `survey`. */
void friend_removal_warnings_add(struct warning_scan *scan);
