/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Response to the `friend-removal` command, used when removing a friend.
 */
#pragma once

#include <jansson.h>

#include "proto/core.h"

/* Describes what still depends on this friend or former friend. Returns a new reference. */
json_t *json_friend_removal(const struct core *core, const uint8_t key[KEY_SIZE]);
