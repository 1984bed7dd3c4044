/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A campaign runs many seeds and sums their results. Each seed runs in a child process to isolate crashes.
 */
#pragma once

#include <sys/types.h>

#include "tests/simulation/simulation.h"

enum {
	EXIT_ERROR = 2, /* usage or system error */
	CAMPAIGN_JOBS_MAX = 64,
};

/* Zero-initialize, then set `jobs`. */
struct campaign {
	unsigned jobs; /* seeds that run at a time */
	struct child {
		pid_t pid;
		struct simulation_options options;
		int tally_fd; /* the read end of a pipe */
	} children[CAMPAIGN_JOBS_MAX];
	unsigned child_count;
	uint64_t started, failed;
	struct tally tally; /* sum over finished seeds */
};

/*
 * Starts one seed and waits for a free job slot. Prints a replay command for each seed that fails
 * unexpectedly. `options->only` must stay valid until campaign_wait() returns.
 */
void campaign_start(struct campaign *campaign, const struct simulation_options *options);

/* Waits until all seeds have ended. */
void campaign_wait(struct campaign *campaign);
