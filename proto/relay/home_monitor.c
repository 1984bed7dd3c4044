/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/home_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	PROBE_INTERVAL_MS = 60 * 1000,
	RETRY_FIRST_MS = 1000,
	RETRY_LAST_MS = 30 * 1000,
	FAILING_AFTER_MS = 15 * 1000, /* longer than the restart of an MTA */
	LISTED_AFTER_MS = 30 * 1000,  /* so that a VPN outage of 20 s takes no relay out of DNS */
	STUCK_MS = 1000,              /* a probe this old may be waiting for the kernel to repeat its SYN */
	RECOVERY_INTERVAL_MS = 20 * 1000,
	/*
	 * Entries in our beacon's list of unreachable homes: 5 KiB, which leaves space for its list of
	 * reached relays.
	 */
	UNREACHABLE_MAX = CARD_SERVES_MAX / 2,
};

void home_monitor_fini(struct home_monitor *monitor)
{
	free(monitor->list);
	free(monitor->unreachable);
	*monitor = (struct home_monitor){.count = 0};
}

static struct home_state *find_home(const struct home_monitor *monitor, const uint8_t member[KEY_SIZE])
{
	return sorted_find(monitor->list, monitor->count, sizeof *monitor->list, member, by_key);
}

const struct home_state *home_monitor_get(const struct home_monitor *monitor, const uint8_t member[KEY_SIZE])
{
	return find_home(monitor, member);
}

/* Rebuilds `unreachable`, the list of failing homes that goes into our beacon. */
static void list_unreachable(struct home_monitor *monitor)
{
	free(monitor->unreachable);
	monitor->unreachable = allocate(monitor->count + 1, KEY16_SIZE);
	monitor->unreachable_count = 0;
	for (unsigned i = 0; i < monitor->count && monitor->unreachable_count < UNREACHABLE_MAX; i++) {
		if (monitor->list[i].is_failing && monitor->list[i].has_failed_long)
			memcpy(monitor->unreachable[monitor->unreachable_count++],
			        monitor->list[i].target.member, KEY16_SIZE);
	}
}

static void probe_now(struct home_state *home, const struct context *ctx)
{
	home->next_probe_ms = ctx->now.mono_ms;
	home->backoff_ms = 0;
}

void home_monitor_set_targets(struct home_monitor *monitor, const struct context *ctx,
        const struct home_target *targets, unsigned count)
{
	struct home_state *list = allocate(count + 1, sizeof *list);

	for (unsigned i = 0; i < count; i++) {
		const struct home_state *old = find_home(monitor, targets[i].member);
		struct home_state *home = &list[i];

		*home = old != NULL ? *old : (struct home_state){.since_ms = ctx->now.mono_ms};
		if (!next_hop_equal(&home->target.next_hop, &targets[i].next_hop)) {
			probe_now(home, ctx);
			home->is_job_stale = home->job_id != 0;
		}
		home->target = targets[i];
	}
	free(monitor->list);
	monitor->list = list;
	monitor->count = count;
	list_unreachable(monitor);
}

/* Lets a new probe start beside the one in flight, whose result is then ignored. */
static void abandon_stuck_probe(struct home_state *home, const struct context *ctx)
{
	if (home->abandoned_job_id != 0 || ctx->now.mono_ms < home->probed_ms + STUCK_MS)
		return;
	home->abandoned_job_id = home->job_id;
	home->job_id = 0;
	home->is_job_stale = false;
}

void home_monitor_hint(struct home_monitor *monitor, const struct context *ctx, const struct address *address)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		struct home_state *home = &monitor->list[i];

		if (address->length != 0 && address_compare(&home->target.next_hop.address, address) != 0)
			continue;
		abandon_stuck_probe(home, ctx);
		home->may_have_failed = true;
		probe_now(home, ctx);
	}
}

void home_monitor_recheck(
        struct home_monitor *monitor, const struct context *ctx, const uint8_t member[KEY_SIZE])
{
	struct home_state *home = find_home(monitor, member);

	if (home == NULL)
		return;
	home->may_have_failed = true;
	probe_now(home, ctx);
}

/* Returns the time from which the home counts as failing, or NEVER_MS if it is good or unknown. */
static int64_t failing_from_ms(const struct home_state *home)
{
	return home->status == HOME_UNKNOWN || home->status == HOME_GOOD ? NEVER_MS
	                                                                 : home->since_ms + FAILING_AFTER_MS;
}

