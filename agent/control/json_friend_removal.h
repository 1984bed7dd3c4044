/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The answer to `parting` (doc/dev/control-protocol.md).
 */
#pragma once

#include <jansson.h>

#include "proto/core.h"

/* Says what depends on the friend or former friend with this key. Returns a new reference. */
json_t *json_friend_removal(const struct core *core, const uint8_t key[KEY_SIZE]);
