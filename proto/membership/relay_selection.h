/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay selection: chooses the relays that our card asks to carry our mail (SPEC 9.8).
 *
 * A friend is eligible if it offers to relay, our operator allows it, and it was alive in the last two days.
 * Friends of friends are not used, because any friend can fake them. Exits are also drawn from the selected
 * relays, so one consent covers inbound and outbound mail.
 *
 * If more friends are eligible than fit in a card, a new sample is drawn each week. The draw uses a hash that
 * includes our secret key, so an attacker cannot generate a key that always wins.
 *
 * A friend's downtime is only counted while meshd is running, and is persisted hourly. A restart therefore
 * doesn't reselect a dead relay, and neither our own downtime nor a clock change deselects a working one.
 *
 * Effects: EFFECT_PERSIST. No I/O, clock or global state.
 */
#pragma once

#include "proto/membership/members.h"

/* Returns true if `member` is a mutual friend that offers to relay and has a public IPv4 address. */
bool relay_is_offered(const struct context *ctx, const struct member *member);

/* Returns true if `member` would be eligible, but has been silent for two days. */
bool relay_is_long_offline(const struct context *ctx, const struct member *member);

/* Returns the number of friends for which relay_is_long_offline() is true. */
unsigned relays_count_long_offline(const struct members *members, const struct context *ctx);

/* Persists each relay's downtime whenever it grows by an hour or ends. */
void relays_persist_downtimes(struct members *members, struct context *ctx);

/* Restores a record of kind PERSIST_RELAY_DOWNTIME. Ignores a corrupt record. */
void relays_restore_downtime(struct members *members, struct bytes record);

/*
 * Writes the sorted KEY16s of the selected relays to `selected` and returns the count. With `include_self`,
 * the local relay takes one of the slots.
 */
unsigned relays_select(const struct members *members, const struct context *ctx, bool include_self,
        uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE]);
