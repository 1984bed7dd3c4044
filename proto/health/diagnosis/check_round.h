/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tracks which of the tests started by `meshctl check` are still running.
 *
 * Each test corresponds to a scheduler lane (task.h) and finishes when all results in that lane are newer
 * than the request. Some tests also wait for input that does not come from a job, such as a relay's report.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/diagnosis/path_check.h"

enum check_test {
	TEST_SERVER, /* this machine's MTA, its queue and the ingress */
	TEST_DNS,    /* the name servers of the pool and of the domains, and the other MX hosts */
	TEST_RELAYS, /* our relays */
	TEST_HOMES,  /* the homes of the friends for whom we relay */
	CHECK_TESTS
};

/* Zero-initialize before use. */
struct check_round {
	int64_t started_ms; /* when the round started (monotonic) */
	bool is_pending[CHECK_TESTS];
};

/* Starts a round at `now_ms`, restarting any round in progress. */
void check_round_start(struct check_round *round, int64_t now_ms);

/*
 * Marks finished tests. Run the monitors and path checks first. Returns true if the path checks must be
 * recomputed before the next call, because the server and DNS tests have just finished.
 */
bool check_round_run(struct check_round *round, const struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks);

/* Returns the stable name of `test`, as in JSON. Static storage. */
const char *check_test_name(enum check_test test);
