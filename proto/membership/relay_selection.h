/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay selection: decides which relays our card asks to carry our mail (SPEC 9.8).
 *
 * A friend is eligible if it offers to relay, our operator allows it, and it was alive in the last two days.
 * Friends of friends are not used, because any friend can invent them. Our exits are among the selected too,
 * so one consent covers mail in and out.
 *
 * If more are eligible than a card holds, a sample is drawn each week. The draw is a hash that includes our
 * secret key, so nobody can generate a key that is always drawn. No state, no I/O.
 */
#pragma once

#include "proto/membership/members.h"

/* Returns true if `member` is a mutual friend that relays, and has a public IPv4 address. */
bool relay_is_offered(const struct context *ctx, const struct member *member);

/*
 * Writes the KEY16s of the selected relays to `selected`, sorted, and returns their number.
 * `include_self`: we are a relay ourselves, which gets one of the places.
 */
unsigned relays_select(const struct members *members, const struct context *ctx, bool include_self,
        uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE]);
