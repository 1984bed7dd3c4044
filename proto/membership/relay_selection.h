/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which relays this node wants for its own mail. Its own server, if strangers can reach it; then friends who
 * relay; then friends' friends, only until there are three, each friend in turn bringing one. So two liars,
 * with all whom they bring, are never more than two of three beside one honest friend. If more offer than
 * there is room for, others are drawn each week: everybody sees a small and changing part, and nobody can
 * make a key that always comes in. Who wasn't alive for two days isn't chosen. Pure.
 */
#pragma once

#include "proto/membership/members.h"

/* Writes KEY16s in order; returns how many. */
unsigned relays_select(const struct members *members, const struct context *ctx, bool has_own,
        uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE]);
