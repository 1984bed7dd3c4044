/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/domain_findings.h"

#include <stdio.h>

#include "proto/util/reason.h"

static struct finding host_finding(
        enum finding_code code, const char *detail, const char *host, const struct reason *reason)
{
	struct finding finding = finding_with_detail(finding_make(code, NULL, reason), detail);

	finding_set_name(finding.host, host);
	return finding;
}

/* Returns the latest audit of `domain`; an empty one if there is none. */
static const struct domain_audit *audit_of(const struct health_inputs *inputs, const char *domain)
{
	static const struct domain_audit empty;
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, domain);

	return entry != NULL ? &entry->audit : &empty;
}

/* --- Name servers --- */

static const struct mx_record *our_record(const struct context *ctx, const struct audited_server *server)
{
	for (unsigned i = 0; i < server->record_count; i++) {
		if (key16_is_label_of(ctx->key, server->records[i].host))
			return &server->records[i];
	}
	return NULL;
}

bool domain_uses_pool(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain, const char *pool)
{
	const struct audited_server *server = audit_first_answer(audit_of(inputs, domain));

	if (our_record(ctx, server) == NULL)
		return strcmp(pool, ctx->settings->pools[0].text) == 0;
	for (unsigned i = 0; i < server->record_count; i++) {
		const char *host = server->records[i].host;

		if (key16_is_label_of(ctx->key, host) && strcmp(host + KEY_POOL_LENGTH + 1, pool) == 0)
			return true;
	}
	return false;
}

static bool have_same_records(const struct audited_server *a, const struct audited_server *b)
{
	for (unsigned i = 0; i < a->record_count && i < b->record_count; i++) {
		if (a->records[i].preference != b->records[i].preference ||
		        strcmp(a->records[i].host, b->records[i].host) != 0)
			return false;
	}
	return a->record_count == b->record_count;
}

/*
 * Returns true if at least one of our remote relays is online and all online ones accept the domain, which
 * shows that they found our name in its MX records.
 */
static bool relays_accept_domain(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = health_selected_relays(inputs, relays), witnesses = 0;

	for (unsigned i = 0; i < count; i++) {
		if (member_is_self(relays[i]) || !health_is_served_by(inputs, relays[i]) ||
		        !health_is_online(ctx, inputs, relays[i]))
			continue;
		if (relay_status_accepts(inputs->relay_status, relays[i]->key, domain) != ACCEPT_OK)
			return false;
		witnesses++;
	}
	return witnesses > 0;
}

bool domain_has_split_horizon(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct domain_audit *audit = audit_of(inputs, domain);
	bool differs_here = false;

	for (unsigned i = 0; i < audit->server_count; i++) {
		const struct audited_server *server = &audit->servers[i];

		if (!server->has_answered || our_record(ctx, server) != NULL)
			continue;
		if (!server->is_local)
			return false;
		differs_here = true;
	}
	return differs_here && relays_accept_domain(ctx, inputs, domain);
}

bool domain_gets_no_dns_answer(const struct health_inputs *inputs, const char *domain)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, domain);

	if (entry == NULL)
		return false;
	if (entry->audited_ms == 0)
		return reason_is_set(&entry->reason);
	return !audit_first_answer(&entry->audit)->has_answered && !entry->audit.resolver_answers;
}

/* Returns true if nothing on our side, such as a firewall, NAT or a lack of IPv6, explains the silence. */
static bool should_reach_servers(const struct domain_audit *audit)
{
	for (unsigned i = 0; i < audit->server_count; i++) {
		if (audit->servers[i].is_local || audit->servers[i].reason.failure == FAILURE_NO_IPV4_ADDRESS)
			return false;
	}
	return audit->server_count > 0 && audit->security != DELEGATION_UNKNOWN;
}

bool domain_gets_direct_answer(const struct health_inputs *inputs, const char *domain)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, domain);

	return entry != nullptr && entry->audited_ms != 0 && audit_first_answer(&entry->audit)->has_answered;
}

bool domain_gets_only_resolver_answer(const struct health_inputs *inputs, const char *domain)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, domain);

	return entry != nullptr && entry->audit.resolver_answers && !should_reach_servers(&entry->audit);
}

static struct finding diagnose_no_response(const struct domain_audit *audit)
{
	struct reason reason = audit->reason;

	if (audit->server_count > 0)
		reason = reason_about(audit->servers[0].name, audit->servers[0].reason);
	if (!audit->resolver_answers)
		return finding_make(FINDING_DOMAIN_NS_FAULTY, NULL, &reason);
	return finding_with_variant(finding_make(FINDING_DNS_ONLY_BY_RESOLVER, NULL, &reason),
	        should_reach_servers(audit) ? VARIANT_PARENT_ANSWERS : VARIANT_NONE);
}

