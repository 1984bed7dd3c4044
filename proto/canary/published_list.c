/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/canary/published_list.h"

enum standing standing_of(const struct trial *trial)
{
	enum canary_outcome outcome = trial->series.last.outcome;

	if (!trial_has_failed(trial))
		return trial->has_passed || trial->is_untestable ? STANDING_TRUSTED : STANDING_NEW;
	if (outcome == CANARY_UNREACHABLE || outcome == CANARY_WRONG_TLS_KEY || outcome == CANARY_DEFERRED)
		return STANDING_CLOSED;
	return trial->series.has_two_witnesses ? STANDING_HARMFUL : STANDING_SUSPECT;
}

/* Lists up to `limit` candidates of one standing, and returns how many. */
static unsigned list_some(
        struct candidate *candidates, unsigned count, enum standing standing, unsigned limit)
{
	unsigned listed = 0;

	for (unsigned i = 0; i < count && listed < limit; i++) {
		if (candidates[i].standing == standing) {
			candidates[i].is_listed = true;
			listed++;
		}
	}
	return listed;
}

void published_list_choose(struct candidate *candidates, unsigned count)
{
	unsigned wanted = (count + 1) / 2;
	unsigned listed, doubtful_max;

	for (unsigned i = 0; i < count; i++)
		candidates[i].is_listed = false;
	listed = list_some(candidates, count, STANDING_TRUSTED, count);
	if (listed < wanted)
		listed += list_some(candidates, count, STANDING_NEW, count);
	/*
	 * If no relay is trusted or new, list all closed and suspect ones; otherwise only enough to reach
	 * half.
	 */
	doubtful_max = listed == 0 ? count : wanted;
	if (listed < doubtful_max)
		listed += list_some(candidates, count, STANDING_CLOSED, doubtful_max - listed);
	if (listed < doubtful_max)
		listed += list_some(candidates, count, STANDING_SUSPECT, doubtful_max - listed);
	if (listed < wanted)
		list_some(candidates, count, STANDING_HARMFUL, listed == 0 ? count : wanted - listed);
}
