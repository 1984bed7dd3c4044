/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/path_check.h"

#include <stdlib.h>

#include "proto/health/dnssec_findings.h"
#include "proto/health/domain_findings.h"
#include "proto/health/expected_addresses.h"
#include "proto/health/home_findings.h"
#include "proto/health/mx_guard.h"
#include "proto/health/relay_health.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

/* What the diagnosis of one domain reads. */
struct path {
	const struct context *ctx;
	const struct health_inputs *inputs;
	const struct address_audit *audit;
	const struct member *relays[CARD_SELECTED_MAX]; /* selected by our card; may include this server */
	unsigned relay_count;
	struct relay_health serving[CARD_SELECTED_MAX]; /* those of them that serve us */
	unsigned serving_count;
	const char *domain;
	const struct mx_status *mx; /* NULL: not monitored yet */
};

void path_checks_fini(struct path_checks *checks)
{
	free(checks->list);
	address_audit_fini(&checks->audit);
	*checks = (struct path_checks){0};
}

const struct path_check *path_checks_get(const struct path_checks *checks, const char *domain)
{
	return sorted_find(checks->list, checks->count, sizeof *checks->list, domain, by_name);
}

static struct finding plain(enum finding_code code)
{
	return finding_make(code, NULL, NULL);
}

static bool has_mx_answer(const struct mx_status *mx)
{
	return mx != NULL && mx->verdict != MX_VERDICT_UNKNOWN;
}

/* --- STAGE_MTA --- */

static struct finding diagnose_mta(const struct path *path)
{
	return home_diagnose(path->ctx, path->inputs, path->domain);
}

/* --- STAGE_RELAYS --- */

static struct finding not_connected(const struct peers *peers, const uint8_t key[KEY_SIZE])
{
	const struct dial_target *target = dialer_find(&peers->dialer, key);
	struct finding finding = finding_make(FINDING_RELAY_NOT_CONNECTED, key, NULL);

	if (target != NULL && target->error != DISCONNECT_NONE)
		finding.detail = disconnect_name(target->error);
	return finding;
}

/* Returns why the first friend whose dial has failed is not connected, or FINDING_NONE. */
static struct finding diagnose_dials(const struct peers *peers)
{
	for (unsigned i = 0; i < peers->dialer.count; i++) {
		const struct dial_target *target = &peers->dialer.targets[i];

		if (target->error == DISCONNECT_UNKNOWN_TO_PEER)
			return finding_make(FINDING_KEY_NOT_ACCEPTED, target->key, NULL);
		if (target->error != DISCONNECT_NONE)
			return not_connected(peers, target->key);
	}
	return plain(FINDING_NONE);
}

static struct finding diagnose_relays(const struct path *path)
{
	const struct health_inputs *inputs = path->inputs;
	const struct member *disconnected = NULL;
	bool is_connected = health_connected_count(inputs) > 0;
	bool awaits_answer = false;

	if (path->ctx->settings->friend_count == 0)
		return plain(FINDING_NO_FRIENDS);
	if (!is_connected) {
		struct finding failed_dial = diagnose_dials(inputs->peers);

		if (failed_dial.code != FINDING_NONE)
			return failed_dial;
	}
	for (unsigned i = 0; i < path->relay_count; i++) {
		const struct member *relay = path->relays[i];

		if (member_is_self(relay))
			continue;
		if (health_is_served_by(inputs, relay))
			return plain(FINDING_NONE);
		if (peers_up(inputs->peers, relay->key) == NULL)
			disconnected = relay;
		else
			awaits_answer = true;
	}
	if (!is_connected || awaits_answer)
		return plain(FINDING_RELAYS_PENDING);
	if (disconnected != NULL)
		return not_connected(inputs->peers, disconnected->key);
	return plain(FINDING_NO_RELAY_OFFERED);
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
	const char *reason = delegation->reason;
	bool may_be_delegated = delegation->reason[0] != '\0' && !delegation->is_undelegated;
	struct finding finding;

