/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/domain_auditor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

void domain_auditor_fini(struct domain_auditor *auditor)
{
	for (unsigned i = 0; i < auditor->count; i++)
		record_fini(&domain_audit_schema, &auditor->list[i].audit);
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

bool domain_auditor_lists(
        const struct domain_auditor *auditor, const char *domain, const struct address *address)
{
	for (unsigned i = 0; i < auditor->count; i++) {
		const struct audited_domain *entry = &auditor->list[i];

		if (domain != NULL && strcmp(entry->domain, domain) != 0)
			continue;
		for (unsigned k = 0; k < entry->audit.host_count; k++) {
			const struct audited_host *host = &entry->audit.hosts[k];

			if (audited_host_is_static(host) && audited_host_has(host, address))
				return true;
		}
	}
	return false;
}

/* Rebuilds the list from the configured domains. Domains that remain keep their state. */
static void apply_settings(struct domain_auditor *auditor, const struct context *ctx)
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

/* Makes the audit due immediately if the MX monitor's result for the domain has changed. */
static void refresh_on_mx_change(
        struct audited_domain *entry, const struct context *ctx, const struct mx_status *mx)
{
	bool was_known = entry->mx.verdict != MX_VERDICT_UNKNOWN || entry->mx.last_lookup != MX_LOOKUP_OK;
	bool has_changed = mx->last_lookup != entry->mx.last_lookup || mx->verdict != entry->mx.verdict ||
	                   mx->record_count != entry->mx.record_count ||
	                   strcmp(mx->host, entry->mx.host.text) != 0;
	bool has_sts_record = mx->sts == STS_RECORD_PRESENT;

	if ((was_known && has_changed) || has_sts_record != entry->mx.has_sts_record)
		task_refresh(ctx, JOB_DOMAIN_AUDIT, text_bytes(entry->domain));
	entry->mx = (struct mx_summary){mx->last_lookup, mx->verdict, mx->record_count, {""}, has_sts_record};
	snprintf(entry->mx.host.text, sizeof entry->mx.host.text, "%s", mx->host);
}

void domain_auditor_run(
        struct domain_auditor *auditor, const struct context *ctx, const struct mx_monitor *mx_monitor)
{
	if (auditor->list == NULL || auditor->settings_generation != ctx->settings_generation)
		apply_settings(auditor, ctx);
	for (unsigned i = 0; i < auditor->count; i++) {
		const struct mx_status *mx = mx_monitor_get(mx_monitor, auditor->list[i].domain);

		if (mx != NULL)
			refresh_on_mx_change(&auditor->list[i], ctx, mx);
	}
}

struct tls_audit_request domain_auditor_tls_request(
        const struct context *ctx, const struct members *members, const struct mx_status *mx)
{
	struct tls_audit_request request = {.has_sts_record = mx != NULL && mx->sts == STS_RECORD_PRESENT};
	struct bytes selected = members->self->card.selected;

	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(members, selected.data + offset);
		const struct friend *friend =
		        relay != NULL ? settings_friend(ctx->settings, relay->key) : NULL;

		if (friend != NULL)
			request.relays[request.relay_count++] = (struct tls_relay){relay->public[FAMILY_IPV4],
			        relay->public[FAMILY_IPV6], friend->endpoint.address};
	}
	return request;
}

static bool has_answer(const struct domain_audit *audit)
{
	for (unsigned i = 0; i < audit->host_count; i++) {
		if (audited_host_is_static(&audit->hosts[i]) && audit->hosts[i].address_count == 0)
			return false;
	}
	for (unsigned i = 0; i < audit->server_count; i++) {
		if (audit->servers[i].has_answered)
			return audit->security != DELEGATION_UNKNOWN;
	}
	return false;
}

/* Starts the wait for caches if `host` has gained a pin since the previous audit. */
static void note_new_pins(struct audited_domain *entry, const struct audited_host *host, int64_t now_ms)
{
	const struct audited_host *before = audit_find_host(&entry->audit, host->name);

	for (unsigned i = 0; before != NULL && i < host->tlsa.count; i++) {
		if (!tlsa_set_has(&before->tlsa, host->tlsa.pins[i]))
			entry->pins_cached_until_ms = max_ms(
			        entry->pins_cached_until_ms, now_ms + (int64_t)before->tlsa.ttl_s * 1000);
	}
}

bool domain_auditor_on_result(struct domain_auditor *auditor, const struct context *ctx, const char *domain,
        const struct job_result *result)
{
	struct audited_domain *entry = find(auditor, domain);

	for (unsigned i = 0; i < result->domain_audit.host_count; i++)
		note_new_pins(entry, &result->domain_audit.hosts[i], ctx->now.mono_ms);
	record_fini(&domain_audit_schema, &entry->audit);
	record_copy(&domain_audit_schema, &entry->audit, &result->domain_audit);
	entry->audited_ms = result->error == JOB_OK ? max_ms(ctx->now.mono_ms, 1) : 0;
	entry->reason = result->reason;
	return has_answer(&entry->audit);
}
