/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/path_check.h"

#include <stdlib.h>

#include "proto/health/absent_friends.h"
#include "proto/health/diagnosis/dnssec_findings.h"
#include "proto/health/diagnosis/domain_findings.h"
#include "proto/health/diagnosis/home_findings.h"
#include "proto/health/diagnosis/mx_guard.h"
#include "proto/health/diagnosis/static_mx.h"
#include "proto/health/lost_relays.h"
#include "proto/health/relay_health.h"
#include "proto/membership/relay_selection.h"
#include "proto/relay/persist.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

/* Inputs for diagnosing one domain. */
struct path {
	const struct context *ctx;
	const struct health_inputs *inputs;
	const struct uplink *uplink;
	const struct finding *answers; /* what is wrong with the name servers' answers for our name */
	const struct member *relays[CARD_SELECTED_MAX]; /* selected by our card; may include this server */
	unsigned relay_count;
	struct relay_health serving[CARD_SELECTED_MAX]; /* the selected relays that serve us */
	unsigned serving_count;
	struct lost_relays lost;
	const char *domain;
	const struct mx_status *mx; /* NULL: not monitored yet */
	bool uses_no_pool;          /* see health_uses_no_pool() */
};

void path_checks_fini(struct path_checks *checks)
{
	free(checks->list);
	*checks = (struct path_checks){0};
}

const struct path_check *path_checks_get(const struct path_checks *checks, const char *domain)
{
	return sorted_find(checks->list, checks->count, sizeof *checks->list, domain, by_name);
}

static bool has_mx_answer(const struct mx_status *mx)
{
	return mx != NULL && mx->verdict != MX_VERDICT_UNKNOWN;
}

static bool mx_points_to_us(const struct path *path)
{
	return has_mx_answer(path->mx) && mx_points_to_member(path->mx, path->ctx->key);
}

/* --- STAGE_MTA --- */

static struct finding diagnose_mta(const struct path *path)
{
	return home_diagnose(path->ctx, path->inputs, path->domain);
}

/* --- STAGE_RELAYS --- */

/* Diagnoses the first failed connection attempt to a friend, or returns FINDING_NONE. */
static struct finding diagnose_dials(const struct settings *settings, const struct health_inputs *inputs)
{
	const struct peers *peers = inputs->peers;

	for (unsigned i = 0; i < peers->dialer.count; i++) {
		const struct dial_target *target = &peers->dialer.targets[i];

		if (settings_friend(settings, target->key) == NULL)
			continue;
		if (target->error == DISCONNECT_UNKNOWN_TO_PEER)
			return finding_make(FINDING_KEY_NOT_ACCEPTED, target->key, NULL);
		if (target->error != DISCONNECT_NONE)
			return absent_friend_finding(inputs, target->key);
	}
	return plain_finding(FINDING_NONE);
}

/* Explains why no friend is selected as a relay: a candidate is not allowed, or there is none. */
static struct finding diagnose_offers(const struct path *path)
{
	const struct settings *settings = path->ctx->settings;

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct member *member = members_find(path->inputs->members, settings->friends[i].key);

		if (!settings->friends[i].is_allowed && member != NULL && relay_is_offered(path->ctx, member))
			return finding_make(FINDING_RELAY_NOT_ALLOWED, member->key, NULL);
	}
	return plain_finding(FINDING_NO_RELAY_OFFERED);
}

/*
 * Without a pool, at least one relay must be eligible for a static MX. A draining relay that is already in
 * DNS will do, since it keeps carrying mail until another relay replaces it.
 */
static struct finding diagnose_suitability(const struct path *path)
{
	if (!path->uses_no_pool)
		return plain_finding(FINDING_NONE);
	for (unsigned i = 0; i < path->serving_count; i++) {
		const struct relay_health *health = &path->serving[i];

		if (static_mx_is_eligible(health) ||
		        (health->is_in_dns && !health->relay->card.has_dynamic_address))
			return plain_finding(FINDING_NONE);
	}
	return finding_with_detail(plain_finding(FINDING_NO_RELAY_OFFERED), "none_fixed");
}

/*
 * Returns true if the local relay is our only one, so that our mail depends on no friend. Returns false until
 * we have a friend's card, and if an allowed relay has been lost, since that is a failure.
 */
static bool is_own_sole_relay(const struct path *path)
{
	const struct settings *settings = path->ctx->settings;
	bool knows_a_friend = false;

	if (path->relay_count != 1 || !member_is_self(path->relays[0]))
		return false;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct member *friend = members_find(path->inputs->members, settings->friends[i].key);

		if (friend == NULL || !member_has_card(friend))
			continue;
		if (settings->friends[i].is_allowed && relay_is_offered(path->ctx, friend))
			return false;
		knows_a_friend = true;
	}
	return knows_a_friend;
}

/* Returns true if our only other relay is absent, and the local relay can take the mail. */
static bool is_covered_by_own_relay(const struct path *path)
{
	bool is_own_usable = false, is_other_absent = false;

	for (unsigned i = 0; i < path->serving_count; i++) {
		const struct relay_health *health = &path->serving[i];

		if (member_is_self(health->relay))
			is_own_usable = health->is_usable;
		else
			is_other_absent = friend_is_absent(path->inputs, health->relay->key);
	}
	return path->relay_count == 2 && is_own_usable && is_other_absent;
}

