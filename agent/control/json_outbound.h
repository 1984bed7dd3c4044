/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The "outbound" field of the `status` response, described in doc/meshctl.schema.json.
 */
#pragma once

#include <jansson.h>

#include "proto/core_view.h"

/* Adds the field to `status`, if outbound mail is set up. */
void json_add_outbound(json_t *status, const struct core *core);
