/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/relay_reporter.h"

enum channel { CHANNEL_ACCEPT_STATUS, CHANNEL_QUEUE, CHANNEL_QUEUE_LOSS };

struct report_source {
	const struct routes *routes;
	const struct route_inputs *inputs;
	const struct unclaimed_domains *unclaimed;
};

/* Returns the status of a domain whose member has passed route_policy_check_member(). */
static enum accept_status domain_status(const struct context *ctx, const struct routes *routes,
        const struct mx_monitor *mx_monitor, const struct member *member, const char *domain)
{
	const struct mx_status *mx = mx_monitor_get(mx_monitor, domain);
	enum accept_status status = route_policy_check_domain(ctx, mx, member, domain);
	const struct route *route = routes_find(routes, domain);
	const struct route_owner *owner = routes_find_owner(routes, member->key);

	/* After a restart, a stored route carries mail even if no MX lookup succeeds. */
	if (status == ACCEPT_MX_UNKNOWN && routes_find_owned(routes, domain, member->key) != NULL &&
	        route_state_is_leased(route->state))
		status = ACCEPT_OK;
	if (status != ACCEPT_OK)
		return status;
	if (route == NULL) {
		bool is_full = owner != NULL && owner->route_count >= route_policy_route_limit(ctx->settings);

		return is_full ? ACCEPT_TOO_MANY_DOMAINS : ACCEPT_MX_UNKNOWN;
	}
	if (route->state == ROUTE_ON_HOLD)
		return ACCEPT_ON_HOLD;
	return route->state == ROUTE_OVER_QUOTA ? ACCEPT_OVER_QUOTA : ACCEPT_OK;
}

enum accept_status relay_reporter_accept_status(const struct context *ctx, const struct routes *routes,
        const struct mx_monitor *mx_monitor, const struct member *member, const char *domain)
{
	enum accept_status status = route_policy_check_member(ctx, member);

	return status != ACCEPT_OK ? status : domain_status(ctx, routes, mx_monitor, member, domain);
}

/* Returns true if the route has outlived its claim although the MX is unchanged, as after a restore. */
static bool has_lost_claim(
        const struct report_source *source, const struct route *route, const struct member *friend)
{
	if (route->is_confirmed || !route_is_owned_by(route, friend->key))
		return false;
	const struct mx_status *mx = mx_monitor_get(source->inputs->mx, route->domain);

	return mx != NULL && mx_points_to_member(mx, friend->key) &&
	       !domains_contain(friend->domains, route->domain);
}

/* Lists up to `limit` unclaimed domains whose MX points to `friend`. Returns their number. */
static unsigned list_unclaimed(const struct report_source *source, const struct member *friend,
        struct accept_entry *entries, unsigned limit)
{
	unsigned count = 0;

	for (unsigned i = 0; i < source->unclaimed->found_count && count < limit; i++) {
		const struct unclaimed_domain *found = &source->unclaimed->found[i];
		const char *domain = found->name.text;

		if (unclaimed_domain_points_to(found, friend->key) &&
		        !domains_contain(friend->domains, domain) &&
		        routes_find(source->routes, domain) == NULL)
			entries[count++] = (struct accept_entry){text_bytes(domain), ACCEPT_UNCLAIMED};
	}
	for (unsigned i = 0; i < source->routes->count && count < limit; i++) {
		const struct route *route = &source->routes->list[i];

		if (has_lost_claim(source, route, friend))
			entries[count++] = (struct accept_entry){text_bytes(route->domain), ACCEPT_UNCLAIMED};
	}
	return count;
}

static void send_accept_status(const struct report_source *source, struct context *ctx, struct feed *feed,
        struct peer *peer, const struct member *friend)
{
	enum accept_status member_status = route_policy_check_member(ctx, friend);
	struct accept_entry entries[LIST_ENTRIES_MAX];
	struct message message = {.type = MESSAGE_ACCEPT_STATUS, .entries = entries};
	struct bytes domains = friend->domains, domain;
	size_t ignored_bytes = domains.length - friend->card.domains.length; /* over the quota (SPEC 7.2) */

	while (message.count < LIST_ENTRIES_MAX && domains_next(&domains, &domain)) {
		enum accept_status status = member_status;

		if (status == ACCEPT_OK && domains.length < ignored_bytes)
			status = ACCEPT_TOO_MANY_DOMAINS;
		else if (status == ACCEPT_OK)
			status = domain_status(
			        ctx, source->routes, source->inputs->mx, friend, domain_name_of(domain).text);
		if (status != ACCEPT_OK)
			entries[message.count++] = (struct accept_entry){domain, status};
	}
	if (member_status == ACCEPT_OK)
		message.count += list_unclaimed(
		        source, friend, entries + message.count, LIST_ENTRIES_MAX - message.count);
	feed_send_if_changed(feed, CHANNEL_ACCEPT_STATUS, ctx, peer, &message);
}

