/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Verdicts on messages: on the outcome of each as it ends, and on delays and averages after the run. Each
 * message that does not arrive needs a cause that the world shows, in every run.
 */
#pragma once

#include "tests/simulation/mail.h"

/* Counts of one seed, or the sum of many. */
struct tally {
	uint64_t messages;
	uint64_t outcomes[OUTCOME_COUNT];
	uint64_t routable;   /* messages with `was_routable` */
	uint64_t attempts;   /* by the senders of those */
	uint64_t transit_ms; /* of those, from writing to delivery */
	struct verdicts verdicts;
};

/* Returns a static description that reads after "a message was". */
const char *outcome_text(enum outcome outcome);

/* Judges the outcome that a message has just got. */
void outcome_judge(struct world *world, const struct mail *mail);

/* Counts the messages of a seed that has ended into `tally`. Judges delays and averages, unless it has
 * failed. */
void outcomes_check(struct world *world, struct tally *tally);

/* Adds `part` to `sum`. */
void tally_add(struct tally *sum, const struct tally *part);

/* Prints the table of messages by outcome, and the verdicts. */
void tally_print(const struct tally *tally);

/* Judges RULE_FEW_ATTEMPTS_OVERALL on the sum of a run. Prints what is wrong and returns false if it breaks.
 */
bool tally_check_attempts(struct tally *tally, bool is_partial);
