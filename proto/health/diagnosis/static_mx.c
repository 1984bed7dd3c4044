/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/static_mx.h"

#include <stdio.h>

#include "proto/health/absent_friends.h"
#include "proto/health/diagnosis/domain_findings.h"

enum { STALE_S = 3600 }; /* a secondary that misses a NOTIFY usually refreshes by then */

/* Inputs for checking one static MX host. */
struct comparison {
	const struct context *ctx;
	const struct health_inputs *inputs;
	const struct relay_health *serving;
	unsigned count;
};

bool static_mx_is_eligible(const struct relay_health *relay)
{
	return !relay->relay->card.has_dynamic_address && !relay->relay->beacon.draining;
}

bool static_mx_is_held_back(
        const struct health_inputs *inputs, const struct audited_host *host, const struct relay_health *relay)
{
	return static_mx_is_eligible(relay) && relay->is_connected && !relay->decision.is_excluded &&
	       !audited_host_has(host, &relay->relay->public[FAMILY_IPV4]) &&
	       reachability_get(inputs->reachability, relay->relay, FAMILY_IPV4)->reach == REACH_SILENT &&
	       reachability_shows_unreachable(inputs->reachability, relay->relay);
}

bool static_mx_should_list(
        const struct context *ctx, const struct health_inputs *inputs, const struct relay_health *relay)
{
	/* At startup, our beacon reports the MTA as down until shortly after the first probe. */
	bool is_starting = member_is_self(relay->relay) &&
	                   relay->decision.condition == RELAY_CONDITION_MTA_DOWN &&
	                   !reason_is_set(&inputs->mta->reason);

	return static_mx_is_eligible(relay) && (!relay->decision.is_excluded || is_starting) &&
	       !health_has_lost_address(ctx, inputs, relay->relay) &&
	       (relay->is_in_dns || !reachability_shows_unreachable(inputs->reachability, relay->relay));
}

bool static_mx_awaits_probe(
        const struct health_inputs *inputs, const struct relay_health *serving, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		const struct member *relay = serving[i].relay;

		if (!member_is_self(relay) && static_mx_is_eligible(&serving[i]) &&
		        reachability_get(inputs->reachability, relay, FAMILY_IPV4)->reach == REACH_UNPROBED)
			return true;
	}
	return false;
}

bool static_mx_has_advice(const struct context *ctx, const struct health_inputs *inputs,
        const struct relay_health *serving, unsigned count)
{
	bool wants_any = false;

	for (unsigned i = 0; i < count; i++)
		wants_any |= static_mx_should_list(ctx, inputs, &serving[i]);
	return wants_any && !static_mx_awaits_probe(inputs, serving, count);
}

bool static_mx_has_relay(const struct context *ctx, const struct health_inputs *inputs,
        const struct audited_host *host, const struct relay_health *serving, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		if (static_mx_should_list(ctx, inputs, &serving[i]) &&
		        audited_host_has(host, &serving[i].relay->public[FAMILY_IPV4]))
			return true;
	}
	return false;
}

const struct dns_update_request *static_mx_automatic_set(const struct health_inputs *inputs, const char *host)
{
	const struct dns_update *update = domain_auditor_update(inputs->auditor, host);

	return update != NULL && update->is_automatic ? &update->wanted : NULL;
}

bool static_mx_is_updating(const struct health_inputs *inputs, const struct audited_host *host)
{
	const struct dns_update_request *set = static_mx_automatic_set(inputs, host->name);

	return set != NULL && !audited_host_has_only(host, set->addresses, set->count);
}

struct reason static_mx_quote(const struct address *addresses, unsigned count)
{
	struct reason quote = NO_REASON;

	for (unsigned i = 0; i < count; i++) {
		size_t length = strlen(quote.text);

		snprintf(quote.text + length, sizeof quote.text - length, "%s%s", i > 0 ? " " : "",
		        address_text(&addresses[i]).text);
	}
	return quote;
}

