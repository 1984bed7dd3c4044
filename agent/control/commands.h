/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The commands of the control socket, as a table. doc/control-protocol.md describes each.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "proto/util/clock.h"

struct agent;

/*
 * Starts what `request` needs before it can be answered; that is something only for `check`. Returns true if
 * the caller should wait until control_is_ready(), or for as long as it cares to. `request` may be NULL.
 */
bool control_begin(struct agent *agent, struct timestamp now, const json_t *request);

/* Tests whether the work that control_begin() started has ended. */
bool control_is_ready(struct agent *agent, struct timestamp now);

/* Executes `request`, which may be anything or NULL. Returns a new {"result": ...} or {"error": ...}. */
json_t *control_execute(struct agent *agent, struct timestamp now, const json_t *request);
