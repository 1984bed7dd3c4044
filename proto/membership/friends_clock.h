/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Compares our wall clock with those of our friends. A beacon's seq is its signer's clock (SPEC 4.4). Pure.
 */
#pragma once

#include "proto/membership/members.h"

/*
 * Returns true if our clock differs by more than `tolerance_s` from the clocks of a majority of the friends
 * that are alive, and of at least two. `*friends_time_s` is then the current time according to one of them.
 */
bool friends_clock_differs(const struct members *members, const struct context *ctx, int64_t tolerance_s,
        int64_t *friends_time_s);