static struct finding diagnose_signatures(const struct domain_audit *audit)
{
	if (audit->security == DELEGATION_UNKNOWN)
		return finding_pending("dns", &audit->reason);
	for (unsigned i = 0; i < audit->server_count && audit->security == DELEGATION_SIGNED; i++) {
		const struct audited_server *server = &audit->servers[i];
		struct finding finding = host_finding(FINDING_DOMAIN_BOGUS, NULL, server->name, NULL);

		if (!server->has_answered || server->signature == SIGNATURE_VALID)
			continue;
		if (server->signature == SIGNATURE_EXPIRED) {
			finding.detail = "expired";
			finding.expired_s = server->expires_s;
		}
		return finding;
	}
	return plain_finding(FINDING_NONE);
}

/* Returns a finding that quotes the MX records of `server`. */
static struct finding disagreement_of(const struct audited_server *server)
{
	struct finding finding = host_finding(FINDING_DOMAIN_NS_FAULTY, "disagree", server->name, NULL);

	if (server->record_count == 0)
		finding.reason = failure_reason(FAILURE_NO_MX);
	for (unsigned i = 0; i < server->record_count; i++) {
		size_t length = strlen(finding.reason.text);

		snprintf(finding.reason.text + length, sizeof finding.reason.text - length, "%sMX %u %.160s",
		        i > 0 ? ", " : "", server->records[i].preference, server->records[i].host);
	}
	return finding;
}

/*
 * Reports the first name server whose MX records differ from a reference server's. The reference is a server
 * whose MX points to us, or else the first that answered.
 */
static struct finding diagnose_agreement(const struct context *ctx, const struct domain_audit *audit)
{
	const struct audited_server *reference = audit_first_answer(audit);

	for (unsigned i = 0; i < audit->server_count && our_record(ctx, reference) == NULL; i++) {
		if (our_record(ctx, &audit->servers[i]) != NULL)
			reference = &audit->servers[i];
	}
	for (unsigned i = 0; i < audit->server_count; i++) {
		if (audit->servers[i].has_answered && !have_same_records(&audit->servers[i], reference))
			return disagreement_of(&audit->servers[i]);
	}
	return plain_finding(FINDING_NONE);
}

const struct mx_record *domain_find_our_record(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct domain_audit *audit = audit_of(inputs, domain);
	const struct audited_server *server = audit_first_answer(audit);

	if (!server->has_answered || diagnose_agreement(ctx, audit).code != FINDING_NONE)
		return NULL;
	return our_record(ctx, server);
}

struct finding domain_find_silent_server(const struct health_inputs *inputs, const char *domain)
{
	const struct domain_audit *audit = audit_of(inputs, domain);
	const struct audited_server *silent = NULL;
	struct finding finding;

	/* Prefer a server that is down to one that we cannot test for lack of IPv6. */
	for (unsigned i = 0; i < audit->server_count; i++) {
		if (!audit->servers[i].has_answered &&
		        (silent == NULL || silent->reason.failure == FAILURE_NO_IPV4_ADDRESS))
			silent = &audit->servers[i];
	}
	if (silent == NULL || audit->is_unregistered || !audit_first_answer(audit)->has_answered)
		return plain_finding(FINDING_NONE);
	finding = host_finding(FINDING_DOMAIN_NS_FAULTY, "one_down", silent->name, &silent->reason);
	finding_set_name(finding.domain, domain);
	return finding;
}

struct finding domain_unregistered_pool(const char *pool)
{
	return host_finding(FINDING_DOMAIN_UNREGISTERED, "pool", strchr(pool, '.') + 1, NULL);
}

struct finding domain_diagnose_servers(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, domain);
	const struct mx_status *mx = mx_monitor_get(inputs->mx_monitor, domain);
	struct finding finding;

	if (entry == NULL || entry->audited_ms == 0)
		return finding_pending("dns", entry != NULL ? &entry->reason : NULL);
	if (entry->audit.is_unregistered)
		return host_finding(FINDING_DOMAIN_UNREGISTERED, NULL, domain, NULL);
	if (!audit_first_answer(&entry->audit)->has_answered)
		return diagnose_no_response(&entry->audit);
	if (domain_has_split_horizon(ctx, inputs, domain))
		return finding_with_variant(plain_finding(FINDING_PENDING), VARIANT_INSIDE_VIEW);
	finding = finding_worse(diagnose_signatures(&entry->audit), diagnose_agreement(ctx, &entry->audit));
	/* Senders need one name server, but a relay needs two to learn a new MX (SPEC 8.4). */
	if (mx != NULL && mx->last_lookup == MX_LOOKUP_NO_QUORUM && !mx_points_to_member(mx, ctx->key))
		finding = finding_worse(finding, domain_find_silent_server(inputs, domain));
	return finding;
}

