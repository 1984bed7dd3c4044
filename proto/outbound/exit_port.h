/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests whether an exit can connect out on port 25 (SPEC 8.15). Most providers block the port on a new VPS,
 * and the exit would then accept mail that it can never deliver.
 *
 * The test needs a remote mail server. A fixed target would get unwanted traffic from every exit and be a
 * single point of failure, so an exit only connects to hosts it would contact anyway: other members' relays,
 * the MX for its alert and notice addresses, and the MX for a friend's recipient. A lone VPS may start with
 * none of these, in which case its first recipient waits for the test.
 *
 * A recipient's MX may be down, so the last domain that responded is tried too. Until the port is known to be
 * open, each new recipient domain triggers another test.
 *
 * Task: JOB_EXIT_PORT.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/task.h"

enum {
	EXIT_PORT_FRESH_MS = 60 * 1000, /* a recipient triggers a new test if the result is older */
	EXIT_PORT_WAIT_MS = 4000,       /* use the previous result if the test takes longer */
};

/* Zeroed: not tested. Times are monotonic. */
struct exit_port_test {
	enum exit_port state;
	struct reason reason; /* why the port is considered blocked */
	int64_t tested_ms;    /* when the latest test ended; 0: never */
	/* The last domain whose MX responded, or else the first one tried; "": none. */
	struct domain_name known;
	struct domain_name recipient; /* the latest recipient domain to trigger a test */
	int64_t waiting_ms;           /* when the recipient started waiting; 0: none is waiting */
	uint64_t generation;          /* incremented when `state` changes */
};

/*
 * Starts a test unless there is a fresh result that applies to a recipient in `domain` ("": not a plain
 * domain). Returns true if the recipient must wait for a test.
 */
bool exit_port_test_if_needed(struct exit_port_test *test, const struct context *ctx, const char *domain);

/*
 * Adds the domains to try to `request`. `notice_address` is a friend's address for outage notices, or "". The
 * caller adds the relays.
 */
void exit_port_prepare(const struct exit_port_test *test, const struct context *ctx,
        const char *notice_address, struct exit_port_request *request);

/* Stores the result. A test that could not run changes nothing. Returns true if the port is open. */
bool exit_port_on_result(
        struct exit_port_test *test, const struct context *ctx, const struct job_result *result);