static const struct relay_health *relay_at(const struct comparison *comparison, const struct address *address)
{
	for (unsigned i = 0; i < comparison->count; i++) {
		if (health_has_address(comparison->serving[i].relay, address))
			return &comparison->serving[i];
	}
	return NULL;
}

static struct finding wrong_addresses(const char *detail, const struct relay_health *relay)
{
	return finding_with_detail(
	        finding_make(FINDING_MX_ADDRESSES_WRONG, relay != NULL ? relay->relay->key : NULL, NULL),
	        detail);
}

/* --- TLSA records --- */

const uint8_t *static_mx_pin(const struct relay_health *relay)
{
	const struct mx_pins *pins = &relay->relay->card.mx_pins;

	return pins->count > 0 ? pins->pins[0] : NULL;
}

/* Returns true if the TLSA records of `host` are known to make senders reject `relay`. */
static bool lacks_pin(const struct audited_host *host, const struct relay_health *relay)
{
	return host->tlsa.status == TLSA_VALIDATED && !host->tlsa.has_others &&
	       static_mx_pin(relay) != NULL && !tlsa_set_has(&host->tlsa, static_mx_pin(relay));
}

bool static_mx_awaits_pin(const struct context *ctx, const struct audited_domain *entry,
        const struct audited_host *host, const struct relay_health *relay)
{
	return lacks_pin(host, relay) || ctx->now.mono_ms < entry->pins_cached_until_ms;
}

/* Diagnoses the TLSA records of a host whose addresses are right. */
static struct finding diagnose_pins(const struct comparison *comparison, const struct audited_host *host)
{
	struct finding finding = plain_finding(FINDING_TLSA_MISMATCH);

	if (host->tlsa.status == TLSA_UNVALIDATED)
		return finding_pending("mx", &host->reason);
	for (unsigned i = 0; i < host->address_count; i++) {
		const struct relay_health *relay = relay_at(comparison, &host->addresses[i]);

		if (relay != NULL && !lacks_pin(host, relay))
			return plain_finding(FINDING_NONE);
	}
	finding.preference = host->preference;
	finding_set_name(finding.host, host->name);
	return finding;
}

/* --- Diagnoses --- */

static struct finding diagnose_addresses(const struct comparison *comparison, const struct audited_host *host)
{
	if (host->status == MX_HOST_STATIC_UNRESOLVED)
		return finding_pending("mx", &host->reason);
	if (host->address_count == 0)
		return wrong_addresses(host->has_zone_appended ? "appended" : "none", NULL);
	for (unsigned i = 0; i < host->address_count; i++) {
		const struct relay_health *relay = relay_at(comparison, &host->addresses[i]);
		struct finding finding = wrong_addresses(relay != NULL ? "wrong_host" : NULL, relay);

		finding.address = host->addresses[i];
		if (relay == NULL || health_has_lost_given_address(comparison->ctx, comparison->inputs,
		                             relay->relay, &finding.address))
			return finding;
	}
	return finding_make(FINDING_NONE, NULL, NULL);
}

/* Returns true if `host` is KEY16.PARENT.ORIGIN, the result of omitting the final dot in a zone file. */
static bool has_origin_appended(const char *host, const char *parent, const char *origin)
{
	char appended[2 * (DOMAIN_LENGTH_MAX + 1) + 1];

	snprintf(appended, sizeof appended, ".%s.%s", parent, origin);
	return strcmp(host + strcspn(host, "."), appended) == 0;
}

static bool lacks_final_dot(
        const struct settings *settings, const struct audited_host *host, const char *domain)
{
	const char *origin = host->zone[0] != '\0' ? host->zone : domain;

	for (unsigned i = 0; i < settings->pool_count; i++) {
		if (has_origin_appended(host->name, settings->pools[i].text, origin))
			return true;
	}
	return has_origin_appended(host->name, domain, origin);
}

/* Returns true if `host` is more likely a mistyped KEY16.POOL than a static MX. */
static bool is_mistyped(const struct settings *settings, const struct audited_host *host)
{
	return settings->pool_count > 0 && host->address_count == 0 &&
	       !settings_claims(settings, host->name + strcspn(host->name, ".") + 1);
}

