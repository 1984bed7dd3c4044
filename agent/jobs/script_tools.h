/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Jobs that give scripts access to our DNS and SMTP clients. Each reads and writes JSON. The core never
 * starts them, so their schemas are not in proto/jobs.c.
 *
 *   helo-name     {} -> {helo_name}: see helo_name_get().
 *   dnssec-check  {address} -> {unvalidating}: see exit_dane_test_resolvers().
 *   mx-key-check  {routes, pool_hosts, pin, next_pin, key_age_s, published_s} -> {rollover, obstacles}:
 *                 whether the relay may switch to its next key (key_rollover.h), and which names prevent it.
 *   smtp-check    {address, port, domains} -> {refusal}: the first 5xx reply to RCPT for postmaster at
 *                 any of the domains, or "". Sends no message. Fails if the session cannot be completed.
 */
#pragma once

#include "agent/jobs/job.h"

struct script_tool;

/* Returns the tool with this name, or NULL. */
const struct script_tool *script_tool_find(const char *name);

/* Runs a tool: prints its result, or on failure one line on standard error. Returns the exit status. */
int script_tool_run(const struct script_tool *tool, const struct worker *worker, struct bytes input);