/* Returns true if name servers were answering us directly when we last saw a friend. */
static bool had_direct_dns(const struct uplink *uplink)
{
	return uplink->direct_dns_ms != 0 && uplink->direct_dns_ms + HEALTH_SILENCE_MS >= uplink->contact_ms;
}

static bool is_dns_down(const struct path *path)
{
	const struct settings *settings = path->ctx->settings;
	const struct observation *seen = task_get(path->ctx, JOB_DELEGATION, NO_SUBJECT);

	if (seen->failures > 0 && (seen->reason->failure == FAILURE_NO_SYSTEM_RESOLVER ||
	                                  seen->reason->failure == FAILURE_NO_CONFIGURED_RESOLVER))
		return true;
	/*
	 * A nearby resolver may answer from its cache while we are offline, so also check the audits. Its
	 * answer counts only if a firewall may explain why the name servers are silent.
	 */
	for (unsigned i = 0; i < settings->domain_count; i++) {
		const char *domain = settings->domains[i].text;

		if (!domain_gets_no_dns_answer(path->inputs, domain) &&
		        !(had_direct_dns(path->uplink) &&
		                domain_gets_only_resolver_answer(path->inputs, domain)))
			return false;
	}
	return true;
}

static bool is_offline(const struct path *path)
{
	const struct settings *settings = path->ctx->settings;

	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (!health_is_unreachable(path->inputs, settings->friends[i].key))
			return false;
	}
	return is_dns_down(path);
}

static struct finding diagnose_relays(const struct path *path)
{
	const struct health_inputs *inputs = path->inputs;
	const struct member *disconnected = NULL;
	bool is_connected = health_connected_count(inputs) > 0;
	bool awaits_answer = false;

	if (path->ctx->settings->friend_count == 0)
		return plain_finding(FINDING_NO_FRIENDS);
	if (is_offline(path))
		return plain_finding(FINDING_OFFLINE);
	if (is_own_sole_relay(path) || is_covered_by_own_relay(path))
		return diagnose_suitability(path);
	if (!is_connected) {
		struct finding failed_dial = diagnose_dials(path->ctx->settings, inputs);

		if (failed_dial.code != FINDING_NONE)
			return failed_dial;
	}
	for (unsigned i = 0; i < path->relay_count; i++) {
		const struct member *relay = path->relays[i];

		if (member_is_self(relay))
			continue;
		if (health_is_served_by(inputs, relay))
			return diagnose_suitability(path);
		if (peers_up(inputs->peers, relay->key) == NULL)
			disconnected = relay;
		else
			awaits_answer = true;
	}
	if (!is_connected || awaits_answer)
		return finding_pending("relays", NULL);
	if (disconnected != NULL)
		return absent_friend_finding(inputs, disconnected->key);
	return diagnose_offers(path);
}

/* --- STAGE_DNS --- */

/* Returns the first of our pools that the domain depends on. */
static const char *first_used_pool(const struct path *path)
{
	const struct settings *settings = path->ctx->settings;
	unsigned index = 0;

	while (index + 1 < settings->pool_count &&
	        !domain_uses_pool(path->ctx, path->inputs, path->domain, settings->pools[index].text))
		index++;
	return settings->pools[index].text;
}

/* Returns a diagnosis if no name server answers for a pool that the domain uses, else FINDING_NONE. */
static struct finding diagnose_pool_outage(const struct path *path)
{
	const struct delegation *delegation = path->inputs->delegation;
	const struct member *publisher = NULL;
	const struct reason *reason = &delegation->reason;
	bool may_be_delegated = reason_is_set(&delegation->reason) && !delegation->is_undelegated;
	struct finding finding;

	if (delegation->seen_ms == 0)
		return plain_finding(FINDING_NONE);
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		if (path->ctx->settings->pool_count > 1 &&
		        !domain_uses_pool(path->ctx, path->inputs, path->domain, server->pool))
			continue;
		if (server->is_authoritative)
			return plain_finding(FINDING_NONE);
		may_be_delegated = true;
		reason = &server->reason;
		if (publisher == NULL)
			publisher = members_find(path->inputs->members, server->key);
	}
	if (strcmp(delegation->unregistered.text, first_used_pool(path)) == 0)
		return domain_unregistered_pool(delegation->unregistered.text);
	if (!may_be_delegated)
		finding = plain_finding(FINDING_POOL_NOT_DELEGATED);
	else
		finding = finding_make(FINDING_POOL_DOWN, publisher != NULL ? publisher->key : NULL, reason);
	finding_set_name(finding.pool, first_used_pool(path));
	return finding;
}

/* Returns a diagnosis if a name server returns an unknown address for our name, or none at all. */
static struct finding diagnose_pool_answers(const struct path *path)
{
	const struct delegation *delegation = path->inputs->delegation;
	struct finding finding = plain_finding(FINDING_NONE);

