/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The field "outbound" of the answer to `status`. doc/meshctl.schema.json describes it.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"

/* Adds the field to `status`, if outbound mail is set up. */
void json_add_outbound(json_t *status, const struct core *core);

/* Returns a new array of the addresses from which a friend with a card sends as an exit. */
json_t *json_exit_addresses(const struct member_view *member);