static struct queue_entry entry_of_stats(const struct queue_stats *queued)
{
	return (struct queue_entry){
	        .domain = text_bytes(queued->domain),
	        .count = queued->count,
	        .kib = queued->kib,
	        .oldest_s = queued->oldest_s > 0 ? (uint64_t)queued->oldest_s : 0,
	        .reason = text_bytes(queued->reason.text),
	        .deferral = (uint8_t)queued->deferral,
	        .reply_code = queued->reply_code,
	};
}

/* Returns true if the home responds to our probes but would not accept mail. */
static bool is_refusing(const struct home_state *home)
{
	return home->status == HOME_TEMPFAIL || home->status == HOME_WRONG_KEY;
}

static struct queue_entry entry_of_probe(const struct home_state *home)
{
	return (struct queue_entry){
	        .domain = text_bytes(home->target.domain),
	        .reason =
	                text_bytes(home->reason.failure != FAILURE_NONE ? failure_names[home->reason.failure]
	                                                                : home->reason.text),
	        .deferral = home->status == HOME_WRONG_KEY ? DEFERRAL_CONNECTION : DEFERRAL_REPLY,
	};
}

static void send_queue(const struct report_source *source, struct context *ctx, struct feed *feed,
        struct peer *peer, const struct member *friend)
{
	const struct queue_monitor *queue = source->inputs->queue;
	const struct home_state *home = home_monitor_get(source->inputs->homes, friend->key);
	struct queue_quota quota = settings_queue_quota(ctx->settings, friend->key);
	struct queue_entry entries[LIST_ENTRIES_MAX];
	struct message message = {.type = MESSAGE_QUEUE,
	        .lifetime_s = queue->lifetime_s,
	        .quota_messages = quota.messages,
	        .quota_mib = quota.mib,
	        .is_home_failing = home != NULL && home->is_failing,
	        .entries = entries};

	for (unsigned i = 0; i < queue->count && message.count < LIST_ENTRIES_MAX; i++) {
		if (routes_find_owned(source->routes, queue->list[i].domain, friend->key) != NULL)
			entries[message.count++] = entry_of_stats(&queue->list[i]);
	}
	/* If the home refuses our probes, report that even while no mail is queued for it. */
	if (message.count == 0 && home != NULL && is_refusing(home))
		entries[message.count++] = entry_of_probe(home);
	/* An empty report says that nothing is queued, so send one only after a successful queue listing. */
	if (message.count > 0 || message.is_home_failing || (queue->listed_ms != 0 && !queue->is_failing))
		feed_send_if_changed(feed, CHANNEL_QUEUE, ctx, peer, &message);
}

static void send_queue_loss(const struct report_source *source, struct context *ctx, struct feed *feed,
        struct peer *peer, const struct member *friend)
{
	const struct queue_monitor *queue = source->inputs->queue;
	struct message message = {.type = MESSAGE_QUEUE_LOSS, .lost_s = (uint64_t)queue->lost_s};

	if (queue->lost_s == 0)
		return;
	for (unsigned i = 0; i < queue->lost_count; i++) {
		if (routes_find_owned(source->routes, queue->lost[i].domain, friend->key) != NULL)
			message.total += (uint32_t)queue->lost[i].count;
	}
	feed_send_if_changed(feed, CHANNEL_QUEUE_LOSS, ctx, peer, &message);
}

static void send_reports(const void *source, struct context *ctx, struct feed *feed, struct peer *peer,
        const struct member *friend)
{
	send_accept_status(source, ctx, feed, peer, friend);
	send_queue(source, ctx, feed, peer, friend);
	send_queue_loss(source, ctx, feed, peer, friend);
}

void relay_reporter_run(struct feeds *feeds, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct route_inputs *inputs,
        const struct unclaimed_domains *unclaimed)
{
	struct feed_source source = {
	        .version = routes->generation + routes->input_generation + unclaimed->generation,
	        .is_subscriber = feed_is_for_member,
	        .send = send_reports,
	        .data = &(struct report_source){routes, inputs, unclaimed},
	};

	feeds_run(feeds, ctx, peers, inputs->members, &source);
}