/* --- MX hosts --- */

enum { TYPING_ERRORS_MAX = 2 };

bool domain_host_is_proxied(const struct audited_host *host)
{
	return strncmp(host->name, "_dc-mx.", strlen("_dc-mx.")) == 0;
}

static struct finding proxied_host_finding(enum finding_code code, const struct audited_host *host)
{
	const struct reason reason = failure_reason(FAILURE_PROXIED);
	struct finding finding = host_finding(code, NULL, host->name, &reason);

	finding.preference = host->preference;
	return finding;
}

static bool is_relay_address(const struct health_inputs *inputs, const struct address *address)
{
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = health_selected_relays(inputs, relays);

	for (unsigned i = 0; i < count; i++) {
		if (health_is_served_by(inputs, relays[i]) && health_has_address(relays[i], address))
			return true;
	}
	return false;
}

/* Returns true if `host` is another name for our relays, such as the name in a relay's certificate. */
static bool points_to_relays(const struct health_inputs *inputs, const struct audited_host *host)
{
	for (unsigned i = 0; i < host->address_count; i++) {
		if (!is_relay_address(inputs, &host->addresses[i]))
			return false;
	}
	return host->address_count > 0;
}

bool domain_host_is_a_relay(const struct health_inputs *inputs, const char *domain, const char *name)
{
	const struct domain_audit *audit = audit_of(inputs, domain);

	for (unsigned i = 0; i < audit->host_count; i++) {
		if (strcmp(audit->hosts[i].name, name) == 0)
			return audit->hosts[i].status != MX_HOST_OURS &&
			       points_to_relays(inputs, &audit->hosts[i]);
	}
	return false;
}

bool domain_host_is_down(const struct health_inputs *inputs, const struct audited_host *host)
{
	/* If we cannot reach any relay either, our provider probably blocks outgoing port 25. */
	return host->status == MX_HOST_UNREACHABLE &&
	       (host->address_count == 0 || !reachability_all_failed(inputs->reachability));
}

bool domain_uses_relays_as_backup(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct mx_status *mx = mx_monitor_get(inputs->mx_monitor, domain);

	for (unsigned i = 0; mx != NULL && i < mx->preferred_count; i++) {
		const struct audited_host *host = audit_find_host(audit_of(inputs, domain), mx->preferred[i]);

		/* The audit skips names in the pool, which are all relays. */
		if (host == NULL || points_to_relays(inputs, host) ||
		        (host->status == MX_HOST_OURS && ctx->settings->relay))
			return false;
		if (!domain_host_is_down(inputs, host))
			return true;
	}
	return false;
}

struct domain_name domain_own_host(const struct context *ctx, const char *parent)
{
	return domain_below(key16_text(ctx->key).text, parent);
}

/* Returns true if at most `edits` insertions, deletions and substitutions turn `a` into `b`. */
static bool is_within_edits(const char *a, const char *b, unsigned edits) /* NOLINT(misc-no-recursion) */
{
	while (*a != '\0' && *a == *b) {
		a++;
		b++;
	}
	if (*a == '\0' || *b == '\0')
		return strlen(a) + strlen(b) <= edits;
	return edits > 0 &&
	       (is_within_edits(a + 1, b + 1, edits - 1) || is_within_edits(a + 1, b, edits - 1) ||
	               is_within_edits(a, b + 1, edits - 1));
}

/* Returns true if `name` starts with our key, and is in a pool or a local domain or points to a relay. */
static bool is_plausible_name(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain, const char *name)
{
	const struct audited_host *host = audit_find_host(audit_of(inputs, domain), name);
	uint8_t key[KEY16_SIZE];

	if (!key16_is_label_of(ctx->key, name))
		return false;
	for (unsigned i = 0; host != NULL && i < host->address_count; i++) {
		if (is_relay_address(inputs, &host->addresses[i]))
			return true;
	}
	return settings_member_name(ctx->settings, name, key) ||
	       settings_claims(ctx->settings, name + KEY_POOL_LENGTH + 1);
}

bool domain_host_is_misspelled(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain, const char *name)
{
	const struct settings *settings = ctx->settings;
	bool is_close = is_within_edits(name, domain_own_host(ctx, domain).text, TYPING_ERRORS_MAX);

	for (unsigned i = 0; i < settings->pool_count; i++)
		is_close |= is_within_edits(
		        name, domain_own_host(ctx, settings->pools[i].text).text, TYPING_ERRORS_MAX);
	return is_close && !is_plausible_name(ctx, inputs, domain, name);
}

