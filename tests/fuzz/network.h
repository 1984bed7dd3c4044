/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs the real jobs against servers scripted by the fuzz input. network.c stubs out sockets, threads, the
 * TLS handshake and libunbound, so nothing is sent and nothing blocks.
 *
 * Every SMTP server sends `smtp_replies`, one packet per line, and presents a TLS key with an all-zero pin.
 *
 * `dns_responses` has one section per response, in a format that tolerates inserted and deleted bytes:
 *
 *     TYPE FROM FLAGS RECORD||RECORD...
 *     RECORD = SECTION TYPE OWNER_LENGTH OWNER RDATA
 *
 * FLAGS is the two header flag bytes; other fixed fields are one byte. A response matches queries for TYPE
 * sent to a resolver (FROM is "r") or an authoritative server ("a"). It echoes the question, so the pointer
 * c0 0c refers to the queried name and a few responses can answer any lookup. Matching responses are used in
 * rotation, except that a zone transfer gets them all. If FROM is "R" or "A", the rest is raw wire format
 * without the ID.
 *
 * A signature is valid if it starts with "v". The validator treats responses with the AD bit as secure.
 */
#pragma once

#include "agent/jobs/job.h"

struct servers {
	struct bytes smtp_replies, dns_responses;
};

/*
 * Runs `job` on a valid `request`. Checks that each SMTP command is a single line and that the whole result
 * decodes, so that one server cannot invalidate the results for others.
 */
void network_run_job(const struct servers *servers, job_fn *job, enum job type, const char *request);

/* Runs a tool from script_tools.h and checks that it prints only lines of printable ASCII. */
void network_run_tool(const struct servers *servers, const char *name, const char *request);