	if (delegation->seen_ms == 0)
		return plain(FINDING_NONE);
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		if (path->ctx->settings->pool_count > 1 &&
		        !domain_uses_pool(path->ctx, path->inputs, path->domain, server->pool))
			continue;
		if (server->is_authoritative)
			return plain(FINDING_NONE);
		may_be_delegated = true;
		reason = server->reason;
		if (publisher == NULL)
			publisher = members_find(path->inputs->members, server->key);
	}
	if (!may_be_delegated)
		finding = plain(FINDING_POOL_NOT_DELEGATED);
	else if (publisher == NULL)
		finding = finding_make(FINDING_POOL_NO_ANSWER, NULL, reason);
	else
		finding = finding_make(FINDING_POOL_PUBLISHER_DOWN, publisher->key, reason);
	finding_set_name(finding.pool, first_used_pool(path));
	return finding;
}

/* Returns a diagnosis if a name server gives a foreign address for our name, or none at all. */
static struct finding diagnose_pool_answers(const struct path *path)
{
	const struct delegation *delegation = path->inputs->delegation;
	const struct foreign_address *foreign = address_audit_get_confirmed(path->audit);
	struct finding finding = plain(FINDING_NONE);

	if (foreign != NULL) {
		finding.code = FINDING_POOL_FOREIGN_ADDRESS;
		finding.address = foreign->address;
		finding_set_name(finding.host, foreign->server);
		finding_set_name(finding.pool, foreign->pool);
	}
	for (unsigned i = 0; i < delegation->count && finding.code == FINDING_NONE; i++) {
		if (delegation->list[i].lacks_own_name) {
			finding.code = FINDING_POOL_NAME_MISSING;
			finding_set_name(finding.host, delegation->list[i].name);
			finding_set_name(finding.pool, delegation->list[i].pool);
		}
	}
	return finding;
}

static struct finding diagnose_dns(const struct path *path)
{
	struct finding finding;

	if (path->ctx->settings->pool_count == 0)
		return plain(FINDING_POOL_NOT_CONFIGURED);
	finding = diagnose_pool_outage(path);
	if (finding.code == FINDING_NONE)
		finding = diagnose_pool_answers(path);
	if (finding.code == FINDING_NONE)
		finding = dnssec_diagnose(path->ctx, path->inputs);
	return finding_worse(finding, domain_diagnose_servers(path->ctx, path->inputs, path->domain));
}

/* --- STAGE_MX --- */

/* Tests whether `rest` is "." and `domain`: what a zone file appends to a name without a final dot. */
static bool is_origin_suffix(const char *rest, const char *domain)
{
	return rest[0] == '.' && strcmp(rest + 1, domain) == 0;
}

/* Classifies an MX host that is not of the form KEY16.POOL: is it a mistyped one? */
static enum finding_code classify_mx_host(const struct path *path, const char *host)
{
	const struct settings *settings = path->ctx->settings;
	bool resembles_ours = strncmp(host, key16_text(path->ctx->key).text, KEY_POOL_LENGTH) == 0;

	for (unsigned i = 0; i < settings->pool_count; i++) {
		const char *pool = settings->pools[i].text;
		const char *match = strstr(host, pool);

		if (match == NULL)
			continue;
		if (match > host && is_origin_suffix(match + strlen(pool), path->domain))
			return path->mx->record_count > 1 ? FINDING_MX_BACKUP_MISSING_DOT
			                                  : FINDING_MX_MISSING_DOT;
		resembles_ours = true;
	}
	return resembles_ours ? FINDING_MX_UNKNOWN_MEMBER : FINDING_MX_ELSEWHERE;
}

/* Classifies an MX of the form KEY16.POOL that is not ours. */
static struct finding classify_mx_owner(const struct path *path)
{
	const struct member *owner = members_find16(path->inputs->members, path->mx->owner);

	if (owner == NULL)
		return plain(FINDING_MX_UNKNOWN_MEMBER);
	if (strcmp(owner->card.name, path->ctx->settings->name) == 0)
		return finding_make(FINDING_MX_OLD_SERVER, owner->key, NULL);
	return finding_make(FINDING_MX_OTHER_MEMBER, owner->key, NULL);
}

/* Tests whether a diagnosis tells the operator to add our name to the MX, or lets `meshctl doctor` do so. */
static bool invites_mx(enum finding_code code)
{
	return code == FINDING_MX_ABSENT || code == FINDING_MX_ELSEWHERE || code == FINDING_MX_STS_POLICY;
}