/*
 * Returns a relay whose last known address we shouldn't recommend, or NULL. A relay that is not connected may
 * have moved, and DNS may already have its new address.
 */
static const struct member *find_moved_relay(
        const struct comparison *comparison, const struct audited_host *host)
{
	for (unsigned i = 0; i < comparison->count; i++) {
		const struct relay_health *relay = &comparison->serving[i];

		if (!relay->is_connected &&
		        static_mx_should_list(comparison->ctx, comparison->inputs, relay) &&
		        (comparison->count == 1 ||
		                !audited_host_has(host, &relay->relay->public[FAMILY_IPV4])))
			return relay->relay;
	}
	return NULL;
}

static struct finding diagnose_host(
        const struct comparison *comparison, const struct mx_status *mx, const struct audited_host *host)
{
	const struct settings *settings = comparison->ctx->settings;
	struct finding finding = diagnose_addresses(comparison, host);
	const struct member *moved = find_moved_relay(comparison, host);

	if (finding.code == FINDING_NONE)
		return diagnose_pins(comparison, host);
	if (lacks_final_dot(settings, host, mx->domain))
		finding = finding_with_detail(finding_make(FINDING_MX_WRONG_NAME, NULL, NULL),
		        mx->record_count > 1 ? "backup_missing_dot" : "missing_dot");
	else if (is_mistyped(settings, host) ||
	         domain_host_is_misspelled(comparison->ctx, comparison->inputs, mx->domain, host->name))
		finding = finding_make(FINDING_MX_WRONG_NAME, NULL, NULL);
	else if (finding.code == FINDING_PENDING)
		return finding;
	else if (static_mx_is_updating(comparison->inputs, host))
		return finding_pending("dns_command", NULL);
	else if (!static_mx_has_advice(
	                 comparison->ctx, comparison->inputs, comparison->serving, comparison->count))
		return finding_pending("relays", NULL);
	else if (moved != NULL && host->address_count > 0)
		return absent_friend_finding(comparison->inputs, moved->key);
	finding.preference = host->preference;
	finding_set_name(finding.host, host->name);
	return finding;
}

struct finding static_mx_diagnose(const struct context *ctx, const struct health_inputs *inputs,
        const struct mx_status *mx, const struct relay_health *serving, unsigned count)
{
	const struct comparison comparison = {ctx, inputs, serving, count};
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, mx->domain);
	struct finding diagnosis = finding_make(FINDING_NONE, NULL, NULL);
	bool is_audited = false;

	for (unsigned i = 0; entry != NULL && i < entry->audit.host_count; i++) {
		if (!audited_host_is_static(&entry->audit.hosts[i]))
			continue;
		is_audited = true;
		diagnosis = finding_worse(diagnosis, diagnose_host(&comparison, mx, &entry->audit.hosts[i]));
	}
	return mx->is_static && !is_audited ? finding_pending("mx", NULL) : diagnosis;
}

/* --- Stale name servers --- */

const struct host_answer *static_mx_stale_answer(
        const struct context *ctx, const struct audited_domain *entry, const struct audited_host *host)
{
	int64_t audited_s = (ctx->now.wall_ms - (ctx->now.mono_ms - entry->audited_ms)) / 1000;

	for (unsigned i = 0; i < host->answer_count; i++) {
		int64_t since_s = domain_history_stale_since_s(&entry->history, host, &host->answers[i]);

		if (since_s != 0 && audited_s >= since_s + STALE_S &&
		        !audited_host_matches(host, &host->answers[i]))
			return &host->answers[i];
	}
	return NULL;
}

static void warn_of_stale_server(
        struct warning_scan *scan, const struct audited_domain *entry, const struct audited_host *host)
{
	const struct host_answer *answer = static_mx_stale_answer(scan->ctx, entry, host);
	struct finding *finding;

	if (answer == NULL)
		return;
	const struct finding diagnosis = domain_diagnose_servers(scan->ctx, scan->inputs, entry->domain);

