/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/ingress_monitor.h"

#include "proto/wire/record.h"

enum {
	PROBE_POLL_MS = 700,
	PROBE_WAIT_MS = 100 * 1000, /* a probe in progress plus ours, at up to 50 s each */
	RECOVERY_MS = 20 * 1000,    /* for relays to probe again and report the result */
	REPORT_AGE_MAX_S = 2 * INGRESS_STATUS_INTERVAL_S,
};

void ingress_monitor_fini(struct ingress_monitor *monitor)
{
	record_fini(&ingress_status_schema, &monitor->status);
	*monitor = (struct ingress_monitor){.is_known = false};
}

void ingress_monitor_await_probe(struct ingress_monitor *monitor, struct timestamp now)
{
	monitor->probe_wanted = now;
}

bool ingress_monitor_awaits_probe(const struct ingress_monitor *monitor)
{
	return monitor->is_running && monitor->probe_wanted.wall_ms != 0;
}

static void store_report(
        struct ingress_monitor *monitor, const struct context *ctx, const struct ingress_status *report)
{
	record_fini(&ingress_status_schema, &monitor->status);
	record_copy(&ingress_status_schema, &monitor->status, report);
	if (memcmp(report->occupant.relay, local_relay_key, KEY_SIZE) == 0)
		memcpy(monitor->status.occupant.relay, ctx->key, KEY_SIZE);
	for (unsigned i = 0; i < report->count_count; i++) {
		if (memcmp(report->counts[i].key, local_relay_key, KEY_SIZE) == 0)
			memcpy(monitor->status.counts[i].key, ctx->key, KEY_SIZE);
	}
	for (unsigned i = 0; i < report->canary_count; i++) {
		if (memcmp(report->canaries[i].relay, local_relay_key, KEY_SIZE) == 0)
			memcpy(monitor->status.canaries[i].relay, ctx->key, KEY_SIZE);
	}
	for (unsigned i = 0; i < report->public_clients.count; i++) {
		if (memcmp(report->public_clients.entries[i].relay, local_relay_key, KEY_SIZE) == 0)
			memcpy(monitor->status.public_clients.entries[i].relay, ctx->key, KEY_SIZE);
	}
}

static bool is_healthy(const struct ingress_monitor *monitor)
{
	return monitor->is_running && monitor->status.server == SERVER_STATE_OK &&
	       !visibility_stops_mail(monitor->status.visibility);
}

/* Records when the ingress last probed the server, and polls again soon if we need a newer probe. */
static void track_probes(struct ingress_monitor *monitor, const struct context *ctx)
{
	struct timestamp now = ctx->now;
	int64_t probed_ms = monitor->status.probed_ms;

	if (probed_ms != 0)
		monitor->tested_ms = max_ms(now.mono_ms - max_ms(now.wall_ms - probed_ms, 0), 1);
	if (!monitor->is_running || probed_ms >= monitor->probe_wanted.wall_ms ||
	        now.mono_ms > monitor->probe_wanted.mono_ms + PROBE_WAIT_MS)
		monitor->probe_wanted = (struct timestamp){0, 0};
	else
		task_schedule(ctx, JOB_INGRESS_STATUS, NO_SUBJECT, now.mono_ms + PROBE_POLL_MS);
}

bool ingress_monitor_on_result(
        struct ingress_monitor *monitor, const struct context *ctx, const struct job_result *result)
{
	const struct ingress_status *report = &result->ingress.report;
	int64_t now_s = ctx->now.wall_ms / 1000;
	bool is_fresh =
	        report->time_s >= now_s - REPORT_AGE_MAX_S && report->time_s <= now_s + REPORT_AGE_MAX_S;

	if (monitor->is_known && !is_healthy(monitor))
		monitor->failed_ms = ctx->now.mono_ms;
	monitor->is_known = true;
	monitor->is_disk_full = result->ingress.is_disk_full;
	monitor->is_running = is_fresh && report->is_listening && result->ingress.has_listener;
	monitor->reason = is_fresh ? report->listen_reason : result->reason;
	if (report->time_s != 0)
		store_report(monitor, ctx, report);
	track_probes(monitor, ctx);
	return is_healthy(monitor) && report->domain_count >= ctx->settings->domain_count;
}

bool ingress_monitor_accepts_mail(const struct ingress_monitor *monitor)
{
	enum server_state server = monitor->status.server;

	return monitor->is_running && !visibility_stops_mail(monitor->status.visibility) &&
	       server != SERVER_STATE_UNKNOWN && server != SERVER_STATE_DOWN;
}

bool ingress_monitor_is_failing(const struct ingress_monitor *monitor)
{
	return monitor->is_known && (!is_healthy(monitor) || ingress_status_rejects(&monitor->status, NULL));
}

bool ingress_monitor_has_just_recovered(const struct ingress_monitor *monitor, struct timestamp now)
{
	return is_healthy(monitor) && monitor->failed_ms != 0 &&
	       now.mono_ms < monitor->failed_ms + RECOVERY_MS;
}

uint64_t ingress_monitor_count(const struct ingress_monitor *monitor, const uint8_t relay[KEY_SIZE])
{
	uint64_t messages = 0;

	for (unsigned i = 0; i < monitor->status.count_count; i++) {
		if (memcmp(monitor->status.counts[i].key, relay, KEY_SIZE) == 0)
			messages += monitor->status.counts[i].messages;
	}
	return messages;
}

bool ingress_monitor_is_ipv4_only(const struct ingress_monitor *monitor, bool last_known)
{
	return is_healthy(monitor) ? !monitor->status.accepts_ipv6 : last_known;
}
