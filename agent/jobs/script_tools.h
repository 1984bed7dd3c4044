/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Jobs that only scripts call, so that no script needs a DNS or SMTP client of its
 * own. The core never starts them, so they have no structs in proto/jobs.h.
 *
 * meshd --job txt-lookup
 *	In:  DOMAIN
 *	Out: each of its TXT records on one line, the strings joined, as printable ASCII
 *
 * meshd --job tlsa-lookup
 *	In:  HOST
 *	Out: for each address of each name server of its zone: ADDRESS PIN... (those of the TLSA records
 *	     "3 1 1" for port 25 of HOST, in hexadecimal), or ADDRESS failed
 *
 * meshd --job smtp
 *	In:  ADDRESS PORT, then one command a line. EHLO is sent first; DATA and BDAT are refused.
 *	Out: for each command: CODE ENHANCED_CODE|- TEXT
 *	Fails if the session cannot be opened, or ends before the last reply.
 */
#pragma once

#include "agent/jobs/job.h"

/* Runs a tool: prints its output, or on failure one line on standard error. Returns the exit status. */
typedef int script_tool_fn(const struct worker *worker, struct bytes input);

/* Returns the tool with this name, or NULL. */
script_tool_fn *script_tool_find(const char *name);
