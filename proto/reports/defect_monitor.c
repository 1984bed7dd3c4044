/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/defect_monitor.h"

enum {
	CONTROL_RELAYS_MAX = 3, /* how many other relays are probed to test our outbound port 25 */
	PROBE_INTERVAL_MS = 2 * 60 * 1000,
};

void defect_monitor_fini(struct defect_monitor *monitor)
{
	feeds_fini(&monitor->feeds);
}

void defect_monitor_refresh(struct defect_monitor *monitor)
{
	monitor->next_audit_ms = 0;
	monitor->next_probe_ms = 0;
}

/* --- Settings --- */

static bool is_audited(const struct settings *settings)
{
	return settings->relay && !settings->observe;
}

static int64_t audit_due_ms(const struct defect_monitor *monitor, const struct context *ctx)
{
	return is_audited(ctx->settings) && monitor->audit_job == 0 ? monitor->next_audit_ms : NEVER_MS;
}

static void set_audited(struct defect_monitor *monitor, const struct defects *found)
{
	if (memcmp(&monitor->audited, found, sizeof *found) == 0)
		return;
	monitor->audited = *found;
	monitor->generation++;
}

static void run_audit(struct defect_monitor *monitor, struct context *ctx)
{
	if (!is_audited(ctx->settings))
		set_audited(monitor, &(struct defects){0});
	if (ctx->now.mono_ms < audit_due_ms(monitor, ctx))
		return;
	monitor->audit_job = context_start_job(ctx, &(struct job_request){.type = JOB_AUDIT});
	monitor->next_audit_ms = ctx->now.mono_ms + AUDIT_INTERVAL_MS;
}

/* --- Outbound mail --- */

static void set_outbound_stuck(struct defect_monitor *monitor, bool is_stuck)
{
	monitor->generation += monitor->is_outbound_stuck != is_stuck;
	monitor->is_outbound_stuck = is_stuck;
}

/* Fills `relays` with friends whose port 25 should answer, and returns their number. */
static unsigned find_control_relays(const struct context *ctx, const struct members *members,
        const struct member *relays[CONTROL_RELAYS_MAX])
{
	unsigned count = 0;

	for (unsigned i = 0; i < members->ranked_count && count < CONTROL_RELAYS_MAX; i++) {
		const struct member *member = members->ranked[i];

		if (member_is_friend(member) && member->card.relays && member->beacon.mail_up &&
		        member->public[FAMILY_IPV4].length > 0 && member_is_alive(member, ctx->now.mono_ms))
			relays[count++] = member;
	}
	return count;
}

/* Starts a test connection to `relay`. Any SMTP greeting counts as success, so the host name is a dummy. */
static void start_probe(struct defect_monitor *monitor, struct context *ctx, const struct member *relay)
{
	struct job_request request = {.type = JOB_RELAY_PROBE,
	        .relay_probe = {.address = relay->public[FAMILY_IPV4], .host = "probe.invalid"}};

	memcpy(request.relay_probe.key, relay->key, KEY_SIZE);
	monitor->probe_job = context_start_job(ctx, &request);
}

/*
 * Updates `is_outbound_stuck`, or starts the next probe for it. Needs no deadline, because it runs after each
 * queue listing and after each probe.
 */
static void run_outbound_check(
        struct defect_monitor *monitor, struct context *ctx, const struct defect_inputs *inputs)
{
	const struct outbound_stats *waiting = &inputs->queue->outbound;
	const struct member *relays[CONTROL_RELAYS_MAX];
	unsigned relay_count;

	if (waiting->count == 0) {
		set_outbound_stuck(monitor, false);
		monitor->failed_probes = 0;
		monitor->next_probe_ms = 0;
		return;
	}
	if (monitor->probe_job != 0 || ctx->now.mono_ms < monitor->next_probe_ms)
		return;
	relay_count = waiting->has_smarthost ? 0 : find_control_relays(ctx, inputs->members, relays);
	if (monitor->failed_probes < relay_count) {
		start_probe(monitor, ctx, relays[monitor->failed_probes]);
		return;
	}
	set_outbound_stuck(monitor, true);
	monitor->failed_probes = 0;
	monitor->next_probe_ms = ctx->now.mono_ms + PROBE_INTERVAL_MS;
}

