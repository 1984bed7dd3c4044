/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/domain_auditor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	AUDIT_INTERVAL_MS = 5 * 60 * 1000,
	AUDIT_SPACING_MS = 3000, /* per domain: with over 100 domains, this sets the interval */
	AUDIT_RETRY_MS = 60 * 1000,
};

void domain_auditor_fini(struct domain_auditor *auditor)
{
	for (unsigned i = 0; i < auditor->count; i++)
		domain_audit_fini(&auditor->list[i].audit);
	free(auditor->list);
	*auditor = (struct domain_auditor){.count = 0};
}

static struct audited_domain *find(const struct domain_auditor *auditor, const char *domain)
{
	return sorted_find(auditor->list, auditor->count, sizeof *auditor->list, domain, by_name);
}

const struct audited_domain *domain_auditor_get(const struct domain_auditor *auditor, const char *domain)
{
	return find(auditor, domain);
}

void domain_auditor_refresh(struct domain_auditor *auditor)
{
	for (unsigned i = 0; i < auditor->count; i++)
		auditor->list[i].due_ms = 0;
}

static unsigned count_jobs(const struct domain_auditor *auditor)
{
	unsigned count = 0;

	for (unsigned i = 0; i < auditor->count; i++)
		count += auditor->list[i].job_id != 0;
	return count;
}

bool domain_auditor_is_busy(const struct domain_auditor *auditor)
{
	return count_jobs(auditor) > 0;
}

int64_t domain_auditor_deadline(const struct domain_auditor *auditor)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < auditor->count; i++) {
		if (auditor->list[i].job_id == 0)
			deadline_ms = min_ms(deadline_ms, auditor->list[i].due_ms);
	}
	return count_jobs(auditor) < AUDIT_JOBS_MAX ? deadline_ms : NEVER_MS;
}

/* Rebuilds the list from the configured domains. Domains that remain keep their state. */
static void follow_settings(struct domain_auditor *auditor, const struct context *ctx)
{
	const struct settings *settings = ctx->settings;
	struct audited_domain *list = allocate(settings->domain_count + 1, sizeof *list);

	for (unsigned i = 0; i < settings->domain_count; i++) {
		struct audited_domain *known = find(auditor, settings->domains[i].text);

		snprintf(list[i].domain, sizeof list[i].domain, "%s", settings->domains[i].text);
		if (known == NULL)
			continue;
		list[i] = *known;
		known->audit = (struct domain_audit){.server_count = 0};
	}
	domain_auditor_fini(auditor);
	*auditor = (struct domain_auditor){list, settings->domain_count, ctx->settings_generation};
}

/* Makes the audit due at once if the MX monitor's result for the domain has changed. */
static void follow_mx(struct audited_domain *entry, const struct mx_status *mx)
{
	bool was_known = entry->mx.verdict != MX_VERDICT_UNKNOWN || entry->mx.last_lookup != MX_LOOKUP_OK;

	if (was_known && (mx->last_lookup != entry->mx.last_lookup || mx->verdict != entry->mx.verdict ||
	                         mx->record_count != entry->mx.record_count))
		entry->due_ms = 0;
	entry->mx = (struct mx_summary){mx->last_lookup, mx->verdict, mx->record_count};
}

void domain_auditor_run(
        struct domain_auditor *auditor, struct context *ctx, const struct mx_monitor *mx_monitor)
{
	unsigned job_count;

	if (auditor->list == NULL || auditor->settings_generation != ctx->settings_generation)
		follow_settings(auditor, ctx);
	job_count = count_jobs(auditor);
	for (unsigned i = 0; i < auditor->count; i++) {
		struct audited_domain *entry = &auditor->list[i];
		const struct mx_status *mx = mx_monitor_get(mx_monitor, entry->domain);

		if (mx != NULL)
			follow_mx(entry, mx);
		if (entry->job_id != 0 || entry->due_ms > ctx->now.mono_ms || job_count == AUDIT_JOBS_MAX)
			continue;
		struct job_request request = {.type = JOB_DOMAIN_AUDIT};

		memcpy(request.zone, entry->domain, sizeof request.zone);
		entry->job_id = context_start_job(ctx, &request);
		entry->due_ms = NEVER_MS; /* the job's result sets it, unless a refresh comes first */
		job_count++;
	}
}

static bool has_answer(const struct domain_audit *audit)
{
	for (unsigned i = 0; i < audit->server_count; i++) {
		if (audit->servers[i].has_answered)
			return audit->security != DELEGATION_UNKNOWN;
	}
	return false;
}

void domain_auditor_on_result(
        struct domain_auditor *auditor, const struct context *ctx, const struct job_result *result)
{
	int64_t interval_ms = max_ms(AUDIT_INTERVAL_MS, (int64_t)auditor->count * AUDIT_SPACING_MS);

	for (unsigned i = 0; i < auditor->count; i++) {
		struct audited_domain *entry = &auditor->list[i];

		if (!claim_pending(&entry->job_id, result->id))
			continue;
		domain_audit_fini(&entry->audit);
		entry->audit = domain_audit_copy(&result->domain_audit);
		entry->audited_ms = result->error == JOB_OK ? max_ms(ctx->now.mono_ms, 1) : 0;
		memcpy(entry->reason, result->reason, sizeof entry->reason);
		entry->due_ms = min_ms(entry->due_ms,
		        ctx->now.mono_ms + (has_answer(&entry->audit) ? interval_ms : AUDIT_RETRY_MS));
	}
}