/*
 * An MX behind ours gets too little mail to matter, and an old one stays there for a while (mx_plan.h).
 * Nothing ranks ahead of 0, but a tie is harmless if senders cannot reach the old host.
 */
static bool is_superseded(const struct audited_host *host, uint16_t our_preference)
{
	return host->preference > our_preference ||
	       (our_preference == 0 && host->status == MX_HOST_UNREACHABLE);
}

static struct finding diagnose_host(
        const struct health_inputs *inputs, const struct audited_host *host, uint16_t our_preference)
{
	if (host->status == MX_HOST_OURS || audited_host_is_static(host))
		return plain_finding(FINDING_NONE);
	if (host->status == MX_HOST_REFUSES)
		return host_finding(FINDING_MX_HOST_HARMFUL, NULL, host->name, &host->reason);
	if (points_to_relays(inputs, host))
		return plain_finding(FINDING_NONE); /* relays are tested by canaries */
	if (is_superseded(host, our_preference))
		return plain_finding(FINDING_NONE);
	if (host->status == MX_HOST_UNREACHABLE && domain_host_is_proxied(host))
		return proxied_host_finding(FINDING_MX_HOST_UNTESTED, host);
	if (host->status == MX_HOST_UNREACHABLE)
		return host_finding(FINDING_MX_HOST_UNTESTED, NULL, host->name, &host->reason);
	/* The host accepts or defers mail, and we cannot see where that mail goes. */
	return host_finding(FINDING_MX_HOST_UNTESTED, "other_server", host->name, &host->reason);
}

struct finding domain_find_wrong_name(
        const struct context *ctx, const struct health_inputs *inputs, const char *domain)
{
	const struct domain_audit *audit = audit_of(inputs, domain);

	for (unsigned i = 0; i < audit->host_count; i++) {
		const struct audited_host *host = &audit->hosts[i];
		struct finding finding = host_finding(FINDING_MX_WRONG_NAME, "alias", host->name, NULL);

		finding.preference = host->preference;
		if (host->is_member_alias)
			return finding;
		if (domain_host_is_misspelled(ctx, inputs, domain, host->name))
			return finding_with_detail(finding, NULL);
		/* A relay would defer mail for this domain, so a host that replies 2xx or 5xx is not one. */
		if (domain_host_is_proxied(host) && host->has_other_ipv4 && host->status != MX_HOST_ACCEPTS &&
		        host->status != MX_HOST_REFUSES)
			return proxied_host_finding(FINDING_MX_WRONG_NAME, host);
	}
	return plain_finding(FINDING_NONE);
}

bool domain_is_alias(const struct health_inputs *inputs, const char *domain)
{
	return audit_first_answer(audit_of(inputs, domain))->is_alias;
}

struct finding domain_adjust_mx_advice(
        const struct health_inputs *inputs, const char *domain, struct finding advice)
{
	if (domain_is_alias(inputs, domain)) {
		const struct reason reason = failure_reason(FAILURE_ALIAS);

		return finding_make(FINDING_MX_ABSENT, NULL, &reason);
	}
	/* Any other host that rejects postmaster may still have mailboxes. */
	if (strcmp(advice.host, ".") == 0) {
		advice.detail = "refuses";
		advice.reason = failure_reason(FAILURE_NULL_MX);
		advice.is_removable = true;
	}
	return advice;
}

/* While the relays, at `preference`, are only a backup, senders prefer the record for this server. */
static uint16_t best_own_preference(const struct domain_audit *audit, uint16_t preference)
{
	for (unsigned i = 0; i < audit->host_count; i++) {
		if (audit->hosts[i].status == MX_HOST_OURS && audit->hosts[i].preference < preference)
			preference = audit->hosts[i].preference;
	}
	return preference;
}

bool domain_host_is_untested(const struct health_inputs *inputs, const char *domain,
        const struct audited_host *host, uint16_t preference)
{
	preference = best_own_preference(audit_of(inputs, domain), preference);
	return diagnose_host(inputs, host, preference).code == FINDING_MX_HOST_UNTESTED;
}

struct finding domain_diagnose_hosts(
        const struct health_inputs *inputs, const char *domain, uint16_t preference)
{
	const struct domain_audit *audit = audit_of(inputs, domain);
	struct finding diagnosis =
	        audit->server_count > 0 ? plain_finding(FINDING_NONE) : finding_pending("mx", NULL);

	preference = best_own_preference(audit, preference);
	for (unsigned i = 0; i < audit->host_count; i++) {
		const struct audited_host *host = &audit->hosts[i];
		struct finding finding = diagnose_host(inputs, host, preference);

		finding.preference = host->preference;
		if (finding.code != FINDING_NONE)
			diagnosis = finding_worse(diagnosis, finding);
	}
	return diagnosis;
}
