/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/dns_advice/mta_sts.h"

#include "proto/health/diagnosis/domain_findings.h"
#include "proto/health/dns_advice/mx_plan.h"
#include "proto/util/sorted.h"

enum {
	DEFAULT_MAX_AGE_S = 7 * 86400,
	OFFER_RELAYS_MIN = 2, /* a single relay would receive all MTA-STS mail */
};

/* --- What senders that enforce the policy encounter --- */

static bool has_invalid_certificate(const struct audited_domain *entry, const char *name)
{
	const struct tls_host *host = tls_audit_find_host(&entry->audit.tls, name);

	return host != NULL && host->certificate == CERTIFICATE_INVALID;
}

/* Returns an MX host that the policy permits and that is one of our relays with this result, or NULL. */
static const char *find_listed_relay(const struct audited_domain *entry, enum certificate_check result)
{
	const struct audited_server *zone = audit_first_answer(&entry->audit);

	for (unsigned i = 0; i < zone->record_count; i++) {
		const struct tls_host *host = tls_audit_find_host(&entry->audit.tls, zone->records[i].host);

		if (host != NULL && host->relay.length > 0 && host->certificate == result &&
		        !mx_tls_policy_omits(&entry->history.policy, host->name))
			return host->name;
	}
	return NULL;
}

/* Returns true for a dead server that no longer ranks ahead of us, and so has no diagnosis of its own. */
static bool is_abandoned(const struct health_inputs *inputs, const struct audited_domain *entry,
        const struct mx_record *record)
{
	const struct mx_status *mx = mx_monitor_get(inputs->mx_monitor, entry->domain);
	const struct audited_host *host = audit_find_host(&entry->audit, record->host);

	return mx != NULL && record->preference >= mx->preference && host != NULL &&
	       domain_host_is_down(inputs, host) &&
	       !domain_host_is_a_relay(inputs, entry->domain, host->name);
}

/*
 * Returns a primary MX host if senders reject all of them, or else NULL. Senders always skip our own name, so
 * it counts only if it is alone. A domain that does not use that name yet is not ours to judge.
 */
static const char *find_rejected_primary(
        const struct context *ctx, const struct health_inputs *inputs, const struct audited_domain *entry)
{
	const struct audited_server *zone = audit_first_answer(&entry->audit);
	int primary = -1; /* an index into the records */
	const char *own_name = NULL;

	for (unsigned i = 0; i < zone->record_count; i++) {
		const struct mx_record *record = &zone->records[i];

		if (key16_is_label_of(ctx->key, record->host)) {
			own_name = record->host;
		} else if (!is_abandoned(inputs, entry, record) &&
		           (primary < 0 || record->preference == zone->records[primary].preference)) {
			if (!mx_tls_policy_omits(&entry->history.policy, record->host) &&
			        !has_invalid_certificate(entry, record->host))
				return NULL;
			primary = (int)i;
		}
	}
	return own_name != NULL && primary >= 0 ? zone->records[primary].host : own_name;
}

/* Returns true if `pattern` covers a name in a pool that belongs to none of the relays that we allow. */
static bool is_former_relay(
        const struct context *ctx, const struct health_inputs *inputs, const char *pattern)
{
	const struct settings *settings = ctx->settings;

	if (!settings_is_pool_host(settings, pattern))
		return false;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];
		const struct member *member = members_find(inputs->members, friend->key);

		if (host_is_named_for(pattern, friend->key))
			return !friend->is_allowed || settings_blocked(settings, friend->key) != NULL ||
			       (member != NULL && member_has_card(member) && !member->card.relays);
	}
	return !settings->relay || !host_is_named_for(pattern, ctx->key);
}

/* What is wrong with the policy that senders have. The names are NULL if nothing is. */
struct problems {
	const char *rejected; /* an MX host that the domain depends on, but that fails the policy */
	const char *former;   /* a pattern that covers a former relay */
};

static struct problems find_problems(
        const struct context *ctx, const struct health_inputs *inputs, const struct audited_domain *entry)
{
	const struct sts_policy *policy = &entry->history.policy;
	struct problems found = {.rejected = find_listed_relay(entry, CERTIFICATE_INVALID)};

	/* A backup MX counts only if it is our relay, since we cannot tell whether senders reach others. */
	if (found.rejected == NULL && find_listed_relay(entry, CERTIFICATE_VALID) == NULL)
		found.rejected = find_rejected_primary(ctx, inputs, entry);
	for (unsigned i = 0; i < policy->count && found.former == NULL; i++) {
		if (is_former_relay(ctx, inputs, policy->patterns[i].text))
			found.former = policy->patterns[i].text;
	}
	return found;
}

/* --- Warnings --- */

