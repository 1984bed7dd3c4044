/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/friend_removal_warnings.h"

#include "proto/health/path_check.h"
#include "proto/membership/trust_graph.h"

enum { GOSSIP_MS = 15000 }; /* for a new session to bring the cards of the other members */

static void check_friends(struct survey *survey)
{
	for (unsigned i = 0; i < survey->settings->friend_count; i++) {
		const struct member *friend = survey_friend_at(survey, i);

		if (friend != NULL && friend->has_left)
			survey_add(survey, FINDING_FRIEND_REMOVED_US, friend->key, NULL);
	}
}

static void check_queued_mail(struct survey *survey)
{
	const struct health_inputs *inputs = survey->inputs;

	for (unsigned i = 0; i < inputs->queue->count; i++) {
		const struct queue_stats *queued = &inputs->queue->list[i];
		const struct route *route = routes_find(inputs->routes, queued->domain);
		const struct home_state *home;
		struct finding *finding;

		if (route == NULL || settings_former(survey->settings, route->member) == NULL)
			continue;
		home = home_monitor_get(inputs->home_monitor, route->member);
		if (home == NULL || !home->is_failing)
			continue;
		finding = survey_add(survey, FINDING_FORMER_FRIEND_AWAY, route->member, &home->reason);
		finding_set_name(finding->domain, queued->domain);
		finding->count = queued->count;
	}
}

static bool has_domain_in_pool(const struct survey *survey)
{
	for (unsigned i = 0; i < survey->checks->count; i++) {
		if (!health_uses_no_pool(survey->ctx, survey->inputs, survey->checks->list[i].domain))
			return true;
	}
	return false;
}

/* Tests whether we know a friend's card, and no session is so new that cards are still coming. */
static bool knows_members(const struct survey *survey)
{
	bool has_card = false;

	for (unsigned i = 0; i < survey->settings->friend_count; i++) {
		const struct member *friend = survey_friend_at(survey, i);
		const struct peer *peer =
		        friend != NULL ? peers_up(survey->inputs->peers, friend->key) : NULL;

		if (peer != NULL && survey->ctx->now.mono_ms < peer->opened_ms + GOSSIP_MS)
			return false;
		has_card |= friend != NULL && member_has_card(friend);
	}
	return has_card;
}

/* The name servers go on answering for 14 days (SPEC 7.5), so no other test would fail until then. */
static void check_path_to_publishers(struct survey *survey)
{
	const struct delegation *delegation = survey->inputs->delegation;

	if (survey->settings->publish || delegation->count == 0 || !has_domain_in_pool(survey))
		return;
	if (knows_members(survey) &&
	        !trust_graph_has_path(survey->inputs->members, delegation_publishers(delegation)))
		finding_set_name(survey_add(survey, FINDING_NO_PATH_TO_PUBLISHERS, NULL, NULL)->pool,
		        delegation->list[0].pool);
}

void friend_removal_warnings_add(struct survey *survey)
{
	check_friends(survey);
	check_queued_mail(survey);
	check_path_to_publishers(survey);
}
