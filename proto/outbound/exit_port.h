/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An exit's test of its outgoing port 25 (SPEC 8.15). Most providers block that port at a new VPS, and the
 * exit would then accept mail that can never leave.
 *
 * The test needs another mail server. A fixed one, such as a large provider's, would be bothered by every
 * exit, and every exit would depend on it. So an exit connects only where it would connect anyway: to other
 * members' relays, to the MX of an address that gets its alerts or notices, and to the MX of a friend's
 * recipient. A lone VPS may know none of these at first. Its first recipient then waits for the test.
 *
 * A recipient's MX may be dead. So the domain that has answered last is tried too, and while the port is not
 * known to be open, each recipient in another domain gets a test of its own.
 *
 * Task: JOB_EXIT_PORT.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/task.h"

enum {
	EXIT_PORT_FRESH_MS = 60 * 1000, /* a recipient is decided by a result that is no older */
	EXIT_PORT_WAIT_MS = 4000,       /* or by the last one, if the test takes longer than this */
};

/* All zeroes: not tested. Times are monotonic. */
struct exit_port_test {
	enum exit_port state;
	struct reason reason; /* if EXIT_PORT_BLOCKED */
	int64_t tested_ms;    /* when the latest test ended; 0: none has */
	/* Its MX has answered last; if none ever has, it was tried first. "": none. */
	struct domain_name known;
	struct domain_name recipient; /* the latest domain that has begun a test */
	int64_t waiting_ms;           /* since when that recipient waits for it; 0: it does not */
	uint64_t generation;          /* changes with `state` */
};

/*
 * Begins a test, unless `state` can decide on a recipient in `domain` ("": not a plain domain). Returns true
 * if the recipient is to wait for a test.
 */
bool exit_port_test_if_needed(struct exit_port_test *test, const struct context *ctx, const char *domain);

/*
 * Adds the domains to try. `notice_address` is a mail address at which a friend gets our notices, or "". The
 * caller adds the relays.
 */
void exit_port_prepare(const struct exit_port_test *test, const struct context *ctx,
        const char *notice_address, struct exit_port_request *request);

/* Stores the result. A test that could not run changes nothing. Returns true if the port is open. */
bool exit_port_on_result(
        struct exit_port_test *test, const struct context *ctx, const struct job_result *result);
