/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/mx_guard.h"

#include <string.h>

#include "proto/health/diagnosis/mx_tls.h"

static bool pool_is_signed(const struct context *ctx, const struct health_inputs *inputs)
{
	return ctx->settings->pool_count > 0 &&
	       pool_has_ds(dnssec_monitor_get(inputs->dnssec, ctx->settings->pools[0].text));
}

bool mx_guard_may_miss_dane(const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, domain);

	return entry != NULL && entry->audit.dane.status == DANE_UNKNOWN &&
	       entry->audit.security != DELEGATION_UNSIGNED && !pool_is_signed(ctx, inputs);
}

bool mx_guard_pool_lacks_dane(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	return mx_tls_uses_dane(inputs, domain) && ctx->settings->pool_count > 0 &&
	       !pool_is_signed(ctx, inputs);
}

struct finding mx_guard_before_change(
        const struct context *ctx, const struct health_inputs *inputs, const struct mx_status *mx)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, mx->domain);

	if (entry == NULL || entry->audited_ms == 0 || mx->sts == STS_RECORD_UNKNOWN)
		return finding_pending("mx", NULL);
	/* A static MX keeps the protection, because its TLSA records are published first. */
	if (mx_guard_pool_lacks_dane(ctx, inputs, mx->domain))
		return plain_finding(FINDING_MX_WOULD_LOSE_DANE);
	if (mx->sts == STS_RECORD_PRESENT && entry->audit.tls.sts_mode != STS_MODE_NONE &&
	        entry->audit.tls.sts_mode != STS_MODE_TESTING &&
	        mx_tls_first_relays(ctx, inputs, entry, false).count == 0)
		return finding_make(FINDING_MX_STS_POLICY, NULL, &entry->audit.tls.sts_reason);
	return plain_finding(FINDING_NONE);
}

/*
 * Returns true if `host` is our relay host name or a friend's. It reads only the settings, so it also works
 * right after startup, before any card is known.
 */
static bool is_trusted_host(const struct context *ctx, const char *host)
{
	const struct settings *settings = ctx->settings;

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const uint8_t *key = settings->friends[i].key;

		if (host_is_named_for(host, key) && settings_blocked(settings, key) == NULL)
			return true;
	}
	return host_is_named_for(host, ctx->key);
}

/*
 * Returns true if `host` is a relay that we withdrew because it bounces or loses mail. A relay that is only
 * down does no harm: senders try the next MX.
 */
static bool is_harmful_host(const char *host, const struct relay_health *relays, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		const struct canary_failure *failure = relays[i].failure;

		if (host_is_named_for(host, relays[i].relay->key) &&
		        relays[i].evidence.state == EVIDENCE_BROKEN && relays[i].decision.is_excluded &&
		        failure != NULL)
			return failure->outcome == CANARY_REFUSED || failure->outcome == CANARY_ACCEPTED;
	}
	return false;
}

static struct finding classify_pool_host(const struct context *ctx, const struct members *members,
        const char *host, bool ties_with_ours, const struct relay_health *relays, unsigned relay_count)
{
	uint8_t key[KEY16_SIZE];

	if (!settings_is_pool_host(ctx->settings, host) && key16_parse_label(host, key)) {
		if (members_find16(members, key) == NULL)
			return (struct finding){
			        .code = FINDING_MX_HOST_UNTESTED, .detail = "unknown", .is_removable = true};
		/* Senders also use that member's relays, which may include one that we have withdrawn. */
		if (ties_with_ours && !key16_is_label_of(ctx->key, host))
			return (struct finding){.code = FINDING_MX_HOST_UNTESTED, .detail = "other_server"};
	} else if (!is_trusted_host(ctx, host) || is_harmful_host(host, relays, relay_count)) {
		return finding_with_detail(finding_make(FINDING_MX_HOST_HARMFUL, NULL, NULL), "former_relay");
	}
	return finding_make(FINDING_NONE, NULL, NULL);
}

struct finding mx_guard_after_change(const struct context *ctx, const struct members *members,
        const struct mx_status *mx, const struct relay_health *relays, unsigned relay_count)
{
	struct finding diagnosis = finding_make(FINDING_NONE, NULL, NULL);

	for (unsigned i = 0; i < mx->member_record_count; i++) {
		const struct mx_record *record = &mx->member_records[i];
		struct finding finding = classify_pool_host(ctx, members, record->host,
		        record->preference == mx->preference, relays, relay_count);

		if (finding.code == FINDING_NONE)
			continue;
		finding.preference = record->preference;
		finding_set_name(finding.host, record->host);
		diagnosis = finding_worse(diagnosis, finding);
	}
	return diagnosis;
}