/*
 * Returns `invitation`, a diagnosis that tells the operator to add our MX record. If DANE or MTA-STS stands
 * in the way, or is still being looked up, returns that finding instead.
 */
static struct finding invite_mx(const struct path *path, struct finding invitation)
{
	struct finding obstacle = mx_guard_before(path->ctx, path->inputs, path->mx);
	struct finding finding = obstacle.code != FINDING_NONE ? obstacle : invitation;

	if (invites_mx(finding.code) && mx_guard_may_miss_dane(path->ctx, path->inputs, path->domain))
		finding.detail = "dane_unknown";
	return finding;
}

static struct finding diagnose_mx(const struct path *path)
{
	struct mx_record record = health_mx_record(path->mx);
	struct finding finding;

	if (!has_mx_answer(path->mx) || domain_has_inside_view(path->ctx, path->inputs, path->domain))
		return finding_make(FINDING_MX_PENDING, NULL, path->mx != NULL ? path->mx->reason : NULL);
	if (path->mx->verdict == MX_VERDICT_ABSENT)
		return invite_mx(path, plain(FINDING_MX_ABSENT));
	if (mx_names_member(path->mx, path->ctx->key))
		return finding_worse(mx_guard_after(path->ctx, path->inputs->members, path->mx, path->serving,
		                             path->serving_count),
		        domain_diagnose_hosts(path->inputs, path->domain, record.preference));
	if (path->mx->verdict == MX_VERDICT_MEMBER)
		finding = classify_mx_owner(path);
	else
		finding = plain(classify_mx_host(path, record.host));
	finding.preference = record.preference;
	finding_set_name(finding.host, record.host);
	return finding.code == FINDING_MX_ELSEWHERE ? invite_mx(path, finding) : finding;
}

/* --- STAGE_HOME --- */

/*
 * Checks that relays can deliver to our ingress. The stage fails only if all relays that we hear report that
 * they cannot; if only some do, warnings.c warns of those.
 */
static struct finding diagnose_home(const struct path *path)
{
	struct finding diagnosis = plain(FINDING_RELAYS_PENDING); /* if we hear no relay */

	for (unsigned i = 0; i < path->relay_count; i++) {
		const struct member *relay = path->relays[i];
		char reason[REASON_SIZE];

		if (member_is_self(relay) || !health_is_served_by(path->inputs, relay) ||
		        !health_is_heard(path->ctx, path->inputs, relay))
			continue;
		if (!health_reports_no_delivery(path->ctx, path->inputs, relay, reason))
			return plain(FINDING_NONE);
		if (diagnosis.reason[0] != '\0')
			continue;
		diagnosis = finding_make(FINDING_HOME_UNREACHABLE, relay->key, reason);
		diagnosis.detail = health_delivery_detail(path->inputs, relay);
	}
	return diagnosis;
}

/* --- STAGE_REACHABILITY --- */

static bool mx_names_us(const struct path *path)
{
	return has_mx_answer(path->mx) && mx_names_member(path->mx, path->ctx->key);
}

/*
 * Tests whether to disregard a failed reachability probe of `relay`: canaries have reached it, or the failure
 * may be due to blocked outbound port 25 at the senders.
 */
static bool overrules_probe(const struct path *path, const struct relay_health *relay)
{
	enum canary_outcome outcome = relay->failure != NULL ? relay->failure->outcome : CANARY_NONE;

	if (relay->evidence.state == EVIDENCE_PROVEN || outcome == CANARY_DEFERRED ||
	        outcome == CANARY_REFUSED)
		return true;
	if (!relay->is_untestable || relay->evidence.at_ms != 0 || !relay->relay->beacon.mail_up)
		return false;
	/*
	 * No sender has ever reached port 25 of this relay, perhaps because their providers block outbound
	 * port 25. But the relay's own firewall is as likely, so believe the probe if our mail depends on
	 * this relay alone.
	 */
	return path->serving_count > 1 || !mx_names_us(path);
}

/* Returns why senders cannot hand the domain's mail to a relay at all, or FINDING_NONE. */
static struct finding diagnose_entrance(const struct path *path, const struct relay_health *health)
{
	const struct health_inputs *inputs = path->inputs;
	const struct member *relay = health->relay;
	const struct probe_result *probe = reachability_get(inputs->reachability, relay, FAMILY_IPV4);
	enum accept_status status = relay_status_accepts(inputs->relay_status, relay->key, path->domain);
	struct finding finding;

