/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The control socket's commands. Responses have codes, never prose, and doc/meshctl.schema.json describes the
 * results that meshctl prints.
 *
 *   {"command": "why", "arguments": ["luz.example"]}
 *   {"result": {...}}   or   {"error": {"code": "unknown_domain"}}
 *
 * No command waits for its tests. After `check`, poll `status` until `pending_tests` is empty. After
 * `check-dnssec`, poll `dnssec` until `is_pending` is false. After `ask-queues`, poll `queue-answers` with
 * the returned id until no queue is `pending`; four newer queries evict it.
 */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "proto/util/clock.h"

struct agent;

/* Executes `request`: any JSON value, or NULL. Returns a new {"result": ...} or {"error": ...}. */
json_t *control_execute(struct agent *agent, struct timestamp now, const json_t *request, bool is_from_root);
