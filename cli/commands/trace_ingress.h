/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Searches the ingress's message log and the quarantine for `meshctl trace`. Reads each of them once.
 */
#pragma once

#include "cli/commands/trace_list.h"

/*
 * Appends the matches to `entries`, or prints an error. Gives up root for good. A handed-over message has
 * the "fate" "bounced" if its bounce is logged, and otherwise "unknown". Sets `log_start_s` to the Unix
 * time of the log's oldest record, or to the present if the log is empty.
 */
enum exit_status trace_ingress(
        const struct cli *cli, struct trace_query *query, json_t *entries, int64_t *log_start_s);

/* Copies the From and Message-ID headers from one entry to another about the same message. */
void trace_copy_identity(json_t *to, const json_t *from);
