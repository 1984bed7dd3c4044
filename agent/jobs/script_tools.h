/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Jobs that give scripts access to our DNS and SMTP clients. Each reads and writes JSON. The core never
 * starts them, so their schemas are not in proto/jobs.c.
 *
 *   helo-name     {} -> {helo_name}: see helo_name_get().
 *   txt-lookup    {domain} -> {records}: the text of each TXT record, as printable ASCII.
 *   dnssec-check  {} -> {unvalidating}: see dns_test_validation().
 *   tlsa-check    {domain, pin} -> {lacking, has_tlsa, ttl_s}: IPv4 addresses of the name servers that do not
 *                 serve the TLSA record "3 1 1 PIN" for port 25 on that host, and whether it has any at all.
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
