/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Remembers the friends that the operator removed, for as long as their cards still list us.
 *
 * Such a card looks like a friend request, and its author keeps dialing us; neither should raise a warning.
 * The entry is dropped once the card stops listing us, so a later request is reported again.
 *
 * Effects: EFFECT_PERSIST under PERSIST_FORMER_FRIEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"

#define PERSIST_FORMER_FRIEND "former-friend "

/* Zero-initialize before use. */
struct former_friends {
	uint8_t (*keys)[KEY_SIZE]; /* sorted */
	unsigned count;
	unsigned settings_generation; /* settings last compared with our card */
};

/* Frees the list. */
void former_friends_fini(struct former_friends *former);

/* Restores a record of kind PERSIST_FORMER_FRIEND. Ignores invalid records. */
void former_friends_restore(struct former_friends *former, struct bytes value);

/*
 * Adds newly removed friends and drops obsolete entries. Call before our card is updated from new settings,
 * because the old card shows who was a friend.
 */
void former_friends_run(struct former_friends *former, struct context *ctx, const struct members *members);

/* Returns true if this key is on the list. */
bool former_friends_has(const struct former_friends *former, const uint8_t key[KEY_SIZE]);