	if (path->answers->code == FINDING_NS_MISLEADS)
		return *path->answers;
	for (unsigned i = 0; i < delegation->count && finding.code == FINDING_NONE; i++) {
		if (delegation->list[i].lacks_own_name) {
			finding.code = FINDING_NS_MISLEADS;
			finding.detail = "no_address";
			finding_set_name(finding.host, delegation->list[i].name);
			finding_set_name(finding.pool, delegation->list[i].pool);
		}
	}
	return finding;
}

static struct finding diagnose_dns(const struct path *path)
{
	struct finding finding;

	if (path->uses_no_pool)
		return domain_diagnose_servers(path->ctx, path->inputs, path->domain);
	finding = diagnose_pool_outage(path);
	if (finding.code == FINDING_NONE)
		finding = diagnose_pool_answers(path);
	if (finding.code == FINDING_NONE)
		finding = dnssec_diagnose(path->ctx, path->inputs);
	return finding_worse(finding, domain_diagnose_servers(path->ctx, path->inputs, path->domain));
}

/* --- STAGE_MX --- */

/* Classifies a non-member MX host as either a mistyped pool name or an unrelated server. */
static struct finding classify_mx_host(const struct path *path, const char *host)
{
	const struct settings *settings = path->ctx->settings;

	for (unsigned i = 0; i < settings->pool_count; i++) {
		if (strstr(host, settings->pools[i].text) != NULL)
			return plain_finding(FINDING_MX_WRONG_NAME);
	}
	return plain_finding(FINDING_MX_ELSEWHERE);
}

/*
 * Classifies an MX that points to another key. A member with the same name as us is probably our old server.
 */
static struct finding classify_mx_owner(const struct path *path)
{
	const struct member *owner = members_find16(path->inputs->members, path->mx->owner);

	if (owner == NULL || strcmp(owner->card.name, path->ctx->settings->name) == 0)
		return plain_finding(FINDING_MX_WRONG_NAME);
	return finding_with_detail(finding_make(FINDING_MX_WRONG_NAME, owner->key, NULL), "other_member");
}

/*
 * Returns true if a diagnosis tells the operator to add our name to the MX, or lets `meshctl doctor` do so.
 */
static bool advises_adding_mx(enum finding_code code)
{
	return code == FINDING_MX_ABSENT || code == FINDING_MX_ELSEWHERE || code == FINDING_MX_STS_POLICY;
}

/*
 * Returns `advice`, a diagnosis that tells the operator to add our MX record. If DANE or MTA-STS prevents
 * that, or is still being looked up, returns that finding instead.
 */
static struct finding advise_adding_mx(const struct path *path, struct finding advice)
{
	struct finding obstacle = mx_guard_before_change(path->ctx, path->inputs, path->mx);
	struct finding finding = obstacle.code != FINDING_NONE
	                                 ? obstacle
	                                 : domain_adjust_mx_advice(path->inputs, path->domain, advice);

	if (advises_adding_mx(finding.code) && finding.detail == NULL &&
	        mx_guard_may_miss_dane(path->ctx, path->inputs, path->domain))
		finding.detail = "dane_unknown";
	return finding;
}

/* Checks the records of an MX that points to us. */
static struct finding diagnose_mx_pointing_to_us(const struct path *path)
{
	const struct health_inputs *inputs = path->inputs;
	struct finding finding =
	        static_mx_diagnose(path->ctx, inputs, path->mx, path->serving, path->serving_count);

	finding = finding_worse(finding, mx_guard_after_change(path->ctx, inputs->members, path->mx,
	                                         path->serving, path->serving_count));
	return finding_worse(finding, domain_diagnose_hosts(inputs, path->domain, path->mx->preference));
}

static struct finding diagnose_mx(const struct path *path)
{
	struct mx_record record = health_mx_record(path->mx);
	struct finding finding;

	if (!has_mx_answer(path->mx) || domain_has_split_horizon(path->ctx, path->inputs, path->domain))
		return finding_pending("mx", path->mx != NULL ? path->mx->reason : NULL);
	if (path->mx->verdict == MX_VERDICT_ABSENT)
		return advise_adding_mx(path, plain_finding(FINDING_MX_ABSENT));
	if (mx_points_to_member(path->mx, path->ctx->key))
		return diagnose_mx_pointing_to_us(path);
	finding = domain_find_wrong_name(path->ctx, path->inputs, path->domain);
	if (finding.code != FINDING_NONE)
		return finding;
	if (path->mx->verdict == MX_VERDICT_MEMBER)
		finding = classify_mx_owner(path);
	else
		finding = classify_mx_host(path, record.host);
	finding.preference = record.preference;
	finding_set_name(finding.host, record.host);
	return finding.code == FINDING_MX_ELSEWHERE ? advise_adding_mx(path, finding) : finding;
}

/* --- STAGE_HOME --- */

/*
 * Checks that relays can deliver to our ingress. The stage fails only if every online relay reports a
 * failure; warnings.c covers partial failures.
 */
static struct finding diagnose_home(const struct path *path)
{
	struct finding diagnosis = finding_pending("relays", NULL); /* if no relay is online */

