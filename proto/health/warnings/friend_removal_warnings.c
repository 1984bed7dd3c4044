/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/warnings/friend_removal_warnings.h"

#include "proto/health/diagnosis/path_check.h"
#include "proto/membership/trust_graph.h"

enum { GOSSIP_MS = 15000 }; /* time for a new session to sync the member cards */

static void check_friends(struct warning_scan *scan)
{
	for (unsigned i = 0; i < scan->settings->friend_count; i++) {
		const struct member *friend = scan_friend_at(scan, i);

		if (friend != NULL && friend->has_left)
			warning_add(scan, FINDING_FRIEND_REMOVED_US, friend->key, NULL);
	}
}

static void check_queued_mail(struct warning_scan *scan)
{
	const struct health_inputs *inputs = scan->inputs;

	for (unsigned i = 0; i < inputs->queue->count; i++) {
		const struct queue_stats *queued = &inputs->queue->list[i];
		const struct route *route = routes_find(inputs->routes, queued->domain);
		const struct home_state *home;
		struct finding *finding;

		if (route == NULL || settings_former(scan->settings, route->member) == NULL)
			continue;
		home = home_monitor_get(inputs->home_monitor, route->member);
		if (home == NULL || !home->is_failing)
			continue;
		finding = warning_add(scan, FINDING_FORMER_FRIEND_AWAY, route->member, &home->reason);
		finding_set_name(finding->domain, queued->domain);
		finding->count = queued->count;
	}
}

static bool has_domain_in_pool(const struct warning_scan *scan)
{
	for (unsigned i = 0; i < scan->checks->count; i++) {
		if (!health_uses_no_pool(scan->ctx, scan->inputs, scan->checks->list[i].domain))
			return true;
	}
	return false;
}

/* Returns true if we have at least one friend's card and no new session is still syncing cards. */
static bool is_membership_synced(const struct warning_scan *scan)
{
	bool has_card = false;

	for (unsigned i = 0; i < scan->settings->friend_count; i++) {
		const struct member *friend = scan_friend_at(scan, i);
		const struct peer *peer = friend != NULL ? peers_up(scan->inputs->peers, friend->key) : NULL;

		if (peer != NULL && scan->ctx->now.mono_ms < peer->opened_ms + GOSSIP_MS)
			return false;
		has_card |= friend != NULL && member_has_card(friend);
	}
	return has_card;
}

/*
 * Warns if we have no trust path to a publisher. No other check would notice, because our name stays in the
 * pool for another 14 days (SPEC 7.5).
 */
static void check_path_to_publishers(struct warning_scan *scan)
{
	const struct delegation *delegation = scan->inputs->delegation;

	if (scan->settings->publish || delegation->count == 0 || !has_domain_in_pool(scan))
		return;
	if (is_membership_synced(scan) &&
	        !trust_graph_has_path(scan->inputs->members, delegation_publishers(delegation)))
		finding_set_name(warning_add(scan, FINDING_NO_PATH_TO_PUBLISHERS, NULL, NULL)->pool,
		        delegation->list[0].pool);
}

void friend_removal_warnings_add(struct warning_scan *scan)
{
	check_friends(scan);
	check_queued_mail(scan);
	check_path_to_publishers(scan);
}
