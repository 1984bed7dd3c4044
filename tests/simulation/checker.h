/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The judge: what must hold, whatever people, fate and liars do. It knows letters and DNS only.
 */
#pragma once

#include "tests/simulation/messages.h"

struct request {
	uint64_t seed;
	unsigned nodes; /* 0: as the seed likes */
	double days;    /* the same */
	bool trace;
	bool digest; /* print a hash of all effects: a refactoring must not change it */
};

/* What came of one seed, or of many. */
struct tally {
	uint64_t letters, happened;
	uint64_t ready, tries; /* those whose owner had set up everything, and how often these were tried
	                          while his DNS answered */
	uint64_t fates[FATE_COUNT];
	uint64_t hours_ms; /* from writing to the mailbox, all together */
	uint64_t moved;    /* letters to domains that had moved less than a day before */
};

/* Runs one seed, and says what is wrong. False: something is. */
bool judge_seed(const struct request *request, struct tally *tally);

/* What may happen to a few letters of a whole campaign. */
bool judge_campaign(const struct tally *tally);
void tally_tell(const struct tally *tally);