	if (member_selects(path->inputs->members->self, path->inputs->members->self))
		diagnosis = plain_finding(FINDING_NONE); /* STAGE_MTA covers the local relay */
	for (unsigned i = 0; i < path->relay_count; i++) {
		const struct member *relay = path->relays[i];
		struct reason reason;

		if (member_is_self(relay) || !health_is_served_by(path->inputs, relay) ||
		        !health_has_current_report(path->ctx, path->inputs, relay))
			continue;
		if (!health_reports_delivery_failure(path->ctx, path->inputs, relay, &reason))
			return plain_finding(FINDING_NONE);
		if (reason_is_set(&diagnosis.reason))
			continue;
		diagnosis = finding_make(FINDING_HOME_UNREACHABLE, relay->key, &reason);
		diagnosis.detail = health_delivery_detail(path->inputs, relay);
	}
	return diagnosis;
}

/* --- STAGE_REACHABILITY --- */

/*
 * Returns true if no publisher probes `relay`, leaving only our own probes. An unanswered probe then means
 * little, because our provider may block outgoing port 25.
 */
static bool is_only_prober(const struct path *path, const struct member *relay)
{
	struct bytes publishers = delegation_publishers(path->inputs->delegation);

	return (path->uses_no_pool && publishers.length == 0) ||
	       bytes_equal(publishers, bytes_of(relay->key, KEY_SIZE));
}

/* Returns why senders cannot hand the domain's mail to a relay at all, or FINDING_NONE. */
static struct finding diagnose_relay_access(const struct path *path, const struct relay_health *health)
{
	const struct health_inputs *inputs = path->inputs;
	const struct member *relay = health->relay;
	const struct probe_result *probe = reachability_get(inputs->reachability, relay, FAMILY_IPV4);
	enum accept_status status = relay_status_accepts(inputs->relay_status, relay->key, path->domain);
	struct finding finding;

	if (!health_is_reached(path->ctx, inputs, relay)) {
		if (probe->probed_ms == 0)
			return finding_make(FINDING_CANARY_PENDING, relay->key, NULL);
		if (probe->reach == REACH_WRONG_HOST)
			return finding_make(FINDING_RELAY_WRONG_HOST, relay->key, &probe->reason);
		if (!is_only_prober(path, relay))
			return finding_make(FINDING_RELAY_UNREACHABLE, relay->key, &probe->reason);
	}
	/* No relay accepts a domain before its MX is set. */
	if (status == ACCEPT_OK || !mx_points_to_us(path))
		return plain_finding(FINDING_NONE);
	if (status == ACCEPT_OVER_QUOTA) {
		finding = finding_make(FINDING_QUOTA_USED_UP, relay->key, NULL);
		finding.count = health_reported_count(inputs, relay, path->domain);
	} else {
		finding = finding_make(FINDING_RELAY_NOT_ACCEPTING, relay->key, NULL);
		finding.detail = accept_status_name(status);
	}
	return finding;
}

/*
 * Returns a diagnosis if none of our relays accepts mail from senders. One working relay is normally enough,
 * because senders try every address of an MX (RFC 5321 5.1). The exception is an unrelated server at an
 * address in a static MX: its 5xx replies are final, and no publisher can withdraw the address.
 */
static struct finding diagnose_all_relay_access(const struct path *path)
{
	const struct relay_health *bypassed = relay_health_find_bypassed(path->serving, path->serving_count);
	struct finding diagnosis = plain_finding(FINDING_CANARY_PENDING);

	for (unsigned i = 0; i < path->serving_count; i++) {
		struct finding finding = diagnose_relay_access(path, &path->serving[i]);
		bool is_bypassed = &path->serving[i] == bypassed;

		if (finding.code == FINDING_RELAY_WRONG_HOST && (path->uses_no_pool || is_bypassed) &&
		        path->serving[i].is_in_dns)
			return finding;
		if (!is_bypassed && finding.code != FINDING_CANARY_PENDING && diagnosis.code != FINDING_NONE)
			diagnosis = finding;
	}
	return diagnosis;
}

/*
 * For a domain whose static MX is not set up yet, explains why we cannot suggest a relay address. Friends'
 * relays come first; the local relay is used if none of them is eligible and responds.
 */
static struct finding diagnose_candidates(const struct path *path)
{
	struct finding diagnosis = plain_finding(FINDING_CANARY_PENDING);

	if (static_mx_awaits_probe(path->inputs, path->serving, path->serving_count))
		return diagnosis;
	for (unsigned i = 0; i < path->serving_count; i++) {
		const struct relay_health *health = &path->serving[i];
		const struct probe_result *probe =
		        reachability_get(path->inputs->reachability, health->relay, FAMILY_IPV4);

		if (member_is_self(health->relay) || !static_mx_is_eligible(health))
			continue;
		if (static_mx_should_list(path->ctx, path->inputs, health))
			return relay_health_awaiting_mx();
		diagnosis = finding_make(probe->reach == REACH_WRONG_HOST ? FINDING_RELAY_WRONG_HOST
		                                                          : FINDING_RELAY_UNREACHABLE,
		        health->relay->key, &probe->reason);
	}
	for (unsigned i = 0; i < path->serving_count && diagnosis.code != FINDING_RELAY_WRONG_HOST; i++) {
		if (static_mx_should_list(path->ctx, path->inputs, &path->serving[i]))
			return relay_health_awaiting_mx();
	}
	return diagnosis;
}

