/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A campaign: many seeds, whose counts are added up. Each runs in a child process, so that a crash ends only
 * that seed.
 */
#pragma once

#include <sys/types.h>

#include "tests/simulation/simulation.h"

enum {
	EXIT_TROUBLE = 2, /* wrong usage, or no child process */
	CAMPAIGN_JOBS_MAX = 64,
};

/* All zeroes, with `jobs` set, is a campaign that has not begun. */
struct campaign {
	unsigned jobs; /* seeds that run at a time */
	struct child {
		pid_t pid;
		struct simulation_options options;
		int tally_fd; /* the read end of a pipe */
	} children[CAMPAIGN_JOBS_MAX];
	unsigned child_count;
	uint64_t started, failed;
	struct tally tally; /* of the seeds that have ended */
};

/*
 * Starts one seed, and waits until there is room for the next. For a seed that fails without sabotage, prints
 * the command that replays it. `options->only` must live until campaign_wait() returns.
 */
void campaign_start(struct campaign *campaign, const struct simulation_options *options);

/* Waits until all seeds have ended. */
void campaign_wait(struct campaign *campaign);
