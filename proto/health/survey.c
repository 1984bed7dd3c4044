/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/survey.h"

#include "proto/util/alloc.h"

struct finding *survey_put(struct survey *survey, struct finding finding)
{
	struct finding *slot = &survey->discarded;
	/* After a long outage every relay reports expired mail, and the owner needs all the counts. */
	unsigned limit = finding.code == FINDING_MAIL_EXPIRED ? WARNINGS_MAX / 4 : WARNINGS_PER_CODE_MAX;

	if (survey->count < WARNINGS_MAX && survey->per_code[finding.code] < limit) {
		slot = array_add(&survey->list, &survey->count, sizeof *slot);
		survey->per_code[finding.code]++;
	}
	*slot = finding;
	return slot;
}

struct finding *survey_add(
        struct survey *survey, enum finding_code code, const uint8_t *member, const struct reason *reason)
{
	return survey_put(survey, finding_make(code, member, reason));
}

bool survey_has_lasted(const struct survey *survey, int64_t since_ms, int64_t duration_ms)
{
	return since_ms != 0 && survey->ctx->now.mono_ms > since_ms + duration_ms;
}

const struct member *survey_friend_at(const struct survey *survey, unsigned index)
{
	const struct member *member =
	        members_find(survey->inputs->members, survey->settings->friends[index].key);

	return member != NULL && member_is_friend(member) ? member : NULL;
}

bool survey_has_left(const struct survey *survey, const struct member *member)
{
	bool offers_nothing =
	        member_has_card(member) && !member->card.relays && member->card.domains.length == 0;
	bool is_draining = member_has_beacon(member) && member->beacon.draining;

	return offers_nothing && is_draining && peers_up(survey->inputs->peers, member->key) == NULL;
}