/*
 * Checks that mail gets through the relays. Prefers a specific cause (unreachable, not accepting, home down)
 * to "canaries fail", unless a relay rejects canaries with 5xx, which means that mail is bouncing.
 */
static struct finding diagnose_reachability(const struct path *path)
{
	struct finding canaries = relay_health_diagnose(path->serving, path->serving_count);
	struct finding entrances = diagnose_all_relay_access(path);
	bool are_answers_right = path->uses_no_pool || path->answers->code == FINDING_NONE;

	if (path->uses_no_pool && !mx_points_to_us(path))
		return diagnose_candidates(path);
	if (canaries.code == FINDING_RELAY_FAILS && canaries.canary == CANARY_REFUSED)
		return canaries;
	if (entrances.code != FINDING_NONE && entrances.code != FINDING_CANARY_PENDING)
		return entrances;
	if (canaries.code == FINDING_RELAY_FAILS && diagnose_home(path).code == FINDING_HOME_UNREACHABLE)
		return plain_finding(FINDING_CANARY_PENDING);
	if (are_answers_right || canaries.code == FINDING_RELAY_FAILS)
		return canaries;
	return *path->answers;
}

/*
 * Like diagnose_home(), but also reports mail that a relay holds from before we owned the domain (SPEC 8.6).
 */
static struct finding diagnose_arrival(const struct path *path)
{
	for (unsigned i = 0; i < path->serving_count && mx_points_to_us(path); i++) {
		const struct member *relay = path->serving[i].relay;
		bool is_online = member_is_self(relay) || health_is_online(path->ctx, path->inputs, relay);

		if (is_online && relay_status_accepts(path->inputs->relay_status, relay->key, path->domain) ==
		                         ACCEPT_ON_HOLD)
			return finding_worse(diagnose_home(path),
			        finding_with_detail(finding_make(FINDING_PENDING, relay->key, NULL), "hold"));
	}
	return diagnose_home(path);
}

/* --- All stages --- */

static int64_t mta_tested_ms(const struct path *path)
{
	return path->inputs->ingress->tested_ms;
}

/* Returns the time of the last message from any friend that relays for us. */
static int64_t relays_last_seen_ms(const struct path *path)
{
	int64_t last_seen_ms = 0;

	for (unsigned i = 0; i < path->relay_count; i++) {
		if (!member_is_self(path->relays[i]) && health_is_served_by(path->inputs, path->relays[i]))
			last_seen_ms = max_ms(last_seen_ms, path->relays[i]->last_seen_ms);
	}
	return last_seen_ms;
}

static int64_t dns_tested_ms(const struct path *path)
{
	const struct audited_domain *audited = domain_auditor_get(path->inputs->auditor, path->domain);

	return audited != NULL ? audited->audited_ms : 0;
}

/* Returns the time of the oldest evidence about our relays in DNS: a canary, or mail from outside. */
static int64_t relays_tested_ms(const struct path *path)
{
	struct timestamp now = path->ctx->now;
	int64_t tested_ms = now.mono_ms;

	for (unsigned i = 0; i < path->serving_count; i++) {
		const struct relay_health *relay = &path->serving[i];

		if (relay->is_in_dns)
			tested_ms = min_ms(tested_ms,
			        relay->failure != NULL ? relay->failure->at_ms : relay->evidence.at_ms);
		if (relay->is_in_dns && relay->failure == NULL && relay->outside_mail_s != 0)
			tested_ms =
			        min_ms(tested_ms, now.mono_ms - (now.wall_ms - relay->outside_mail_s * 1000));
	}
	return path->serving_count > 0 ? tested_ms : 0;
}

static const struct {
	struct finding (*diagnose)(const struct path *path);
	int64_t (*tested_ms)(const struct path *path);
} stage_checks[STAGES] = {
        [STAGE_MTA] = {diagnose_mta, mta_tested_ms},
        [STAGE_RELAYS] = {diagnose_relays, relays_last_seen_ms},
        [STAGE_DNS] = {diagnose_dns, dns_tested_ms},
        [STAGE_MX] = {diagnose_mx, dns_tested_ms},
        [STAGE_REACHABILITY] = {diagnose_reachability, relays_tested_ms},
        [STAGE_HOME] = {diagnose_arrival, relays_last_seen_ms},
};

/*
 * Rates a diagnosis as a reason to postpone an MX change: 2 if its stage is broken, 1 if a test is pending,
 * otherwise 0.
 */
static unsigned mx_blocker_rank(const struct finding *finding)
{
	enum finding_code code = finding->code;

	if (code == FINDING_NONE || advises_adding_mx(code) ||
	        finding_type(code)->severity == SEVERITY_HINT ||
	        finding_type(code)->severity == SEVERITY_ADVICE)
		return 0;
	if (finding->variant == VARIANT_UNSENT)
		return 0; /* canaries cannot run until the MX is set */
	return finding_state(code) == EVIDENCE_BROKEN ? 2 : 1;
}

