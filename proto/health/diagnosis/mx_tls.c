/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/mx_tls.h"

#include "proto/health/relay_health.h"

bool mx_tls_uses_dane(const struct health_inputs *inputs, const char *domain)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, domain);

	for (unsigned i = 0; entry != NULL && i < entry->audit.dane.host_count; i++) {
		if (entry->audit.dane.hosts[i].has_tlsa)
			return true;
	}
	return false;
}

/* --- MTA-STS --- */

bool mx_tls_owns_name(const struct tls_host *host, const struct settings *settings)
{
	return settings_claims(settings, host->name) ||
	       settings_parent_domain(settings, host->name) != NULL ||
	       settings_is_pool_host(settings, host->name) ||
	       (host->relay.length > 0 && address_compare(&host->relay, &settings->public4) == 0);
}

/* A broken relay gets no MX record of its own, because we could not withdraw that record. */
bool mx_tls_is_certified_relay(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_domain *entry, const struct tls_host *host)
{
	struct relay_health relays[CARD_SELECTED_MAX];
	unsigned count = relay_health_list(ctx, inputs, relays);

	if (!mx_tls_owns_name(host, ctx->settings) &&
	        !(host->is_in_policy && audit_find_host(&entry->audit, host->name) != NULL))
		return false;
	for (unsigned i = 0; i < count && host->certificate == CERTIFICATE_VALID; i++) {
		if (host->relay.length > 0 && health_has_address(relays[i].relay, &host->relay))
			return relays[i].evidence.state != EVIDENCE_BROKEN &&
			       !relays[i].relay->beacon.draining;
	}
	return false;
}

enum sts_host mx_tls_judge_host(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_domain *entry, const struct tls_host *host)
{
	enum sts_mode mode = entry->audit.tls.sts_mode;

	if ((mode != STS_MODE_TESTING && mode != STS_MODE_ENFORCE) || !host->is_in_policy ||
	        !mx_tls_is_certified_relay(ctx, inputs, entry, host))
		return STS_HOST_UNUSABLE;
	/* A pool publishes its own TLSA records, and mx_guard.h waits until it is signed. */
	if (host->is_mx || host->dane == DANE_CHECK_PASSED ||
	        settings_is_pool_host(ctx->settings, host->name))
		return STS_HOST_READY;
	if (host->dane != DANE_CHECK_ABSENT || mx_tls_uses_dane(inputs, entry->domain))
		return STS_HOST_NEEDS_TLSA;
	return STS_HOST_READY;
}

struct first_relays mx_tls_first_relays(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_domain *entry, bool is_planned)
{
	struct relay_health relays[CARD_SELECTED_MAX];
	unsigned count = relay_health_list(ctx, inputs, relays);
	struct first_relays first = {.count = 0};

	for (unsigned i = 0; i < count; i++) {
		bool is_listed = false;

		for (unsigned k = 0; k < entry->audit.tls.host_count; k++) {
			const struct tls_host *host = &entry->audit.tls.hosts[k];

			if (health_has_address(relays[i].relay, &host->relay))
				is_listed |= is_planned ? mx_tls_is_certified_relay(ctx, inputs, entry, host)
				                        : mx_tls_judge_host(ctx, inputs, entry, host) ==
				                                  STS_HOST_READY;
		}
		if (is_listed)
			first.keys[first.count++] = relays[i].relay->key;
	}
	first.is_everyone = first.count == count;
	return first;
}

bool mx_tls_policy_omits(const struct sts_policy *policy, const char *name)
{
	for (unsigned i = 0; i < policy->count; i++) {
		if (sts_pattern_matches(policy->patterns[i].text, name))
			return policy->mode == STS_MODE_NONE;
	}
	return true;
}

/* --- DANE --- */

bool mx_tls_fails_dane(const struct tls_audit *tls, const char *name)
{
	const struct tls_host *host = tls_audit_find_host(tls, name);

	return host != NULL && host->dane == DANE_CHECK_FAILED;
}

const struct published_pin *mx_tls_former_relay(
        const struct health_inputs *inputs, const struct audited_host *host, const uint8_t pin[PIN_SIZE])
{
	const struct published_pin *known = published_pins_get(inputs->published_pins, pin);
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = health_selected_relays(inputs, relays);
	bool has_left, has_successor = false;

	if (known == NULL)
		return NULL;
	has_left = !audited_host_has(host, &known->address);
	for (unsigned i = 0; i < count; i++) {
		const struct member *relay = relays[i];

		if (!health_is_served_by(inputs, relay))
			continue;
		if (memcmp(relay->key, known->relay, KEY_SIZE) == 0 ||
		        mx_pins_contain(&relay->card.mx_pins, pin))
			return NULL;
		has_left |= health_has_address(relay, &known->address); /* the machine was reinstalled */
		has_successor |= audited_host_has(host, &relay->public[FAMILY_IPV4]);
	}
	return has_left && has_successor ? known : NULL;
}

static void check_former_relays(
        struct warning_scan *scan, const char *domain, const struct audited_host *host)
{
	for (unsigned i = 0; i < host->tlsa.count; i++) {
		const struct published_pin *former =
		        mx_tls_former_relay(scan->inputs, host, host->tlsa.pins[i]);

		if (former == NULL)
			continue;
		warn_of_host(scan, FINDING_TLSA_FORMER_RELAY, domain, host->name)->address = former->address;
		return;
	}
}

static void check_certificate(struct warning_scan *scan, const char *domain, const struct tls_host *host)
{
	if (host->is_mx && host->dane == DANE_CHECK_FAILED)
		warn_of_host(scan, FINDING_TLSA_CERTIFICATE_MISMATCH, domain, host->name)->reason =
		        host->reason;
}

void mx_tls_warnings_add(struct warning_scan *scan)
{
	for (unsigned i = 0; i < scan->inputs->auditor->count; i++) {
		const struct audited_domain *entry = &scan->inputs->auditor->list[i];

		for (unsigned k = 0; k < entry->audit.tls.host_count; k++)
			check_certificate(scan, entry->domain, &entry->audit.tls.hosts[k]);
		for (unsigned k = 0; k < entry->audit.host_count; k++)
			check_former_relays(scan, entry->domain, &entry->audit.hosts[k]);
	}
}
