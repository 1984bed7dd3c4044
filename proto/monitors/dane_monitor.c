/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/dane_monitor.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

/*
 * Delay between an MX change and the next lookups. The MX monitor also reports changes of friends' domains,
 * so without a delay a friend could keep us busy.
 */
enum { MX_CHANGE_DELAY_MS = 60000 };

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

static void forget_other_domains(struct dane_monitor *monitor, const struct settings *settings)
{
	unsigned remaining = 0;

	for (unsigned i = 0; i < monitor->count; i++) {
		if (settings_claims(settings, monitor->list[i].domain))
			monitor->list[remaining++] = monitor->list[i];
	}
	monitor->count = remaining;
}

void dane_monitor_run(
        struct dane_monitor *monitor, const struct context *ctx, const struct mx_monitor *mx_monitor)
{
	const struct settings *settings = ctx->settings;

	forget_other_domains(monitor, settings);
	if (monitor->mx_generation == mx_monitor->generation)
		return;
	monitor->mx_generation = mx_monitor->generation;
	for (unsigned i = 0; i < settings->domain_count; i++)
		task_schedule(ctx, JOB_DANE_LOOKUP, text_bytes(settings->domains[i].text),
		        ctx->now.mono_ms + MX_CHANGE_DELAY_MS);
}

bool dane_monitor_on_result(struct dane_monitor *monitor, const char *domain, const struct job_result *result)
{
	for (unsigned i = 0; i < result->dane.count; i++) {
		const struct dane_answer *answer = &result->dane.answers[i];
		unsigned index =
		        sorted_lower_bound(monitor->list, monitor->count, sizeof *answer, domain, by_name);

		if (strcmp(answer->domain, domain) != 0)
			continue;
		if (dane_monitor_get(monitor, domain) == NULL)
			array_insert(&monitor->list, &monitor->count, index, sizeof *answer);
		else if (answer->status == DANE_UNKNOWN)
			return false;
		monitor->list[index] = *answer;
		return answer->status != DANE_UNKNOWN;
	}
	return false;
}