	if (diagnosis.code == FINDING_DOMAIN_NS_FAULTY || diagnosis.variant == VARIANT_INSIDE_VIEW)
		return; /* the MX records differ too */
	finding = warn_of_host(scan, FINDING_DOMAIN_NS_FAULTY, entry->domain, answer->server);
	finding->variant = VARIANT_STALE;
	finding->reason = answer->address_count > 0
	                          ? static_mx_quote(answer->addresses, answer->address_count)
	                          : reason_about(host->name, failure_reason(FAILURE_NO_ADDRESS));
}

/* --- Warnings --- */

static struct finding held_back(const struct comparison *comparison, const struct member *relay)
{
	const struct probe_result *probe =
	        reachability_get(comparison->inputs->reachability, relay, FAMILY_IPV4);

	return finding_with_detail(
	        finding_make(FINDING_RELAY_UNREACHABLE, relay->key, &probe->reason), "held_back");
}

static struct finding find_mismatch(const struct comparison *comparison, const struct audited_domain *entry,
        const struct audited_host *host)
{
	bool is_manual = !static_mx_is_updating(comparison->inputs, host);

	for (unsigned i = 0; i < comparison->count; i++) {
		const struct relay_health *relay = &comparison->serving[i];
		const struct address *address = &relay->relay->public[FAMILY_IPV4];
		bool is_listed = audited_host_has(host, address);
		bool is_missing = !is_listed && relay->is_connected &&
		                  static_mx_should_list(comparison->ctx, comparison->inputs, relay);
		struct finding finding;

		if (is_manual && is_listed && !static_mx_is_eligible(relay))
			finding = wrong_addresses(
			        relay->relay->beacon.draining ? "draining" : "dynamic", relay);
		else if (static_mx_is_held_back(comparison->inputs, host, relay))
			finding = held_back(comparison, relay->relay);
		else if ((is_listed || is_missing) && lacks_pin(host, relay))
			finding = finding_with_detail(
			        finding_make(FINDING_TLSA_MISMATCH, relay->relay->key, NULL), "relay");
		else if (is_manual && is_missing &&
		         !static_mx_awaits_pin(comparison->ctx, entry, host, relay))
			finding = finding_with_variant(wrong_addresses(NULL, relay), VARIANT_MISSING);
		else
			continue;
		finding.address = *address;
		return finding;
	}
	return finding_make(FINDING_NONE, NULL, NULL);
}

/* Returns true if another domain has the same warning. `meshctl dns` lists the records for all of them. */
static bool is_repeated(const struct warning_scan *scan, const struct finding *finding)
{
	for (unsigned i = 0; i < scan->count && finding->code == FINDING_MX_ADDRESSES_WRONG; i++) {
		if (scan->list[i].code == finding->code &&
		        address_compare(&scan->list[i].address, &finding->address) == 0)
			return true;
	}
	return false;
}

void static_mx_warnings_add(struct warning_scan *scan)
{
	const struct domain_auditor *auditor = scan->inputs->auditor;
	struct relay_health serving[CARD_SELECTED_MAX];
	const struct comparison comparison = {
	        scan->ctx, scan->inputs, serving, relay_health_list(scan->ctx, scan->inputs, serving)};
	bool has_advice = static_mx_has_advice(scan->ctx, scan->inputs, serving, comparison.count);

	for (unsigned i = 0; i < auditor->count; i++) {
		const struct domain_audit *audit = &auditor->list[i].audit;

		for (unsigned k = 0; k < audit->host_count; k++) {
			const struct audited_host *host = &audit->hosts[k];
			struct finding finding;

			warn_of_stale_server(scan, &auditor->list[i], host);
			if (host->status != MX_HOST_STATIC || !has_advice)
				continue;
			finding = find_mismatch(&comparison, &auditor->list[i], host);
			finding.preference = host->preference;
			finding_set_name(finding.host, host->name);
			finding_set_name(finding.domain, auditor->list[i].domain);
			if (finding.code != FINDING_NONE && !is_repeated(scan, &finding))
				warning_put(scan, finding);
		}
	}
}
