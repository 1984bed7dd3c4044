/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Check round: which of the tests that `meshctl check` has started are still under way.
 *
 * Each test is a lane of the scheduler (task.h), which knows when all its results are newer than the request.
 * Some tests also wait for what no job brings, such as a relay's report.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/path_check.h"

enum check_test {
	TEST_SERVER, /* this machine's MTA, its queue and the ingress */
	TEST_DNS,    /* the name servers of the pool and of the domains, and the other MX hosts */
	TEST_RELAYS, /* our relays */
	TEST_HOMES,  /* the homes of the friends for whom we relay */
	CHECK_TESTS
};

/* All zeroes: no test is under way. */
struct check_round {
	int64_t started_ms; /* monotonic */
	bool is_pending[CHECK_TESTS];
};

/* Begins a round at `now_ms`. One that is under way begins anew. */
void check_round_start(struct check_round *round, int64_t now_ms);

/* Notes the tests that have ended. Run the monitors and `checks` first. */
void check_round_run(struct check_round *round, const struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks);

/* Returns the stable name of `test`, as in JSON. Static storage. */
const char *check_test_name(enum check_test test);