/*
 * Returns true if `later` should replace `earlier`, the first broken stage so far. An MX that still points to
 * a former relay is more urgent than a missing relay.
 */
static bool takes_precedence(const struct finding *later, const struct finding *earlier)
{
	return earlier->code == FINDING_NONE ||
	       (earlier->found_in == STAGE_RELAYS && earlier->code != FINDING_OFFLINE &&
	               later->code == FINDING_MX_ADDRESSES_WRONG);
}

/* Diagnoses one stage, naming the cause if it is that relays are not connected. */
static struct finding diagnose_stage(const struct path *path, enum stage stage)
{
	struct finding finding = absent_friend_explain(path->inputs, stage_checks[stage].diagnose(path));

	return lost_relays_explain(&path->lost, finding);
}

/* Evidence that mail got through is out of date once a stage that it relied on has broken. */
static void discard_outdated_evidence(struct evidence stages[STAGES])
{
	static const struct {
		enum stage stage, relies_on;
	} links[] = {
	        {STAGE_REACHABILITY, STAGE_RELAYS},
	        {STAGE_HOME, STAGE_RELAYS},
	        {STAGE_HOME, STAGE_MTA},
	};

	for (size_t i = 0; i < ARRAY_COUNT(links); i++) {
		struct evidence *evidence = &stages[links[i].stage];

		if (evidence->state == EVIDENCE_VERIFIED &&
		        stages[links[i].relies_on].state == EVIDENCE_BROKEN)
			evidence->state = EVIDENCE_UNTESTED;
	}
}

/* Sets `stages` and returns the diagnosis of the domain. */
static struct finding diagnose(const struct path *path, struct evidence stages[STAGES])
{
	struct finding broken = plain_finding(FINDING_NONE), untested = plain_finding(FINDING_NONE);
	struct finding obstacle =
	        plain_finding(FINDING_NONE); /* the strongest reason not to change the MX yet */
	struct finding diagnosis;

	for (enum stage stage = STAGE_MTA; stage < STAGE_NONE; stage++) {
		struct finding finding = diagnose_stage(path, stage);
		enum evidence_state state = finding_state(finding.code);

		finding.found_in = stage;
		stages[stage] = (struct evidence){state, stage_checks[stage].tested_ms(path)};
		if (state == EVIDENCE_BROKEN && takes_precedence(&finding, &broken))
			broken = finding;
		if (state == EVIDENCE_UNTESTED && untested.code == FINDING_NONE)
			untested = finding;
		if (mx_blocker_rank(&finding) > mx_blocker_rank(&obstacle))
			obstacle = finding;
	}
	discard_outdated_evidence(stages);
	diagnosis = broken.code != FINDING_NONE ? broken : untested;
	/*
	 * Do not tell the operator to change the MX while another stage is broken or still being tested: mail
	 * could fail. Report that stage instead.
	 */
	if (advises_adding_mx(broken.code) && obstacle.code != FINDING_NONE)
		diagnosis = obstacle;
	finding_set_name(diagnosis.domain, path->domain);
	return diagnosis;
}

/* Returns the finding for path_check.loss. */
static struct finding find_loss(const struct path *path, const struct path_check *check)
{
	for (enum stage stage = STAGE_DNS; stage <= STAGE_MX && check->had_our_mx; stage++) {
		if (check->stages[stage].state != EVIDENCE_BROKEN)
			continue;
		struct finding finding = stage_checks[stage].diagnose(path);

		finding_set_name(finding.domain, path->domain);
		if (finding_has_trait(finding.code, TRAIT_DOMAIN_LOST))
			return finding;
	}
	return plain_finding(FINDING_NONE);
}

static void log_diagnosis(struct context *ctx, const struct finding *diagnosis)
{
	struct event event = finding_event(diagnosis, EVENT_HEALTH_FAILED);

	if (diagnosis->code == FINDING_NONE)
		event = (struct event){.code = EVENT_HEALTH_OK, .domain = diagnosis->domain};
	else if (finding_type(diagnosis->code)->severity == SEVERITY_INFO)
		return; /* a test is pending; its outcome will be logged */
	context_event(ctx, &event);
}

/* Stores a new diagnosis. Returns true if the state has changed, or the domain is new. */
static bool update_diagnosis(struct path_check *check, struct context *ctx, struct finding diagnosis)
{
	int64_t now_ms = max_ms(ctx->now.mono_ms, 1);
	bool is_new = check->changed_ms == 0;
	enum evidence_state before = check->state;

	diagnosis.since_ms = check->diagnosis.since_ms;
	if (is_new || diagnosis.code != check->diagnosis.code) {
		diagnosis.since_ms = now_ms;
		log_diagnosis(ctx, &diagnosis);
	}
	check->diagnosis = diagnosis;
	check->state = finding_state(diagnosis.code);
	if (!is_new && check->state == before)
		return false;
	check->changed_ms = now_ms;
	return true;
}

