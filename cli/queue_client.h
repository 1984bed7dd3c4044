/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks meshd for the queued messages, here and at our relays (doc/dev/control-protocol.md, "queued
 * messages").
 */
#pragma once

#include "cli/cli.h"

/*
 * Asks for the queued messages from or to `address` (NULL: all), and waits up to 20 s for the answers.
 * Returns EXIT_OK with the list of queues in `*queues`, which the caller json_decref()s; otherwise it has
 * reported the failure.
 */
enum exit_status queue_client_query(const struct cli *cli, char *address, json_t **queues);

/*
 * Adds the messages in `queues`, from queue_client_query(), to the entries of `summary`, meshd's answer to
 * `queue`, as their field "messages". The summary is up to a minute old, so where a queue was listed
 * completely, entries are also corrected, added and removed.
 */
void queue_summary_merge(json_t *summary, const json_t *queues);