int64_t home_monitor_deadline(const struct home_monitor *monitor)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < monitor->count; i++) {
		const struct home_state *home = &monitor->list[i];

		if (home->job_id == 0)
			deadline_ms = min_ms(deadline_ms, home->next_probe_ms);
		if (!home->is_failing)
			deadline_ms = min_ms(deadline_ms, failing_from_ms(home));
	}
	return deadline_ms;
}

/* Recomputes `is_failing`, and logs when the home starts or stops failing. */
static void update_failing(struct home_monitor *monitor, struct context *ctx, struct home_state *home)
{
	static const char *const causes[HOME_STATUSES] = {[HOME_TEMPFAIL] = "deferred",
	        [HOME_WRONG_KEY] = "wrong-key",
	        [HOME_UNREACHABLE] = "unreachable"};
	bool is_failing = ctx->now.mono_ms >= failing_from_ms(home);

	if (is_failing == home->is_failing)
		return;
	context_event(ctx, &(struct event){.code = is_failing ? EVENT_HOME_DOWN : EVENT_HOME_UP,
	                           .member = home->target.member,
	                           .address = &home->target.next_hop.address,
	                           .cause = causes[home->status],
	                           .reason = home->reason});
	home->is_failing = is_failing;
	monitor->generation++;
	list_unreachable(monitor);
}

static void start_probe(struct context *ctx, struct home_state *home)
{
	struct job_request request = {.type = JOB_HOME_PROBE, .home_probe.next_hop = home->target.next_hop};

	home->job_id = context_start_job(ctx, &request);
	home->probed_ms = ctx->now.mono_ms;
}

void home_monitor_run(struct home_monitor *monitor, struct context *ctx)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		struct home_state *home = &monitor->list[i];

		if (home->job_id == 0 && ctx->now.mono_ms >= home->next_probe_ms)
			start_probe(ctx, home);
		update_failing(monitor, ctx, home);
	}
}

static void schedule_probe(struct home_state *home, const struct context *ctx, enum home_status status)
{
	home->backoff_ms =
	        status == HOME_GOOD ? 0 : backoff_next(home->backoff_ms, RETRY_FIRST_MS, RETRY_LAST_MS);
	home->next_probe_ms = ctx->now.mono_ms + (status == HOME_GOOD ? PROBE_INTERVAL_MS : home->backoff_ms);
}

/*
 * Counts a recovery. If the previous one was too recent, schedules a probe for the end of the rate limit
 * instead; that probe will count it.
 */
static void count_recovery(struct home_state *home, const struct context *ctx)
{
	if (ctx->now.mono_ms < home->next_recovery_ms) {
		home->next_probe_ms = home->next_recovery_ms;
		return;
	}
	home->may_have_failed = false;
	home->next_recovery_ms = ctx->now.mono_ms + RECOVERY_INTERVAL_MS;
	home->recoveries++;
}

static void store_probe(struct home_monitor *monitor, struct context *ctx, struct home_state *home,
        const struct home_probe_result *probe)
{
	bool was_good = home->status == HOME_GOOD, is_good = probe->status == HOME_GOOD;
	bool is_verified = is_good || probe->status == HOME_TEMPFAIL;

	if (is_verified && !next_hop_equal(&home->verified, &home->target.next_hop)) {
		home->verified = home->target.next_hop;
		monitor->generation++;
	}
	if (was_good != is_good || home->status == HOME_UNKNOWN) {
		home->since_ms = ctx->now.mono_ms;
		home->first_probed_ms = home->probed_ms;
	}
	home->has_failed_long = !is_good && ctx->now.mono_ms >= home->first_probed_ms + LISTED_AFTER_MS;
	if (home->status != probe->status)
		monitor->generation++;
	home->status = probe->status;
	memcpy(home->reason, probe->reason, sizeof home->reason);

	if (!was_good)
		home->may_have_failed = true;
	if (is_good && home->may_have_failed)
		count_recovery(home, ctx);
	update_failing(monitor, ctx, home);
	list_unreachable(monitor);
}

void home_monitor_on_result(
        struct home_monitor *monitor, struct context *ctx, const struct job_result *result)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		struct home_state *home = &monitor->list[i];

		claim_pending(&home->abandoned_job_id, result->id);
		if (!claim_pending(&home->job_id, result->id))
			continue;
		if (home->is_job_stale) {
			home->is_job_stale = false; /* the probe of the new next hop is due already */
			return;
		}
		schedule_probe(home, ctx, result->home_probe.status);
		/* A probe that could not run shows nothing about the home. */
		if (result->home_probe.status != HOME_UNKNOWN)
			store_probe(monitor, ctx, home, &result->home_probe);
		return;
	}
}
