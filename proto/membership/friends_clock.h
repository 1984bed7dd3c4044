/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Compares our wall clock with those of our friends. A beacon's seq is its signer's clock (SPEC 4.4). Pure.
 */
#pragma once

#include "proto/membership/members.h"

/*
 * Returns true if at least two friends who are alive, and most of those, differ from our clock by more than
 * `tolerance_s`. Then sets `*friends_time_s` to the present time by one of them.
 */
bool friends_clock_differs(const struct members *members, const struct context *ctx, int64_t tolerance_s,
        int64_t *friends_time_s);
