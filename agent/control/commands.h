/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Control socket commands, documented in doc/dev/control-protocol.md.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "proto/util/clock.h"

struct agent;

/* Executes `request`: any JSON value, or NULL. Returns a new {"result": ...} or {"error": ...}. */
json_t *control_execute(struct agent *agent, struct timestamp now, const json_t *request, bool is_from_root);