static void check_enforced_policy(struct warning_scan *scan, const struct audited_domain *entry)
{
	const struct problems found = find_problems(scan->ctx, scan->inputs, entry);

	if (found.rejected != NULL) {
		const struct tls_host *host = tls_audit_find_host(&entry->audit.tls, found.rejected);
		struct finding *finding =
		        warn_of_host(scan, FINDING_MX_STS_UNCOVERED, entry->domain, found.rejected);

		if (key16_is_label_of(scan->ctx->key, found.rejected))
			finding->detail = "only_mx";
		else if (has_invalid_certificate(entry, found.rejected))
			finding->detail = "certificate";
		else if (host != NULL && host->relay.length == 0 && !mx_tls_owns_name(host, scan->settings))
			finding->detail = "other_name";
	}
	if (found.former != NULL && found.former[0] == '*')
		warn_of_host(scan, FINDING_MX_STS_FORMER_RELAY, entry->domain, found.former + 2)->detail =
		        "wildcard";
	else if (found.former != NULL)
		warn_of_host(scan, FINDING_MX_STS_FORMER_RELAY, entry->domain, found.former);
}

void mta_sts_warnings_add(struct warning_scan *scan)
{
	for (unsigned i = 0; i < scan->inputs->auditor->count; i++) {
		const struct audited_domain *entry = &scan->inputs->auditor->list[i];
		const struct tls_audit *tls = &entry->audit.tls;

		if (entry->history.policy.mode == STS_MODE_ENFORCE)
			check_enforced_policy(scan, entry);
		if (tls->lacks_curl)
			warn_of_host(scan, FINDING_MX_STS_UNREADABLE, entry->domain, "")->detail = "no_curl";
		else if (tls->sts_scope == STS_SCOPE_POLICY && tls->sts_mode == STS_MODE_UNKNOWN)
			warn_of_host(scan, FINDING_MX_STS_UNREADABLE, entry->domain, "")->reason =
			        tls->sts_reason;
	}
}

/* --- The next step --- */

struct planner {
	const struct context *ctx;
	const struct health_inputs *inputs;
	const struct path_check *check;
	const struct audited_domain *entry;
	struct problems problems;
	bool mx_points_to_us;
	unsigned relay_count; /* relays in the planned policy */
	bool differs;         /* the planned policy is not the one being served */
	struct sts_plan plan;
};

/* An unreachable relay is neither added to the policy nor removed from it. */
static bool is_wanted_relay(const struct planner *planner, const struct tls_host *host)
{
	if (host->certificate == CERTIFICATE_UNTESTED)
		return host->is_in_policy &&
		       (host->relay.length > 0 ||
		               settings_is_pool_host(planner->ctx->settings, host->name)) &&
		       !is_former_relay(planner->ctx, planner->inputs, host->name);
	return mx_tls_is_certified_relay(planner->ctx, planner->inputs, planner->entry, host);
}

/* Keeps the operator's own entries, and adds the other MX hosts that senders need. */
static bool is_wanted_server(const struct planner *planner, const struct tls_host *host)
{
	const char *rejected = planner->problems.rejected;
	uint8_t key[KEY16_SIZE];

	if (settings_is_pool_host(planner->ctx->settings, host->name) ||
	        settings_member_name(planner->ctx->settings, host->name, key))
		return false;
	if (planner->plan.is_offer)
		return host->certificate == CERTIFICATE_VALID && host->relay.length == 0;
	if (!mx_tls_owns_name(host, planner->ctx->settings)) /* it may be a former relay's */
		return host->is_in_policy;
	return host->is_in_policy || (rejected != NULL && strcmp(host->name, rejected) == 0 &&
	                                     !key16_is_label_of(planner->ctx->key, rejected));
}

static void plan_policy(struct planner *planner)
{
	const struct tls_audit *tls = &planner->entry->audit.tls;
	struct sts_policy *policy = &planner->plan.policy;

	policy->mode = tls->sts_scope == STS_SCOPE_POLICY ? tls->sts_mode : STS_MODE_TESTING;
	planner->plan.max_age_s = tls->max_age_s > 0 ? tls->max_age_s : DEFAULT_MAX_AGE_S;
	for (unsigned i = 0; i < tls->host_count; i++) {
		const struct tls_host *host = &tls->hosts[i];
		bool is_relay = is_wanted_relay(planner, host);
		bool is_wanted = is_relay || is_wanted_server(planner, host);

		planner->relay_count += is_relay;
		planner->differs |= is_wanted != host->is_in_policy;
		if (is_wanted)
			policy->patterns[policy->count++] = domain_name_of(text_bytes(host->name));
	}
	planner->plan.first_relays = mx_tls_first_relays(planner->ctx, planner->inputs, planner->entry, true);
	sorted_sort(policy->patterns, policy->count, sizeof *policy->patterns, by_name);
}

