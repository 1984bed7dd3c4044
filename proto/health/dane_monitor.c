/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/dane_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	/*
	 * Delay between an MX change and the next round of lookups. The MX monitor also reports changes of
	 * friends' domains, so without a delay a friend could keep us busy.
	 */
	ROUND_INTERVAL_MIN_MS = 60000,
	RETRY_FIRST_MS = 2000,
};

void dane_monitor_fini(struct dane_monitor *monitor)
{
	free(monitor->list);
	*monitor = (struct dane_monitor){.count = 0};
}

const struct dane_answer *dane_monitor_get(const struct dane_monitor *monitor, const char *domain)
{
	return sorted_find(monitor->list, monitor->count, sizeof *monitor->list, domain, by_name);
}

const struct dane_host *dane_find_host(const struct dane_answer *answer, bool has_tlsa)
{
	for (unsigned i = 0; answer != NULL && i < answer->host_count; i++) {
		if (answer->hosts[i].has_tlsa == has_tlsa)
			return &answer->hosts[i];
	}
	return NULL;
}

void dane_monitor_refresh(struct dane_monitor *monitor)
{
	monitor->next_round_ms = 0;
	monitor->backoff_ms = 0;
}

int64_t dane_monitor_deadline(const struct dane_monitor *monitor, const struct context *ctx)
{
	if (monitor->job_id != 0 || ctx->settings->domain_count == 0)
		return NEVER_MS;
	return monitor->next_index != 0 ? 0 : monitor->next_round_ms;
}

static void forget_other_domains(struct dane_monitor *monitor, const struct settings *settings)
{
	unsigned remaining = 0;

	for (unsigned i = 0; i < monitor->count; i++) {
		if (settings_claims(settings, monitor->list[i].domain))
			monitor->list[remaining++] = monitor->list[i];
	}
	monitor->count = remaining;
}

static void start_lookup(struct dane_monitor *monitor, struct context *ctx)
{
	const struct settings *settings = ctx->settings;
	struct job_request request = {.type = JOB_DANE_LOOKUP};

	if (monitor->next_index == 0 || monitor->next_index >= settings->domain_count) {
		forget_other_domains(monitor, settings);
		monitor->next_index = 0;
		monitor->has_round_failed = false;
		monitor->next_round_ms = ctx->now.mono_ms + DANE_POLL_INTERVAL_MS;
	}
	while (monitor->next_index < settings->domain_count && request.domains.count < DANE_DOMAINS_PER_JOB)
		domain_list_add(&request.domains, text_bytes(settings->domains[monitor->next_index++].text));
	if (monitor->next_index == settings->domain_count)
		monitor->next_index = 0;
	monitor->job_id = context_start_job(ctx, &request);
}

void dane_monitor_run(struct dane_monitor *monitor, struct context *ctx, const struct mx_monitor *mx_monitor)
{
	if (monitor->mx_generation != mx_monitor->generation) {
		monitor->mx_generation = mx_monitor->generation;
		monitor->next_round_ms =
		        min_ms(monitor->next_round_ms, ctx->now.mono_ms + ROUND_INTERVAL_MIN_MS);
	}
	if (dane_monitor_deadline(monitor, ctx) <= ctx->now.mono_ms)
		start_lookup(monitor, ctx);
}

static bool has_failure(const struct job_result *result)
{
	for (unsigned i = 0; i < result->dane.count; i++) {
		if (result->dane.answers[i].status == DANE_UNKNOWN)
			return true;
	}
	return result->error != JOB_OK;
}

/* Brings the next round forward if a lookup of the round that has just ended failed. */
static void end_round(struct dane_monitor *monitor, const struct context *ctx)
{
	if (!monitor->has_round_failed) {
		monitor->backoff_ms = 0;
		return;
	}
	monitor->backoff_ms = backoff_next(monitor->backoff_ms, RETRY_FIRST_MS, DANE_POLL_INTERVAL_MS);
	monitor->next_round_ms = min_ms(monitor->next_round_ms, ctx->now.mono_ms + monitor->backoff_ms);
}

void dane_monitor_on_result(
        struct dane_monitor *monitor, struct context *ctx, const struct job_result *result)
{
	if (!claim_pending(&monitor->job_id, result->id))
		return;
	for (unsigned i = 0; i < result->dane.count; i++) {
		const struct dane_answer *answer = &result->dane.answers[i];
		unsigned index = sorted_lower_bound(
		        monitor->list, monitor->count, sizeof *answer, answer->domain, by_name);
		bool is_known = dane_monitor_get(monitor, answer->domain) != NULL;

		if (!settings_claims(ctx->settings, answer->domain) ||
		        (is_known && answer->status == DANE_UNKNOWN))
			continue;
		if (!is_known)
			array_insert(&monitor->list, &monitor->count, index, sizeof *answer);
		monitor->list[index] = *answer;
	}
	monitor->has_round_failed |= has_failure(result);
	if (monitor->next_index == 0)
		end_round(monitor, ctx);
}
