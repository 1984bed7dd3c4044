/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Checks each message's outcome when it finishes, and delays and averages after the run. Every undelivered
 * message must be explained by something that happened in the simulation.
 */
#pragma once

#include "tests/simulation/mail.h"

/* Counts of one seed, or the sum of many. */
struct tally {
	uint64_t messages;
	uint64_t outcomes[OUTCOME_COUNT];
	uint64_t routable;   /* messages with `was_routable` */
	uint64_t attempts;   /* sender attempts for routable messages */
	uint64_t transit_ms; /* total delivery time of routable messages */
	struct rule_counts rule_counts;
};

/* Returns a static phrase that completes "a message was ...". */
const char *outcome_text(enum outcome outcome);

/* Checks a message's final outcome. */
void outcome_check_message(struct world *world, const struct mail *mail);

/*
 * Adds a finished seed's messages to `tally`. Also checks delays and averages, unless the seed already
 * failed.
 */
void outcomes_check(struct world *world, struct tally *tally);

/* Adds `part` to `sum`. */
void tally_add(struct tally *sum, const struct tally *part);

/* Prints the table of messages by outcome, and the verdicts. */
void tally_print(const struct tally *tally);

/* Checks RULE_FEW_ATTEMPTS_OVERALL across all seeds. Prints the violation and returns false on failure. */
bool tally_check_attempts(struct tally *tally, bool is_partial);
