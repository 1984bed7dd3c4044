/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Searches the log of this machine's relay for `meshctl trace`. Reads it as a stream, and remembers only the
 * matches and the messages that are still in progress.
 */
#pragma once

#include "cli/commands/trace_list.h"

/*
 * Sets "relay_log" in `view` to the latest result for each matching recipient, oldest first, or to null if
 * the log cannot be read. Sets "relay_log_start_time" and "relay_log_gap" if they apply. Needs root.
 */
void trace_relay_log(const struct paths *paths, struct trace_query *query, json_t *view);

/* Like trace_relay_log(), but reads the lines from `log`. */
void trace_relay_log_read(FILE *log, struct trace_query *query, json_t *view);