/* Stores the domain's MX. Returns true if it is the first answer, or differs from the last. */
static bool update_mx(struct path_check *check, const struct mx_status *mx)
{
	struct mx_record record = health_mx_record(mx);

	if (!has_mx_answer(mx))
		return false;
	if (check->has_mx && record.preference == check->mx.preference &&
	        strcmp(record.host, check->mx.host) == 0)
		return false;
	check->mx = record;
	check->has_mx = true;
	check->mx_works_since_ms = 0;
	return true;
}

static void update_mx_works(struct path_check *check, const struct path *path)
{
	if (!mx_points_to_us(path) || check->state == EVIDENCE_BROKEN)
		check->mx_works_since_ms = 0;
	else if (check->mx_works_since_ms == 0 &&
	         check->stages[STAGE_REACHABILITY].state == EVIDENCE_VERIFIED)
		check->mx_works_since_ms = max_ms(path->ctx->now.mono_ms, 1);
}

/* Returns true if every pool name server returns our relays and nothing else prevents switching the MX. */
static bool is_pool_ready(const struct path *path)
{
	const struct delegation *delegation = path->inputs->delegation;

	for (unsigned i = 0; i < delegation->count; i++) {
		if (delegation->list[i].own_address_count == 0)
			return false;
	}
	return delegation->count > 0 &&
	       strcmp(delegation->list[0].pool, path->ctx->settings->pools[0].text) == 0 &&
	       path->answers->code == FINDING_NONE &&
	       dnssec_diagnose(path->ctx, path->inputs).code == FINDING_NONE &&
	       mx_guard_before_change(path->ctx, path->inputs, path->mx).code == FINDING_NONE;
}

/* --- New domains (setup_step.h) --- */

static const struct field mark_fields[] = {FIELD(FIELD_STRING, struct domain_name, text, 0)};
static const struct schema mark_schema = {SCHEMA(struct domain_name, mark_fields)};

void path_checks_restore(struct path_checks *checks, struct bytes value)
{
	struct domain_name domain = {""};
	struct path_check *check;

	if (!persist_decode(value, &mark_schema, &domain))
		return;
	check = sorted_insert(&checks->list, &checks->count, sizeof *check, domain.text, by_name);
	finding_set_name(check->domain, domain.text);
	check->is_new = true;
}

static void set_new(struct path_check *check, struct context *ctx, bool is_new)
{
	if (is_new == check->is_new)
		return;
	struct domain_name domain = domain_name_of(text_bytes(check->domain));

	check->is_new = is_new;
	if (is_new)
		persist_put(ctx, PERSIST_NEW_DOMAIN, text_bytes(domain.text), &mark_schema, &domain);
	else
		persist_delete(ctx, PERSIST_NEW_DOMAIN, text_bytes(domain.text));
}

/* One relay that has delivered real mail is enough, since another may never be reached. */
static bool has_worked(const struct path *path, const struct path_check *check)
{
	bool has_delivered = false;

	for (unsigned i = 0; i < path->serving_count; i++)
		has_delivered |= path->serving[i].is_in_dns && path->serving[i].has_recent_outside_mail;
	if (domain_has_split_horizon(path->ctx, path->inputs, path->domain))
		return true; /* the relays see our MX, and we never will */
	return mx_points_to_us(path) &&
	       (has_delivered || check->stages[STAGE_REACHABILITY].state == EVIDENCE_VERIFIED);
}

bool path_check_is_unused(const struct path_check *check)
{
	return check->step != SETUP_NONE && check->state == EVIDENCE_BROKEN;
}

static enum setup_step find_step(const struct path *path, const struct path_check *check)
{
	if (!check->is_new || !setup_expects(path->inputs->members, path->mx, &check->diagnosis))
		return SETUP_NONE;
	/* The diagnosis covers only one stage, and another may have a real problem. */
	for (enum stage stage = STAGE_MTA; stage < STAGE_NONE; stage++) {
		struct finding finding = stage_checks[stage].diagnose(path);

		if (finding_state(finding.code) == EVIDENCE_BROKEN &&
		        !setup_expects(path->inputs->members, path->mx, &finding))
			return SETUP_NONE;
	}
	if (check->stages[STAGE_RELAYS].state != EVIDENCE_VERIFIED)
		return path->ctx->settings->friend_count == 0 ? SETUP_FRIEND : SETUP_RELAY;
	return mx_points_to_us(path) ? SETUP_MESSAGE : SETUP_DNS;
}

/* --- Changes to the MX after setup --- */

static void track_mx(struct path_check *check, struct context *ctx, const struct path *path,
        struct domain_history *history)
{
	check->had_our_mx |= mx_points_to_us(path) || history->mx.is_saved;
	check->had_verified_mx |= check->stages[STAGE_MX].state == EVIDENCE_VERIFIED;
	check->loss = find_loss(path, check);
	check->added_host = mx_history_update(history, ctx, path->inputs, check->domain);
	if (check->added_host.code != FINDING_NONE)
		check->had_verified_mx = false; /* or the same host would alert again as the diagnosis */
}

/* --- All domains --- */

