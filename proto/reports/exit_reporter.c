/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/exit_reporter.h"

static void add_names(struct exit_report *report, const struct context *ctx)
{
	const struct exit_names_result *found = task_get(ctx, JOB_EXIT_NAMES, NO_SUBJECT)->value;

	if (found == NULL)
		return;
	report->names = (uint8_t)found->names;
	report->helo = domain_name_of(text_bytes(found->helo));
	report->ptr = domain_name_of(text_bytes(found->ptr));
}

static void add_usage(struct exit_report *report, const struct context *ctx, const struct exit_inputs *inputs,
        const uint8_t *friend)
{
	if (friend != NULL) {
		report->used = outbound_policy_used(inputs->policy, ctx, friend);
		report->provoked = outbound_policy_provoked(inputs->policy, ctx, friend);
		return;
	}
	for (unsigned i = 0; i < ctx->settings->friend_count; i++)
		report->used += outbound_policy_used(inputs->policy, ctx, ctx->settings->friends[i].key);
}

/* Adds one sender domain. The reason is that of the oldest policy deferral, or else of the oldest mail. */
static void add_stuck_domain(struct exit_report *report, const struct queue_stats *stats)
{
	bool is_oldest = report->stuck == 0 || stats->oldest_s < report->stuck_oldest_s;
	bool is_oldest_by_policy =
	        stats->policy_count > 0 &&
	        (report->policy_count == 0 || stats->policy_oldest_s < report->policy_oldest_s);

	if (is_oldest)
		report->stuck_oldest_s = (uint32_t)stats->oldest_s;
	if (is_oldest_by_policy)
		report->policy_oldest_s = stats->policy_oldest_s;
	if (is_oldest_by_policy || (is_oldest && report->policy_count == 0))
		report->stuck_reason = reason_as_text(stats->reason);
	report->stuck += (uint32_t)stats->count;
	report->policy_count += stats->policy_count;
	report->has_held_mail |= stats->deferral == DEFERRAL_HELD;
}

/* Bounces are skipped: a null sender cannot be attributed to a friend, and no one is waiting for them. */
static void add_stuck_mail(
        struct exit_report *report, const struct exit_inputs *inputs, const uint8_t *friend)
{
	for (unsigned i = 0; i < inputs->queue->outbound_count; i++) {
		const struct queue_stats *stats = &inputs->queue->outbound[i];

		if (strcmp(stats->domain, NULL_SENDER_DOMAIN) == 0)
			continue;
		if (friend != NULL && routes_find_owned(inputs->routes, stats->domain, friend) == NULL)
			continue;
		add_stuck_domain(report, stats);
	}
}

/* Null-sender mail may be anyone's, but it needs the friend's SPF pass only if we greet with a name for it.
 */
static bool is_drained(const struct exit_report *report, const struct context *ctx,
        const struct exit_inputs *inputs, const uint8_t friend[KEY_SIZE])
{
	const struct queue_result *listing = task_get(ctx, JOB_QUEUE, NO_SUBJECT)->value;

	if (listing == nullptr || inputs->queue->is_failing || report->stuck > 0 ||
	        routes_find_owner(inputs->routes, friend) == nullptr)
		return false;
	for (unsigned i = 0; i < listing->senders.count; i++) {
		const char *domain = listing->senders.names[i];

		if (strcmp(domain, NULL_SENDER_DOMAIN) == 0 && report->bounce_helo != BOUNCE_HELO_LITERAL)
			return false;
		if (routes_find_owned(inputs->routes, domain, friend) != nullptr)
			return false;
	}
	return true;
}

struct exit_report exit_reporter_describe(
        const struct context *ctx, const struct exit_inputs *inputs, const uint8_t *friend)
{
	const struct settings *settings = ctx->settings;
	struct exit_report report = {
	        .port = (uint8_t)inputs->policy->port.state,
	        .source = settings->public4,
	        .carries_bounces = settings->outbound_bounces,
	        .limit = settings_is_exit(settings) ? settings->outbound_limit : 0,
	};

	add_names(&report, ctx);
	if (friend != NULL && report.helo.text[0] != '\0')
		report.bounce_helo =
		        (uint8_t)outbound_policy_bounce_helo(inputs->routes, friend, report.helo.text);
	add_usage(&report, ctx, inputs, friend);
	add_stuck_mail(&report, inputs, friend);
	report.is_drained = friend != nullptr && is_drained(&report, ctx, inputs, friend);
	return report;
}

static void send_report(const void *inputs, struct context *ctx, struct feed *feed, struct peer *peer,
        const struct member *friend)
{
	struct message message = {
	        .type = MESSAGE_EXIT_STATUS, .exit = exit_reporter_describe(ctx, inputs, friend->key)};

	feed_send_if_changed(feed, 0, ctx, peer, &message);
}

void exit_reporter_run(struct exit_reporter *reporter, struct context *ctx, const struct peers *peers,
        const struct exit_inputs *inputs)
{
	const struct outbound_policy *policy = inputs->policy;
	struct feed_source source = {
	        .is_subscriber = feed_is_for_member, .send = send_report, .data = inputs};

	reporter->was_enabled |= settings_is_exit(ctx->settings);
	if (!reporter->was_enabled)
		return;
	source.version = ctx->settings_generation + policy->generation + policy->port.generation +
	                 inputs->queue->generation + inputs->routes->generation +
	                 (uint64_t)task_get(ctx, JOB_EXIT_NAMES, NO_SUBJECT)->value_ms;
	feeds_run(&reporter->feeds, ctx, peers, inputs->members, &source);
}