	if (!overrules_probe(path, health) &&
	        !relay_is_reachable(inputs->reachability, path->ctx, inputs->members, inputs->delegation,
	                relay, FAMILY_IPV4)) {
		if (probe->probed_ms == 0)
			return finding_make(FINDING_CANARY_PENDING, relay->key, NULL);
		if (probe->wrong_host_ms != 0)
			return finding_make(FINDING_RELAY_WRONG_HOST, relay->key, probe->reason);
		return finding_make(FINDING_RELAY_UNREACHABLE, relay->key, probe->reason);
	}
	/* No relay accepts a domain before its MX is set. Canaries then go to our name in the pool. */
	if (status == ACCEPT_OK || !mx_names_us(path))
		return plain(FINDING_NONE);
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
 * Returns a diagnosis if senders can hand the mail to none of our relays. One working relay is enough,
 * because senders try all addresses of an MX (RFC 5321 5.1).
 */
static struct finding diagnose_entrances(const struct path *path)
{
	struct finding diagnosis = plain(FINDING_CANARY_PENDING);

	for (unsigned i = 0; i < path->serving_count; i++) {
		struct finding finding = diagnose_entrance(path, &path->serving[i]);

		if (finding.code == FINDING_NONE)
			return finding;
		if (finding.code != FINDING_CANARY_PENDING)
			diagnosis = finding;
	}
	return diagnosis;
}

/*
 * Checks that mail comes through the relays. Reports a known cause (unreachable, not accepting, home down)
 * rather than "canaries fail", unless a relay refuses canaries with 5xx: then mail bounces.
 */
static struct finding diagnose_reachability(const struct path *path)
{
	struct finding canaries = relay_health_diagnose(path->serving, path->serving_count);
	struct finding entrances = diagnose_entrances(path);

	if (canaries.code == FINDING_RELAY_FAILS && canaries.detail == canary_outcome_names[CANARY_REFUSED])
		return canaries;
	if (entrances.code != FINDING_NONE && entrances.code != FINDING_CANARY_PENDING)
		return entrances;
	if (canaries.code == FINDING_RELAY_FAILS && diagnose_home(path).code == FINDING_HOME_UNREACHABLE)
		return plain(FINDING_CANARY_PENDING);
	return canaries;
}

/* --- All stages --- */

/* Returns when our own server was last tested. */
static int64_t mta_tested_ms(const struct path *path)
{
	return path->inputs->ingress->tested_ms;
}

/* Returns when a friend that relays for us was last heard. */
static int64_t relays_heard_ms(const struct path *path)
{
	int64_t heard_ms = 0;

	for (unsigned i = 0; i < path->relay_count; i++) {
		if (!member_is_self(path->relays[i]) && health_is_served_by(path->inputs, path->relays[i]))
			heard_ms = max_ms(heard_ms, path->relays[i]->heard_ms);
	}
	return heard_ms;
}

static int64_t dns_tested_ms(const struct path *path)
{
	const struct audited_domain *audited = domain_auditor_get(path->inputs->auditor, path->domain);

	return audited != NULL ? audited->audited_ms : 0;
}

/* Returns when the least recently tested of our relays in DNS had its last canary result. */
static int64_t relays_tested_ms(const struct path *path)
{
	int64_t tested_ms = path->ctx->now.mono_ms;

	for (unsigned i = 0; i < path->serving_count; i++) {
		const struct relay_health *relay = &path->serving[i];

		if (relay->is_in_dns && !member_is_self(relay->relay))
			tested_ms = min_ms(tested_ms,
			        relay->failure != NULL ? relay->failure->at_ms : relay->evidence.at_ms);
	}
	return path->serving_count > 0 ? tested_ms : 0;
}

static const struct {
	struct finding (*diagnose)(const struct path *path);
	int64_t (*tested_ms)(const struct path *path);
} stage_checks[STAGES] = {
        [STAGE_MTA] = {diagnose_mta, mta_tested_ms},
        [STAGE_RELAYS] = {diagnose_relays, relays_heard_ms},
        [STAGE_DNS] = {diagnose_dns, dns_tested_ms},
        [STAGE_MX] = {diagnose_mx, dns_tested_ms},
        [STAGE_REACHABILITY] = {diagnose_reachability, relays_tested_ms},
        [STAGE_HOME] = {diagnose_home, relays_heard_ms},
};

/*
 * Rates how strongly a diagnosis speaks against changing the MX now: 2 if its stage is broken, 1 if a test is
 * pending, else 0.
 */
static unsigned obstacle_weight(enum finding_code code)
{
	if (code == FINDING_NONE || invites_mx(code) || finding_type(code)->severity == SEVERITY_ADVICE)
		return 0;
	return finding_state(code) == EVIDENCE_BROKEN ? 2 : 1;
}

/* Sets `stages`, and returns the diagnosis of the domain. */
static struct finding diagnose(const struct path *path, struct evidence stages[STAGES])
{
	struct finding broken = plain(FINDING_NONE), untested = plain(FINDING_NONE);
	struct finding obstacle = plain(FINDING_NONE); /* the strongest reason not to change the MX yet */
	struct finding diagnosis;

