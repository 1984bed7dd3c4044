/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The part of `status` that describes this server as an exit (doc/meshctl.schema.json).
 */
#pragma once

#include <jansson.h>

#include "proto/core.h"

/* Adds "exit" to `status` if this server is an exit. */
void json_add_exit(json_t *status, const struct core *core);
