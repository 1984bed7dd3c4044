/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/mx_history.h"

#include <sodium.h>

#include "proto/health/domain_findings.h"
#include "proto/relay/persist.h"

static const struct field host_fields[] = {
        FIELD(FIELD_COPY, struct known_host, name_hash, 0),
        FIELD(FIELD_UINT, struct known_host, added_s, INT64_MAX),
};
static const struct schema host_schema = {SCHEMA(struct known_host, host_fields)};

static const struct field history_fields[] = {
        DOMAIN_FIELD(struct mx_history, domain),
        ARRAY_FIELD(struct mx_history, hosts, count, AUDIT_HOSTS_MAX, &host_schema),
};
static const struct schema history_schema = {SCHEMA(struct mx_history, history_fields)};

static bool is_saved(const struct mx_history *history)
{
	return history->domain[0] != '\0';
}

bool mx_history_decode(struct bytes value, struct mx_history *history)
{
	return persist_decode(value, &history_schema, history);
}

void mx_history_delete(const struct mx_history *history, struct context *ctx)
{
	if (is_saved(history))
		persist_delete(ctx, PERSIST_MX_HISTORY, text_bytes(history->domain));
}

/* Returns the saved entry for the host `name`, or a new one. */
static struct known_host entry_for(const struct mx_history *history, const char *name, int64_t now_s)
{
	struct known_host host = {.added_s = is_saved(history) ? now_s : 0};

	crypto_generichash(host.name_hash, HASH_SIZE, (const uint8_t *)name, strlen(name), NULL, 0);
	for (unsigned i = 0; i < history->count; i++) {
		if (memcmp(history->hosts[i].name_hash, host.name_hash, HASH_SIZE) == 0)
			return history->hosts[i];
	}
	return host;
}

struct finding mx_history_update(struct mx_history *history, struct context *ctx,
        const struct health_inputs *inputs, const char *domain)
{
	const struct mx_record *ours = domain_find_our_record(ctx, inputs, domain);
	struct finding finding = plain_finding(FINDING_NONE);

	if (ours == NULL)
		return finding;
	const struct domain_audit *audit = &domain_auditor_get(inputs->auditor, domain)->audit;
	int64_t now_s = max_ms(ctx->now.wall_ms / 1000, 1), newest_s = max_ms(now_s - MX_HOST_NEW_S, 0);
	struct mx_history current = {.count = 0};

	finding_set_name(current.domain, domain);
	for (unsigned i = 0; i < audit->host_count && current.count < AUDIT_HOSTS_MAX; i++) {
		const struct audited_host *host = &audit->hosts[i];

		if (host->preference > ours->preference)
			continue;
		struct known_host entry = entry_for(history, host->name, now_s);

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
	if (!record_equal(&history_schema, history, &current))
		persist_put(ctx, PERSIST_MX_HISTORY, text_bytes(domain), &history_schema, &current);
	*history = current;
	return finding;
}
