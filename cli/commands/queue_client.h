/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Asks meshd for the queued messages, here and at our relays (agent/control/commands.h).
 */
#pragma once

#include "cli/common/cli.h"
#include "proto/wire/queued_message.h"

/*
 * Parses an address (angle brackets are optional) or a domain (a leading "@" is optional). A domain becomes
 * "@DOMAIN". Prints an error for invalid input.
 */
bool queue_read_address(const char *typed, char out[QUEUED_ADDRESS_SIZE]);

/*
 * Tests whether `address` matches `wanted`, from queue_read_address(), by the same rule as a relay
 * (SPEC 8.13): case is ignored, and so is an extension ("+...") unless `wanted` has one.
 */
bool queue_address_matches(const char *wanted, const char *address);

/*
 * Requests the queued messages from or to `address` (all if NULL) and waits up to 20 s for the responses.
 * Returns EXIT_OK with the list of queues in `*queues`, which the caller json_decref()s, or prints an error.
 */
enum exit_status queue_client_query(const struct cli *cli, char *address, json_t **queues);

/*
 * Merges `queues` (from queue_client_query()) into `summary` (meshd's `queue` response), adding a "messages"
 * array to each entry. The summary can be a minute old, so a complete queue listing also corrects, adds and
 * removes entries.
 */
void queue_summary_merge(json_t *summary, const json_t *queues);