static void on_probe(
        struct defect_monitor *monitor, const struct context *ctx, const struct job_result *result)
{
	if (result->error == JOB_OK && result->relay_probe.status == RELAY_PROBE_UNREACHABLE) {
		monitor->failed_probes++;
		return;
	}
	if (result->error == JOB_OK)
		set_outbound_stuck(monitor, false);
	monitor->failed_probes = 0;
	monitor->next_probe_ms = ctx->now.mono_ms + PROBE_INTERVAL_MS;
}

/* --- Friends' mail --- */

const struct queue_stats *defect_stuck_queue(
        const struct context *ctx, const struct defect_inputs *inputs, const uint8_t member[KEY_SIZE])
{
	const struct home_state *home = home_monitor_get(inputs->homes, member);

	if (home == NULL || home->status != HOME_GOOD || ctx->now.mono_ms < home->since_ms + STUCK_HOME_UP_MS)
		return NULL;
	for (unsigned i = 0; i < inputs->queue->count; i++) {
		const struct queue_stats *queued = &inputs->queue->list[i];
		const struct route *route = routes_find_owned(inputs->routes, queued->domain, member);
		/*
		 * Mail that the home has deferred, or that we hold, is not stuck. The QUEUE report shows
		 * these cases, and they have warnings of their own.
		 */
		bool is_explained = queued->deferral == DEFERRAL_REPLY || queued->deferral == DEFERRAL_HELD;

		if (route != NULL && route_state_delivers(route->state) && !is_explained &&
		        queued->oldest_s + STUCK_AGE_S <= ctx->now.wall_ms / 1000)
			return queued;
	}
	return NULL;
}

/* --- Reports --- */

struct report_source {
	const struct defect_monitor *monitor;
	const struct defect_inputs *inputs;
};

static void send_report(const void *data, struct context *ctx, struct feed *feed, struct peer *peer,
        const struct member *friend)
{
	const struct report_source *source = data;
	const struct defects *audited = &source->monitor->audited;
	const struct queue_stats *stuck = defect_stuck_queue(ctx, source->inputs, friend->key);
	struct defect_entry entries[DEFECTS];
	struct message message = {.type = MESSAGE_DEFECTS, .entries = entries};

	for (enum defect defect = DEFECT_SETTING_MISSING; defect < DEFECTS; defect++) {
		if (audited->has[defect])
			entries[message.count++] =
			        (struct defect_entry){defect, text_bytes(audited->text[defect])};
	}
	/* Omit the MTA's error text, which would show friends where other people's mail goes. */
	if (source->monitor->is_outbound_stuck)
		entries[message.count++] = (struct defect_entry){DEFECT_OUTBOUND_STUCK, text_bytes("")};
	if (stuck != NULL)
		entries[message.count++] =
		        (struct defect_entry){DEFECT_QUEUE_STUCK, text_bytes(stuck->reason)};
	feed_send_if_changed(feed, 0, ctx, peer, &message);
}

/* --- The module --- */

int64_t defect_monitor_deadline(const struct defect_monitor *monitor, const struct context *ctx)
{
	return min_ms(audit_due_ms(monitor, ctx), feeds_deadline(&monitor->feeds));
}

void defect_monitor_run(
        struct defect_monitor *monitor, struct context *ctx, const struct defect_inputs *inputs)
{
	struct feed_source source = {
	        .is_subscriber = feed_is_for_member,
	        .send = send_report,
	        .data = &(struct report_source){monitor, inputs},
	};

	run_audit(monitor, ctx);
	run_outbound_check(monitor, ctx, inputs);
	source.version = monitor->generation + inputs->queue->generation;
	feeds_run(&monitor->feeds, ctx, inputs->peers, inputs->members, &source);
}

void defect_monitor_on_result(
        struct defect_monitor *monitor, const struct context *ctx, const struct job_result *result)
{
	/* If the audit job fails, the earlier findings stay. The agent logs the failure. */
	if (claim_pending(&monitor->audit_job, result->id) && result->error == JOB_OK)
		set_audited(monitor, &result->audit);
	if (claim_pending(&monitor->probe_job, result->id))
		on_probe(monitor, ctx, result);
}