	for (enum stage stage = STAGE_MTA; stage < STAGE_NONE; stage++) {
		struct finding finding = stage_checks[stage].diagnose(path);
		enum evidence_state state = finding_state(finding.code);

		stages[stage] = (struct evidence){state, stage_checks[stage].tested_ms(path)};
		if (state == EVIDENCE_BROKEN && broken.code == FINDING_NONE)
			broken = finding;
		if (state == EVIDENCE_UNTESTED && untested.code == FINDING_NONE)
			untested = finding;
		if (obstacle_weight(finding.code) > obstacle_weight(obstacle.code))
			obstacle = finding;
	}
	diagnosis = broken.code != FINDING_NONE ? broken : untested;
	/*
	 * Do not tell the operator to change the MX while another stage is broken or still being tested: mail
	 * could fail. Report that stage instead.
	 */
	if (invites_mx(broken.code) && obstacle.code != FINDING_NONE)
		diagnosis = obstacle;
	finding_set_name(diagnosis.domain, path->domain);
	return diagnosis;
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
	return true;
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
static void follow_settings(struct path_checks *checks, const struct context *ctx)
{
	const struct settings *settings = ctx->settings;
	struct path_check *list = allocate(settings->domain_count + 1, sizeof *list);

	for (unsigned i = 0; i < settings->domain_count; i++) {
		const struct path_check *known = path_checks_get(checks, settings->domains[i].text);

		if (known != NULL)
			list[i] = *known;
		else
			finding_set_name(list[i].domain, settings->domains[i].text);
	}
	free(checks->list);
	checks->list = list;
	checks->count = settings->domain_count;
	checks->settings_generation = ctx->settings_generation;
	checks->generation++;
}

void path_checks_run(struct path_checks *checks, struct context *ctx, const struct health_inputs *inputs)
{
	struct path path;
	bool mx_has_changed = false;

	if (!health_timer_is_due(&checks->timer, inputs, ctx->now.mono_ms))
		return;
	health_timer_restart(&checks->timer, inputs, ctx->now.mono_ms);
	path = (struct path){.ctx = ctx, .inputs = inputs, .audit = &checks->audit};
	if (checks->settings_generation != ctx->settings_generation)
		follow_settings(checks, ctx);
	if (checks->count == 0)
		return;
	path.relay_count = health_selected_relays(inputs, path.relays);
	path.serving_count = relay_health_list(ctx, inputs, path.serving);
	expected_addresses_audit(&checks->audit, inputs, path.serving, path.serving_count, ctx->now.mono_ms);
	for (unsigned i = 0; i < checks->count; i++) {
		struct path_check *check = &checks->list[i];

		path.domain = check->domain;
		path.mx = mx_monitor_get(inputs->mx_monitor, check->domain);
		if (update_diagnosis(check, ctx, diagnose(&path, check->stages)))
			checks->generation++;
		if (update_mx(check, path.mx))
			mx_has_changed = true;
	}
	if (mx_has_changed)
		send_refresh(ctx, &path);
}

int64_t path_checks_deadline(const struct path_checks *checks)
{
	return checks->timer.deadline_ms;
}