/* Points `path` at a local domain. A relay counts as in DNS only if that domain's MX resolves to it. */
static void select_domain(struct path *path, const char *domain)
{
	path->domain = domain;
	path->mx = mx_monitor_get(path->inputs->mx_monitor, domain);
	path->uses_no_pool = health_uses_no_pool(path->ctx, path->inputs, domain);
	for (unsigned i = 0; i < path->serving_count; i++) {
		struct relay_health *health = &path->serving[i];

		health->is_in_dns = (!path->uses_no_pool && health->name_servers > 0) ||
		                    domain_auditor_lists(path->inputs->auditor, domain,
		                            &health->relay->public[FAMILY_IPV4]);
	}
}

static void send_refresh(struct context *ctx, const struct path *path)
{
	for (unsigned i = 0; i < path->relay_count; i++) {
		struct peer *peer = peers_up(path->inputs->peers, path->relays[i]->key);

		if (peer != NULL)
			peer_send(peer, ctx, &(struct message){.type = MESSAGE_REFRESH});
	}
}

/* Rebuilds the list from the configured domains. Domains that remain keep their state. */
static void apply_settings(struct path_checks *checks, struct context *ctx)
{
	const struct settings *settings = ctx->settings;
	struct path_check *list = allocate(settings->domain_count + 1, sizeof *list);

	for (unsigned i = 0; i < settings->domain_count; i++) {
		const struct path_check *known = path_checks_get(checks, settings->domains[i].text);

		if (known != NULL) {
			list[i] = *known;
			continue;
		}
		finding_set_name(list[i].domain, settings->domains[i].text);
		set_new(&list[i], ctx, checks->generation != 0);
	}
	for (unsigned i = 0; i < checks->count; i++) {
		if (!settings_claims(settings, checks->list[i].domain))
			set_new(&checks->list[i], ctx, false);
	}
	free(checks->list);
	checks->list = list;
	checks->count = settings->domain_count;
	checks->settings_generation = ctx->settings_generation;
	checks->generation++;
}

static void update_uplink(struct uplink *uplink, struct context *ctx, const struct path *path)
{
	const struct settings *settings = ctx->settings;
	const struct observation *lookup = task_get(ctx, JOB_DELEGATION, NO_SUBJECT);
	bool was_broken = uplink->state == EVIDENCE_BROKEN;

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct member *friend = members_find(path->inputs->members, settings->friends[i].key);

		if (friend != nullptr)
			uplink->contact_ms = max_ms(uplink->contact_ms, friend->last_seen_ms);
	}
	for (unsigned i = 0; i < settings->domain_count; i++) {
		if (domain_gets_direct_answer(path->inputs, settings->domains[i].text))
			uplink->direct_dns_ms = max_ms(ctx->now.mono_ms, 1);
	}
	if (settings->domain_count > 0 && settings->friend_count > 0 && is_offline(path))
		uplink->state = EVIDENCE_BROKEN;
	else if (health_connected_count(path->inputs) > 0 || (lookup->value_ms != 0 && lookup->failures == 0))
		uplink->state = EVIDENCE_VERIFIED;
	else
		uplink->state = EVIDENCE_UNTESTED;
	if (was_broken && uplink->state != EVIDENCE_BROKEN) {
		uplink->reconnected_ms = max_ms(ctx->now.mono_ms, 1);
		tasks_trigger(ctx, ON_RECONNECT);
	}
}

void path_checks_run(struct path_checks *checks, struct context *ctx, const struct health_inputs *inputs,
        struct domain_auditor *auditor)
{
	struct path path;
	bool mx_has_changed = false;

	if (!health_timer_is_due(&checks->timer, inputs, ctx->now.mono_ms))
		return;
	health_timer_restart(&checks->timer, inputs, ctx->now.mono_ms);
	path = (struct path){
	        .ctx = ctx, .inputs = inputs, .uplink = &checks->uplink, .answers = &checks->audit.finding};
	if (checks->settings_generation != ctx->settings_generation)
		apply_settings(checks, ctx);
	update_uplink(&checks->uplink, ctx, &path);
	if (checks->count == 0)
		return;
	path.relay_count = health_selected_relays(inputs, path.relays);
	path.serving_count = relay_health_list(ctx, inputs, path.serving);
	path.lost = lost_relays_count(ctx, inputs);
	answer_audit_run(&checks->audit, ctx, inputs, path.serving, path.serving_count);
	for (unsigned i = 0; i < checks->count; i++) {
		struct path_check *check = &checks->list[i];

		select_domain(&path, check->domain);
		check->is_static = mx_points_to_us(&path) && path.mx->is_static;
		check->is_pool_ready = check->is_static && is_pool_ready(&path);
		if (update_diagnosis(check, ctx, diagnose(&path, check->stages)))
			checks->generation++;
		if (check->is_new && has_worked(&path, check))
			set_new(check, ctx, false);
		check->step = find_step(&path, check);
		if (!check->is_new)
			track_mx(check, ctx, &path, domain_auditor_history(auditor, check->domain));
		if (update_mx(check, path.mx))
			mx_has_changed = true;
		update_mx_works(check, &path);
	}
	if (mx_has_changed)
		send_refresh(ctx, &path);
}

int64_t path_checks_deadline(const struct path_checks *checks)
{
	return checks->timer.deadline_ms;
}
