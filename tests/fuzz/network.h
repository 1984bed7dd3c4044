/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs the real jobs against servers that answer from the input. network.c takes the place of the sockets,
 * the threads, the TLS handshake and libunbound, so nothing is sent and nothing waits.
 *
 * Each SMTP server sends `smtp_replies`, one packet for each CRLF, and shows a TLS key whose pin is zeroes.
 *
 * `dns_responses` has one section for each response, in a form that stays valid when bytes are added or lost:
 *
 *   TYPE FROM FLAGS RECORD||RECORD...
 *   RECORD = SECTION TYPE OWNER_LENGTH OWNER RDATA
 *
 * FLAGS are the two bytes of the header; the other fixed fields have one byte. The response answers queries
 * for TYPE to a resolver (FROM is "r") or to an authoritative server ("a"), and repeats their question. So
 * the pointer c0 0c stands for the name that was asked, and a few responses make a whole DNS. Responses for
 * the same queries take turns; a transfer gets them all. After "R" or "A" comes wire format, without the ID.
 *
 * A signature is valid if it begins with "v". The validator takes a response with the AD bit as secure.
 */
#pragma once

#include "agent/jobs/job.h"

struct servers {
	struct bytes smtp_replies, dns_responses;
};

/*
 * Runs `job` with the lines of `request`, which must be valid. Checks that each SMTP command is one line, and
 * that meshd understands all of the result: no server may spoil it for the other entries of a request.
 */
void network_run_job(const struct servers *servers, job_fn *job, enum job type, const char *request);

/* Runs a tool of script_tools.h, and checks that it prints only lines of printable ASCII. */
void network_run_tool(const struct servers *servers, const char *name, const char *request);
