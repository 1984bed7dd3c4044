/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Verdicts on the messages after a run. Some outcomes are always a bug. Others are unavoidable now and then,
 * and are bounded over a whole campaign of seeds.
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
	uint64_t after_move; /* messages to a domain on the day after it had moved */
};

/* Counts the messages of a finished run into `tally`. Prints what is wrong and returns false if anything is.
 */
bool outcomes_check(const struct world *world, struct tally *tally);

/* Adds `part` to `sum`. */
void tally_add(struct tally *sum, const struct tally *part);

/* Prints the number of messages with each outcome. */
void tally_print(const struct tally *tally);

/* Prints what is wrong and returns false if a campaign had too many bounces, strays or retries. */
bool tally_check(const struct tally *tally);
