/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Verdicts on the messages after a run. Some outcomes are always a bug. The others have a cause that the
 * world shows.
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
};

/* Counts the messages of a finished run into `tally`. Prints what is wrong and returns false if anything is.
 */
bool outcomes_check(const struct world *world, struct tally *tally);

/* Adds `part` to `sum`. */
void tally_add(struct tally *sum, const struct tally *part);

/* Prints the number of messages with each outcome. */
void tally_print(const struct tally *tally);

/* Prints what is wrong and returns false if a campaign had too many retries. */
bool tally_check(const struct tally *tally);
