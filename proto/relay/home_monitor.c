/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/home_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	FAILING_AFTER_MS = 15 * 1000, /* longer than an MTA restart */
	RECOVERY_INTERVAL_MS = 20 * 1000,
};

void home_monitor_fini(struct home_monitor *monitor)
{
	free(monitor->list);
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

static struct bytes subject_of(const struct home_state *home)
{
	return bytes_of(home->target.member, KEY_SIZE);
}

void home_monitor_set_targets(struct home_monitor *monitor, const struct context *ctx,
        const struct home_target *targets, unsigned count)
{
	struct home_state *list = allocate(count + 1, sizeof *list);
	struct subject *subjects = allocate(count + 1, sizeof *subjects);

	for (unsigned i = 0; i < count; i++) {
		const struct home_state *old = find_home(monitor, targets[i].member);
		struct home_state *home = &list[i];

		*home = old != NULL ? *old : (struct home_state){.since_ms = ctx->now.mono_ms};
		subjects[i] = (struct subject){
		        .name = bytes_of(targets[i].member, KEY_SIZE), .owner = targets[i].member};
		if (!next_hop_equal(&home->target.next_hop, &targets[i].next_hop))
			task_restart(ctx, JOB_HOME_PROBE, subjects[i].name);
		home->target = targets[i];
	}
	task_set_subjects(ctx, JOB_HOME_PROBE, subjects, count);
	free(subjects);
	free(monitor->list);
	monitor->list = list;
	monitor->count = count;
}

void home_monitor_on_path_change(
        struct home_monitor *monitor, const struct context *ctx, const struct address *address)
{
	for (unsigned i = 0; i < monitor->count; i++) {
		struct home_state *home = &monitor->list[i];

		if (address->length != 0 && address_compare(&home->target.next_hop.address, address) != 0)
			continue;
		home->may_have_failed = true;
		task_restart_if_stalled(ctx, JOB_HOME_PROBE, subject_of(home));
	}
}

void home_monitor_recheck(
        struct home_monitor *monitor, const struct context *ctx, const uint8_t member[KEY_SIZE])
{
	struct home_state *home = find_home(monitor, member);

	if (home == NULL)
		return;
	home->may_have_failed = true;
	task_refresh(ctx, JOB_HOME_PROBE, subject_of(home));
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

		if (!home->is_failing)
			deadline_ms = min_ms(deadline_ms, failing_from_ms(home));
	}
	return deadline_ms;
}

/* Recomputes `is_failing` and logs when the home starts or stops failing. */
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
}

bool home_monitor_prepare(
        const struct home_monitor *monitor, struct bytes member, struct job_request *request)
{
	const struct home_state *home = find_home(monitor, member.data);

	INVARIANT(home != NULL);
	request->home_probe.next_hop = home->target.next_hop;
	return true;
}

void home_monitor_run(struct home_monitor *monitor, struct context *ctx)
{
	for (unsigned i = 0; i < monitor->count; i++)
		update_failing(monitor, ctx, &monitor->list[i]);
}

/*
 * Counts a recovery. If the previous one was too recent, schedules a probe for the end of the rate limit
 * instead; that probe will count it.
 */
static void count_recovery(struct home_state *home, const struct context *ctx)
{
	if (ctx->now.mono_ms < home->next_recovery_ms) {
		task_schedule(ctx, JOB_HOME_PROBE, subject_of(home), home->next_recovery_ms);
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
	if (probe->size_limit != 0 && probe->size_limit != home->size_limit) {
		home->size_limit = probe->size_limit;
		monitor->generation++;
	}
	if (was_good != is_good || home->status == HOME_UNKNOWN)
		home->since_ms = ctx->now.mono_ms;
	if (home->status != probe->status)
		monitor->generation++;
	home->status = probe->status;
	home->reason = probe->reason;

	if (!was_good)
		home->may_have_failed = true;
	if (is_good && home->may_have_failed)
		count_recovery(home, ctx);
	update_failing(monitor, ctx, home);
}

bool home_monitor_on_result(struct home_monitor *monitor, struct context *ctx, struct bytes member,
        const struct job_result *result)
{
	struct home_state *home = find_home(monitor, member.data);

	INVARIANT(home != NULL);
	/* A probe that could not run shows nothing about the home. */
	if (result->home_probe.status != HOME_UNKNOWN)
		store_probe(monitor, ctx, home, &result->home_probe);
	return result->home_probe.status == HOME_GOOD;
}
