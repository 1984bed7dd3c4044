/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay selection: chooses the relays that our card asks to carry our mail (SPEC 9.8).
 *
 * A friend is eligible if it offers to relay and our operator allows it. Friends of friends are not used,
 * because any friend can fake them. Exits are also drawn from the selected relays, so one consent covers
 * inbound and outbound mail.
 *
 * If more friends are eligible than fit in a card, our exits come first, since an exit sends only for members
 * that select it. The rest are a sample. The draw uses a hash that includes our secret key, so an attacker
 * cannot generate a key that always wins.
 *
 * The selection never changes with time. On most VPNs a hostile friend can cut our other links, and would end
 * up as our only relay if we dropped silent relays or replaced them with ones that we cannot reach.
 *
 * No state, no I/O.
 */
#pragma once

#include "proto/membership/members.h"

/* Returns true if `member` is a mutual friend that offers to relay and has a public IPv4 address. */
bool relay_is_offered(const struct context *ctx, const struct member *member);

/*
 * Writes the sorted KEY16s of the selected relays to `selected` and returns the count. With `include_self`,
 * the local relay takes one of the slots.
 */
unsigned relays_select(const struct members *members, const struct context *ctx, bool include_self,
        uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE]);

/* Like relays_select(), but with the keys in `exits` in place of the configured exits. */
unsigned relays_select_for_exits(const struct members *members, const struct context *ctx, bool include_self,
        const uint8_t *const *exits, unsigned exit_count, uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE]);
