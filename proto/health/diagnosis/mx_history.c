/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/mx_history.h"

#include <sodium.h>

#include "proto/health/diagnosis/domain_findings.h"

/* Returns the saved entry for the host `name`, or a new one. */
static struct known_host entry_for(const struct known_hosts *known, const char *name, int64_t now_s)
{
	struct known_host host = {.added_s = known->is_saved ? now_s : 0};

	crypto_generichash(host.name_hash, HASH_SIZE, (const uint8_t *)name, strlen(name), NULL, 0);
	for (unsigned i = 0; i < known->count; i++) {
		if (memcmp(known->hosts[i].name_hash, host.name_hash, HASH_SIZE) == 0)
			return known->hosts[i];
	}
	return host;
}

struct finding mx_history_update(struct domain_history *history, struct context *ctx,
        const struct health_inputs *inputs, const char *domain)
{
	const struct mx_record *ours = domain_find_our_record(ctx, inputs, domain);
	struct finding finding = plain_finding(FINDING_NONE);

	if (ours == NULL)
		return finding;
	const struct domain_audit *audit = &domain_auditor_get(inputs->auditor, domain)->audit;
	int64_t now_s = max_ms(ctx->now.wall_ms / 1000, 1), newest_s = max_ms(now_s - MX_HOST_NEW_S, 0);
	struct domain_history latest = *history;
	struct known_hosts current = {.is_saved = true};

	for (unsigned i = 0; i < audit->host_count && current.count < AUDIT_HOSTS_MAX; i++) {
		const struct audited_host *host = &audit->hosts[i];

		if (host->preference > ours->preference)
			continue;
		struct known_host entry = entry_for(&history->mx, host->name, now_s);

		current.hosts[current.count++] = entry;
		if (entry.added_s > newest_s &&
		        domain_host_is_untested(inputs, domain, host, ours->preference)) {
			newest_s = entry.added_s;
			finding = (struct finding){
			        .code = FINDING_MX_HOST_ADDED, .preference = host->preference};
			finding_set_name(finding.host, host->name);
			finding_set_name(finding.domain, domain);
		}
	}
	latest.mx = current;
	domain_history_update(history, ctx, &latest);
	return finding;
}
