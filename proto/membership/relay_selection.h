/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay selection: decides which relays our card asks to carry our mail (SPEC 9.8).
 *
 * Only mutual friends are eligible: they relay, have a public IPv4 address, and were alive in the last two
 * days. Friends of friends are not used, because any friend can invent them.
 *
 * If more are eligible than a card holds, a sample is drawn each week. The draw is a hash that includes our
 * secret key, so nobody can generate a key that is always drawn. No state, no I/O.
 */
#pragma once

#include "proto/membership/members.h"

/*
 * Writes the KEY16s of the selected relays to `selected`, sorted, and returns their number.
 * `include_self`: our own MTA is reached from the Internet, and gets one of the places.
 */
unsigned relays_select(const struct members *members, const struct context *ctx, bool include_self,
        uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE]);