static bool has_earlier_problem(const struct planner *planner)
{
	enum finding_code code = planner->check->diagnosis.code;

	if (!planner->mx_points_to_us)
		return code != FINDING_MX_STS_POLICY && code != FINDING_MX_ELSEWHERE &&
		       code != FINDING_MX_ABSENT;
	for (enum stage stage = STAGE_MTA; stage < STAGE_MX; stage++) {
		if (planner->check->stages[stage].state == EVIDENCE_BROKEN)
			return true;
	}
	return false;
}

/* Returns the step for a correct policy. */
static enum sts_step mx_step(const struct planner *planner)
{
	struct mx_plan records;

	/* Unless MTA-STS is the obstacle, the domain's own diagnosis points to the list of records. */
	if (!planner->mx_points_to_us)
		return planner->check->diagnosis.code == FINDING_MX_STS_POLICY ? STS_STEP_MX : STS_STEP_DONE;
	records = mx_plan_make(planner->ctx, planner->inputs, planner->check, false);
	for (unsigned i = 0; i < records.count; i++) {
		if (records.steps[i].note != NULL &&
		        strcmp(records.steps[i].note, dns_note(NOTE_MTA_STS)) == 0)
			return STS_STEP_MX;
	}
	return STS_STEP_DONE;
}

static enum sts_step policy_step(struct planner *planner)
{
	const struct tls_audit *tls = &planner->entry->audit.tls;
	const char *rejected = planner->problems.rejected;
	bool lacks_certificate = rejected != NULL && has_invalid_certificate(planner->entry, rejected);
	/* Any other change to the policy waits until a relay has a certificate. */
	bool is_urgent = !lacks_certificate && (rejected != NULL || planner->problems.former != NULL);

	if (!planner->plan.is_offer && lacks_certificate &&
	        !settings_is_pool_host(planner->ctx->settings, rejected)) {
		planner->plan.host = rejected;
		return STS_STEP_CERTIFICATE;
	}
	if (has_earlier_problem(planner))
		return STS_STEP_BLOCKED;
	plan_policy(planner);
	if (planner->plan.is_offer && planner->relay_count >= OFFER_RELAYS_MIN)
		return STS_STEP_OFFER;
	if (planner->plan.is_offer)
		return tls->has_tested_relay ? STS_STEP_TOO_FEW_CERTIFICATES : STS_STEP_UNTESTED;
	if (planner->differs && planner->plan.policy.count > 0 && (planner->relay_count > 0 || is_urgent))
		return STS_STEP_POLICY;
	if (planner->relay_count == 0 && (tls->sts_mode == STS_MODE_ENFORCE || planner->mx_points_to_us))
		return tls->has_tested_relay ? STS_STEP_NO_CERTIFICATE : STS_STEP_UNTESTED;
	return mx_step(planner);
}

static enum sts_step next_step(struct planner *planner)
{
	const struct mx_status *mx = mx_monitor_get(planner->inputs->mx_monitor, planner->check->domain);
	enum sts_scope scope = domain_auditor_sts_scope(planner->inputs->auditor, planner->ctx, mx);
	bool is_harmful = planner->problems.rejected != NULL || planner->problems.former != NULL;
	const struct tls_audit *tls = &planner->entry->audit.tls;

	if (mx != NULL && mx->sts == STS_RECORD_UNKNOWN)
		return STS_STEP_NO_LOOKUP;
	if (mx == NULL || scope == STS_SCOPE_NONE)
		return STS_STEP_UNUSED;
	/* Deleting the TXT record does not recall the policy from senders' caches (RFC 8461 8.3). */
	if (scope == STS_SCOPE_CERTIFICATES &&
	        !domain_auditor_is_offering(planner->inputs->auditor, planner->ctx))
		return is_harmful ? STS_STEP_WITHDRAW : STS_STEP_UNUSED;
	planner->plan.is_offer = scope == STS_SCOPE_CERTIFICATES;
	if (scope != tls->sts_scope)
		return STS_STEP_NO_LOOKUP;
	planner->mx_points_to_us = mx_points_to_member(mx, planner->ctx->key);
	if (!planner->plan.is_offer && tls->sts_mode == STS_MODE_UNKNOWN)
		return tls->lacks_curl ? STS_STEP_NO_CURL : STS_STEP_UNREADABLE;
	return tls->sts_mode == STS_MODE_NONE ? mx_step(planner) : policy_step(planner);
}

struct sts_plan mta_sts_plan(
        const struct context *ctx, const struct health_inputs *inputs, const struct path_check *check)
{
	const struct audited_domain *entry = domain_auditor_get(inputs->auditor, check->domain);
	struct planner planner = {ctx, inputs, check, entry, find_problems(ctx, inputs, entry),
	        .plan.reason = entry->audit.tls.sts_reason};

	planner.plan.step = next_step(&planner);
	return planner.plan;
}
