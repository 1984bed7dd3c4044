/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/warnings.h"

#include <stdlib.h>

#include "proto/health/canary_warnings.h"
#include "proto/health/dnssec_findings.h"
#include "proto/health/domain_findings.h"
#include "proto/health/exit_warnings.h"
#include "proto/health/expiry_warnings.h"
#include "proto/health/friend_removal_warnings.h"
#include "proto/health/home_findings.h"
#include "proto/health/outbound.h"
#include "proto/health/pool_warnings.h"
#include "proto/health/relay_health.h"
#include "proto/health/static_mx.h"
#include "proto/ingress/rescue_server.h"
#include "proto/membership/trust_graph.h"
#include "proto/util/assert.h"

enum {
	RESOLVER_GRACE_MS = 30000,    /* warn only after several lookups have failed, at 5 s each */
	OWN_ADDRESS_GRACE_MS = 45000, /* time for friends' VPN monitors to report our public address */
	UNKNOWN_PEER_SHOWN_MS = 3600000,
	FRIEND_REQUESTS_EXAMINED = 64, /* more than are shown, because silent requesters are skipped */
};

void warnings_fini(struct warnings *warnings)
{
	free(warnings->list);
	*warnings = (struct warnings){0};
}

static void add_plain(struct survey *survey, enum finding_code code)
{
	survey_add(survey, code, NULL, NULL);
}

/* --- This server --- */

static bool works_for_friends(const struct context *ctx, const struct health_inputs *inputs)
{
	return inputs->routes->count > 0 || health_serves_a_friend(ctx, inputs);
}

/* Warns of faults that the path checks would report, for a server that has no own domain to check. */
static void check_without_domains(struct survey *survey)
{
	const struct health_inputs *inputs = survey->inputs;
	const struct settings *settings = survey->settings;

	if (announce_is_cloned(inputs->announce, survey->ctx))
		add_plain(survey, FINDING_IDENTITY_CLONED);
	if (settings->drain && !settings->relay)
		add_plain(survey, FINDING_LEAVING);
	else if (settings->friend_count == 0)
		add_plain(survey, FINDING_NO_FRIENDS);
	if (!works_for_friends(survey->ctx, inputs) && !settings->publish && !settings->drain)
		survey_add(survey, FINDING_NO_ROLE, NULL, NULL)->detail =
		        settings->relay ? "no_domains" : NULL;
	if (inputs->host->lacks_vpn_address)
		add_plain(survey, FINDING_VPN_DOWN);
	if (settings->relay && settings->ingress.pin_count == 0)
		add_plain(survey, FINDING_NO_TLS_KEY);
}

static void check_relay_mta(struct survey *survey)
{
	const struct health_inputs *inputs = survey->inputs;
	const struct observation *probe = task_get(survey->ctx, JOB_MTA_PROBE, NO_SUBJECT);

	/* A probe that could not run leaves the relay's state as it was. */
	if (probe->failures > 0 && settings_has_relay_mta(survey->settings) &&
	        (inputs->mta->is_up || !inputs->mta->is_known))
		survey_put(survey, finding_pending("relay_mta", probe->reason))->found_in = STAGE_NONE;
	if (inputs->mta->is_known && reason_is_set(&inputs->mta->reason))
		survey_add(survey, FINDING_RELAY_MTA_DOWN, NULL, &inputs->mta->reason)->detail =
		        inputs->mta->is_deferring ? "defers" : NULL;
	if (inputs->mta->has_mail_loop)
		survey_add(survey, FINDING_OWN_SERVER_UNSAFE, NULL, NULL)->detail = "mail_loop";
	else if (inputs->mta->has_high_port)
		survey_add(survey, FINDING_OWN_SERVER_UNSAFE, NULL, NULL)->detail = "high_port";
}

static void check_certificates(struct survey *survey)
{
	const struct mta_monitor *mta = survey->inputs->mta;

	if (mta->is_certificate_unusable)
		add_plain(survey, FINDING_CERTIFICATE_UNUSABLE);
	else if (mta->is_certificate_expiring)
		survey_add(survey, FINDING_CERTIFICATE_UNUSABLE, NULL, NULL)->detail = "expiring";
	if (mta->is_renewal_overdue)
		add_plain(survey, FINDING_RENEWAL_OVERDUE);
}

/* Warns if the latest job of a task that writes a file has failed. */
static void check_write(struct survey *survey, enum job type, const char *detail)
{
	const struct observation *seen = task_get(survey->ctx, type, NO_SUBJECT);

	if (seen->failures > 0)
		survey_add(survey, FINDING_STATE_NOT_WRITABLE, NULL, seen->reason)->detail = detail;
}

static void check_ingress(struct survey *survey)
{
	const struct ingress_monitor *ingress = survey->inputs->ingress;

	check_write(survey, JOB_RELAY_ROSTER, "roster");
	if (ingress->is_running && ingress->status.open_relay.length > 0)
		survey_add(survey, FINDING_OPEN_RELAY, NULL, NULL)->address = ingress->status.open_relay;
	if (ingress->is_running && ingress->status.visibility == CLIENT_REMOTE)
		add_plain(survey, FINDING_CLIENT_HIDDEN_REMOTE);
}

static void check_alerts(struct survey *survey)
{
	const struct observation *seen = task_get(survey->ctx, JOB_ALERT, NO_SUBJECT);

	if (seen->failures > 0 && settings_want_alerts(survey->settings))
		survey_add(survey, FINDING_ALERT_NOT_SENT, NULL, seen->reason);
}

/* The job tests the resolver first. If it fails for another reason, nothing is known of the resolver. */
static void check_resolver(struct survey *survey)
{
	const struct observation *seen = task_get(survey->ctx, JOB_DELEGATION, NO_SUBJECT);

	if (!survey_has_lasted(survey, seen->failing_ms, RESOLVER_GRACE_MS))
		return;
	if (seen->reason->failure == FAILURE_NO_SYSTEM_RESOLVER ||
	        seen->reason->failure == FAILURE_NO_CONFIGURED_RESOLVER)
		survey_add(survey, FINDING_RESOLVER_DOWN, NULL, seen->reason);
	else
		survey_put(survey, finding_pending("resolver", seen->reason))->found_in = STAGE_NONE;
}

static void check_daemon(struct survey *survey)
{
	const struct health_inputs *inputs = survey->inputs;

	if (inputs->host->has_config_error)
		add_plain(survey, FINDING_CONFIG_INVALID);
	if (reason_is_set(&inputs->host->listen_error))
		survey_add(survey, FINDING_LISTEN_FAILED, NULL, &inputs->host->listen_error);
	check_resolver(survey);
	if (survey->settings->observe)
		add_plain(survey, FINDING_OBSERVE_MODE);
	if (survey->settings->relay && survey->settings->drain)
		add_plain(survey, FINDING_DRAINING);
	if (inputs->queue->is_failing)
		survey_add(survey, FINDING_QUEUE_LISTING_FAILED, NULL, &inputs->queue->reason);
	if (settings_has_relay_mta(survey->settings))
		check_write(survey, JOB_ROUTE_MAPS, NULL);
	if (reason_is_set(&inputs->zone->reason))
		survey_add(survey, FINDING_ZONE_UPDATE_FAILED, NULL, &inputs->zone->reason);
}

/* Warns, and returns true, if our dynamic public address cannot be found by DNS or from friends' reports. */
static bool check_dynamic_address(struct survey *survey)
{
	const struct public_address *own = survey->inputs->public_address;
	const struct observation *lookup = task_get(survey->ctx, JOB_HOST_LOOKUP, NO_SUBJECT);

	if (survey->settings->public_source == ADDRESS_BY_NAME && lookup->failures > 0) {
		finding_set_name(
		        survey_add(survey, FINDING_PUBLIC_HOST_UNRESOLVED, NULL, lookup->reason)->host,
		        survey->settings->public_host.text);
		return true;
	}
	if (survey->settings->public_source != ADDRESS_AUTO || health_connected_count(survey->inputs) == 0 ||
	        !survey_has_lasted(survey, own->unknown_ms, OWN_ADDRESS_GRACE_MS))
		return false;
	add_plain(survey, FINDING_PUBLIC_ADDRESS_UNKNOWN);
	return true;
}

static void check_public_address(struct survey *survey)
{
	const struct health_inputs *inputs = survey->inputs;
	int64_t offered_ms = inputs->announce->offers_ms;
	bool is_reachable = health_is_reached(survey->ctx, inputs, inputs->members->self);
	bool expects_probe = offered_ms != 0 && inputs->mta->is_up && !survey->settings->drain;

	/*
	 * A relay may send from one address and listen on another, so do not warn if it is reached at the
	 * configured address.
	 */
	if (inputs->host->new_public_address.length > 0 && !(survey->settings->relay && is_reachable)) {
		survey_add(survey, FINDING_PUBLIC_ADDRESS_CHANGED, NULL, NULL)->address =
		        inputs->host->new_public_address;
	} else if (expects_probe && !is_reachable && health_hears_publisher(survey->ctx, inputs)) {
		bool is_overdue =
		        survey_has_lasted(survey, max_ms(offered_ms, inputs->mta->since_ms), PROBE_VALID_MS);

		if (is_overdue)
			add_plain(survey, FINDING_PORT25_UNREACHABLE);
		else
			survey_put(survey, finding_pending("port25", NULL))->found_in = STAGE_NONE;
	}
}

/* --- The DNS of own domains --- */

static void check_domain_dns(struct survey *survey)
{
	for (unsigned i = 0; i < survey->checks->count; i++) {
		const char *domain = survey->checks->list[i].domain;
		const struct mx_status *mx = mx_monitor_get(survey->inputs->mx_monitor, domain);
		struct finding silent = domain_find_silent_server(survey->inputs, domain);

		if (silent.code != FINDING_NONE)
			survey_put(survey, silent);
		if (mx != NULL && mx->is_served_only_here)
			finding_set_name(
			        survey_add(survey, FINDING_DNS_SELF_HOSTED_ONLY, NULL, NULL)->domain, domain);
	}
}

/* --- Friends --- */

/*
 * Tests whether a friend may be dialing an address that this VPS no longer has. The managed VPN recovers by
 * itself only if we can dial that friend.
 */
static bool may_have_old_address(const struct survey *survey, const struct friend *friend)
{
	const struct settings *settings = survey->settings;

	if (!settings->relay || settings->domain_count > 0 || settings->vpn_key.length == 0)
		return false;
	return health_is_unreachable(survey->inputs, friend->key) &&
	       (friend->vpn_hosts.has_none || health_connected_count(survey->inputs) == 0);
}

static void check_friends(struct survey *survey)
{
	for (unsigned i = 0; i < survey->settings->friend_count; i++) {
		const struct member *friend = survey_friend_at(survey, i);
		const struct address *listed = &survey->settings->friends[i].endpoint.address;

		if (friend == NULL)
			continue;
		if (may_have_old_address(survey, &survey->settings->friends[i]))
			survey_add(survey, FINDING_FRIEND_NOT_CONNECTED, friend->key, NULL);
		if (health_is_parted_by_nat(survey->ctx, survey->inputs, friend))
			survey_add(survey, FINDING_FRIEND_BEHIND_NAT, friend->key, NULL);
		if (survey_has_left(survey, friend))
			survey_add(survey, FINDING_FRIEND_LEFT, friend->key, NULL);
		else if (member_has_card(friend) && address_compare(&friend->card.vpn.address, listed) != 0)
			survey_add(survey, FINDING_FRIEND_ADDRESS_CHANGED, friend->key, NULL)->address =
			        friend->card.vpn.address;
	}
}

/* --- Our mail at our relays --- */

/* Adds a warning that `count` messages were found lost at the wall clock's `lost_s`. */
static void add_loss(
        struct survey *survey, enum finding_code code, const uint8_t *member, int64_t lost_s, uint64_t count)
{
	struct timestamp now = survey->ctx->now;
	struct finding *finding = survey_add(survey, code, member, NULL);

	finding->count = count;
	finding->since_ms = now.mono_ms - max_ms(now.wall_ms - lost_s * 1000, 0);
}

static void check_reported_loss(struct survey *survey, const struct member *relay)
{
	const struct relay_report *report = health_report_of(survey->inputs, relay);

	if (report->loss_expires_ms != 0)
		add_loss(survey, FINDING_QUEUED_MAIL_LOST, relay->key, report->lost_s, report->lost_messages);
}

static bool is_deferred_by_server(const struct queue_stats *stats)
{
	return stats->deferral == DEFERRAL_REPLY && !rescue_server_has_deferred(stats);
}

/* Adds the warning that our server defers the messages that `relay` has queued. */
static struct finding *add_deferral(
        struct survey *survey, const uint8_t relay[KEY_SIZE], const struct queue_stats *stats)
{
	return survey_put(survey,
	        finding_with_detail(finding_make(FINDING_MTA_DEFERS, relay, &stats->reason), "reported"));
}

/* Warns of the first domain whose messages wait at our own relay, because our server defers them. */
static void check_own_relay_queue(struct survey *survey)
{
	const struct health_inputs *inputs = survey->inputs;

	for (unsigned i = 0; i < inputs->queue->count; i++) {
		const struct queue_stats *stats = &inputs->queue->list[i];

		if (!is_deferred_by_server(stats) ||
		        routes_find_owned(inputs->routes, stats->domain, survey->ctx->key) == NULL)
			continue;
		finding_set_name(add_deferral(survey, survey->ctx->key, stats)->domain, stats->domain);
		return;
	}
}

/* Warns of the first domain whose messages our MTA defers, or that `relay` holds. */
static void check_reported_queue(struct survey *survey, const struct member *relay)
{
	const struct relay_report *report = health_report_of(survey->inputs, relay);

	for (unsigned i = 0; i < report->queued_count; i++) {
		const struct queue_stats *stats = &report->queued[i];
		struct finding *finding;

		if (stats->count == 0 || !settings_claims(survey->settings, stats->domain))
			continue;
		if (stats->deferral == DEFERRAL_HELD)
			finding = survey_add(survey, FINDING_MESSAGES_ON_HOLD, relay->key, NULL);
		else if (is_deferred_by_server(stats))
			finding = add_deferral(survey, relay->key, stats);
		else
			continue;
		finding_set_name(finding->domain, stats->domain);
		return;
	}
}

/* Warns if `relay` has mail for a domain that we no longer claim, as after restoring an old backup. */
static void check_stranded_mail(struct survey *survey, const struct member *relay)
{
	const struct relay_report *report = health_report_of(survey->inputs, relay);

	for (unsigned i = 0; i < report->queued_count; i++) {
		const struct queue_stats *stats = &report->queued[i];
		struct finding *finding;

		if (stats->count == 0 || stats->deferral != DEFERRAL_REPLY ||
		        settings_claims(survey->settings, stats->domain))
			continue;
		finding = survey_add(survey, FINDING_DOMAIN_UNCLAIMED, relay->key, NULL);
		finding->detail = "queued";
		finding_set_name(finding->domain, stats->domain);
		return;
	}
}

/* Warns if our quota at `relay` is used up. */
static void check_own_quota(struct survey *survey, const struct member *relay)
{
	for (unsigned i = 0; i < survey->checks->count; i++) {
		const struct path_check *check = &survey->checks->list[i];
		struct finding *finding;

		if (relay_status_accepts(survey->inputs->relay_status, relay->key, check->domain) !=
		        ACCEPT_OVER_QUOTA)
			continue;
		finding = survey_add(survey, FINDING_QUOTA_USED_UP, relay->key, NULL);
		finding_set_name(finding->domain, check->domain);
		finding->count = health_reported_count(survey->inputs, relay, check->domain);
		return;
	}
}

static void check_own_mail(struct survey *survey)
{
	check_own_relay_queue(survey);
	for (unsigned i = 0; i < survey->settings->friend_count; i++) {
		const struct member *friend = survey_friend_at(survey, i);
		bool is_selected;
		struct reason reason;

		if (friend == NULL)
			continue;
		check_own_quota(survey, friend);
		check_reported_loss(survey, friend);
		check_stranded_mail(survey, friend);
		is_selected = member_selects(survey->inputs->members->self, friend);
		if (is_selected && health_reports_no_delivery(survey->ctx, survey->inputs, friend, &reason))
			survey_add(survey, FINDING_HOME_UNREACHABLE, friend->key, &reason)->detail =
			        health_delivery_detail(survey->inputs, friend);
		else if (health_has_current_report(survey->ctx, survey->inputs, friend))
			check_reported_queue(survey, friend);
	}
}

/* --- Friends' mail at this relay --- */

static void check_homes(struct survey *survey)
{
	const struct home_monitor *monitor = survey->inputs->home_monitor;

	for (unsigned i = 0; i < monitor->count; i++) {
		const struct home_state *home = &monitor->list[i];

		if (memcmp(home->target.member, survey->ctx->key, KEY_SIZE) == 0)
			continue; /* home_findings.c diagnoses our own */
		if (settings_former(survey->settings, home->target.member) != NULL)
			continue; /* it matters only while mail is queued: see friend_removal_warnings.c */
		if (home->status != HOME_UNKNOWN && home->status != HOME_GOOD)
			survey_add(survey, FINDING_FRIEND_HOME_DOWN, home->target.member, &home->reason)
			        ->since_ms = home->since_ms;
	}
}

static void check_queue_loss(struct survey *survey)
{
	const struct queue_monitor *queue = survey->inputs->queue;
	uint64_t count = 0;

	for (unsigned i = 0; i < queue->lost_count; i++)
		count += queue->lost[i].count;
	if (queue->lost_s != 0)
		add_loss(survey, FINDING_QUEUE_DELETED, NULL, queue->lost_s, count);
}

static void check_quotas(struct survey *survey)
{
	const struct routes *routes = survey->inputs->routes;

	for (unsigned i = 0; i < routes->owner_count; i++) {
		const struct route_owner *owner = &routes->owners[i];

		if (owner->is_over_quota && settings_friend(survey->settings, owner->member) != NULL)
			survey_add(survey, FINDING_FRIEND_QUOTA_USED_UP, owner->member, NULL)->count =
			        owner->queued_messages;
	}
}

static void check_blocked_mail(struct survey *survey)
{
	const struct routes *routes = survey->inputs->routes;

	for (unsigned i = 0; i < routes->count; i++) {
		const struct route *route = &routes->list[i];
		const struct queue_stats *queued;
		struct finding *finding;

		if (route->state != ROUTE_ON_HOLD ||
		        settings_blocked(survey->settings, route->member) == NULL)
			continue;
		queued = queue_monitor_get(survey->inputs->queue, route->domain);
		if (queued == NULL)
			continue;
		finding = survey_add(survey, FINDING_BLOCKED_MAIL_ON_HOLD, route->member, NULL);
		finding_set_name(finding->domain, route->domain);
		finding->count = queued->count;
	}
}

/* --- Requests from other members --- */

/*
 * Warns of friend requests, in order of the requester's share of trust (trust_graph.h). Fake members have
 * small shares, so they cannot crowd out an honest request.
 */
static void check_friend_requests(struct survey *survey)
{
	const struct member *requests[FRIEND_REQUESTS_EXAMINED];
	unsigned count =
	        trust_graph_friend_requests(survey->inputs->members, requests, FRIEND_REQUESTS_EXAMINED);

	for (unsigned i = 0; i < count; i++) {
		if (health_is_heard(survey->ctx, survey->inputs, requests[i]) &&
		        !former_friends_has(survey->inputs->former_friends, requests[i]->key))
			survey_add(survey, FINDING_FRIEND_REQUEST, requests[i]->key, NULL);
	}
}

static void check_unknown_peers(struct survey *survey)
{
	const struct peers *peers = survey->inputs->peers;

	for (unsigned i = 0; i < peers->unknown_peer_count; i++) {
		const struct unknown_peer *peer = &peers->unknown_peers[i];
		const struct member *member = members_find(survey->inputs->members, peer->key);
		bool is_known = (member != NULL && member->is_member) ||
		                former_friends_has(survey->inputs->former_friends, peer->key) ||
		                settings_former(survey->settings, peer->key) != NULL ||
		                settings_blocked(survey->settings, peer->key) != NULL;

		if (!is_known && survey->ctx->now.mono_ms <= peer->seen_ms + UNKNOWN_PEER_SHOWN_MS)
			survey_add(survey, FINDING_UNKNOWN_PEER, NULL, NULL)->address =
			        peer->endpoint.address;
	}
}

/* This is only advice, and sends no alert: anybody can point a domain's MX here. */
static void check_unclaimed_domains(struct survey *survey)
{
	const struct unclaimed_domains *unclaimed = survey->inputs->unclaimed;

	for (unsigned i = 0; i < unclaimed->found_count; i++) {
		struct finding *finding = survey_add(survey, FINDING_DOMAIN_UNCLAIMED, NULL, NULL);

		finding_set_name(finding->domain, unclaimed->found[i].name.text);
	}
}

/* --- All warnings --- */

static const struct finding *find_same(
        const struct finding *list, unsigned count, const struct finding *wanted)
{
	for (unsigned i = 0; i < count; i++) {
		if (finding_is_same(&list[i], wanted))
			return &list[i];
	}
	return NULL;
}

static bool is_explained(const struct survey *survey, const struct finding *warning)
{
	for (unsigned i = 0; i < survey->checks->count; i++) {
		if (finding_explains(&survey->checks->list[i].diagnosis, true, warning))
			return true;
	}
	for (unsigned i = 0; i < survey->count; i++) {
		if (finding_explains(&survey->list[i], false, warning))
			return true;
	}
	return false;
}

/* Drops the warnings whose cause is present (findings.def). A dropped warning still explains others. */
static void drop_explained(struct survey *survey)
{
	bool is_dropped[WARNINGS_MAX] = {false};
	unsigned count = 0;

	for (unsigned i = 0; i < survey->count; i++)
		is_dropped[i] = is_explained(survey, &survey->list[i]);
	for (unsigned i = 0; i < survey->count; i++) {
		if (!is_dropped[i])
			survey->list[count++] = survey->list[i];
	}
	survey->count = count;
}

/* Replaces the warnings with the list of `survey`, taking ownership of it, and logs the differences. */
static void replace(struct warnings *warnings, struct context *ctx, struct survey *survey)
{
	for (unsigned i = 0; i < warnings->count; i++) {
		struct event event = finding_event(&warnings->list[i], EVENT_WARNING_CLEARED);

		event.reason = NO_REASON;
		if (find_same(survey->list, survey->count, &warnings->list[i]) == NULL)
			context_event(ctx, &event);
	}
	INVARIANT(survey->list != NULL || survey->count == 0);
	for (unsigned i = 0; i < survey->count; i++) {
		struct finding *finding = &survey->list[i];
		const struct finding *before = find_same(warnings->list, warnings->count, finding);
		struct event event = finding_event(finding, EVENT_WARNING_RAISED);

		if (finding->since_ms == 0)
			finding->since_ms = before != NULL ? before->since_ms : ctx->now.mono_ms;
		if (before == NULL)
			context_event(ctx, &event);
	}
	free(warnings->list);
	warnings->list = survey->list;
	warnings->count = survey->count;
}

void warnings_run(struct warnings *warnings, struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks)
{
	struct survey survey;

	if (!health_timer_is_due(&warnings->timer, inputs, ctx->now.mono_ms))
		return;
	health_timer_restart(&warnings->timer, inputs, ctx->now.mono_ms);
	survey = (struct survey){.ctx = ctx, .settings = ctx->settings, .inputs = inputs, .checks = checks};
	if (checks->count == 0)
		check_without_domains(&survey);
	else
		check_ingress(&survey);
	check_relay_mta(&survey);
	check_certificates(&survey);
	home_warnings_add(&survey);
	outbound_warnings_add(&survey);
	check_daemon(&survey);
	check_alerts(&survey);
	if (!check_dynamic_address(&survey))
		check_public_address(&survey);
	check_domain_dns(&survey);
	static_mx_warnings_add(&survey);
	pool_warnings_add(&survey);
	dnssec_warnings_add(&survey);
	check_friends(&survey);
	friend_removal_warnings_add(&survey);
	canary_warnings_add(&survey);
	exit_warnings_add(&survey);
	check_own_mail(&survey);
	check_homes(&survey);
	expiry_warnings_add(&survey);
	check_queue_loss(&survey);
	check_quotas(&survey);
	check_blocked_mail(&survey);
	check_friend_requests(&survey);
	check_unknown_peers(&survey);
	check_unclaimed_domains(&survey);
	drop_explained(&survey);
	replace(warnings, ctx, &survey);
}

int64_t warnings_deadline(const struct warnings *warnings)
{
	return warnings->timer.deadline_ms;
}

/* --- The summary --- */

/*
 * Returns a diagnosis of the domains that are in `state`, or NULL. Prefers the latest stage: such a domain is
 * further in its setup, so its mail may depend on us already.
 */
static const struct finding *worst_diagnosis(const struct path_checks *checks, enum evidence_state state)
{
	const struct finding *worst = NULL;

	for (unsigned i = 0; i < checks->count; i++) {
		const struct finding *diagnosis = &checks->list[i].diagnosis;

		if (checks->list[i].state != state)
			continue;
		if (worst == NULL || finding_stage(diagnosis) > finding_stage(worst))
			worst = diagnosis;
	}
	return worst;
}

/* Returns a warning that is grave enough to make the overall state HEALTH_FAILING, or NULL. */
static const struct finding *worst_warning(const struct warnings *warnings)
{
	for (unsigned i = 0; i < warnings->count; i++) {
		const struct finding *warning = &warnings->list[i];

		if (finding_type(warning->code)->severity == SEVERITY_FAILING)
			return warning;
	}
	return NULL;
}

static bool needs_action(const struct warnings *warnings)
{
	for (unsigned i = 0; i < warnings->count; i++) {
		if (finding_type(warnings->list[i].code)->severity >= SEVERITY_ACTION)
			return true;
	}
	return false;
}

struct health_summary health_summarize(const struct warnings *warnings, const struct context *ctx,
        const struct health_inputs *inputs, const struct path_checks *checks)
{
	struct health_summary summary = {
	        .state = HEALTH_UNCONFIGURED, .cause = worst_diagnosis(checks, EVIDENCE_BROKEN)};
	const struct finding *untested = worst_diagnosis(checks, EVIDENCE_UNTESTED);
	bool is_used = works_for_friends(ctx, inputs);

	if (summary.cause == NULL)
		summary.cause = worst_warning(warnings);
	if (summary.cause != NULL)
		summary.state = HEALTH_FAILING;
	else if (untested != NULL)
		summary = (struct health_summary){HEALTH_UNTESTED, untested};
	else if (checks->count > 0)
		summary.state = HEALTH_MAIL_ARRIVES;
	else if (ctx->settings->drain && !ctx->settings->relay)
		summary = (struct health_summary){
		        HEALTH_NEEDS_ATTENTION, find_same(warnings->list, warnings->count,
		                                        &(struct finding){.code = FINDING_LEAVING})};
	else if ((is_used || ctx->settings->publish) && needs_action(warnings))
		summary.state = HEALTH_NEEDS_ATTENTION;
	else if (is_used && ctx->settings->relay)
		summary.state = HEALTH_RELAYING;
	else if (ctx->settings->publish)
		summary.state = HEALTH_PUBLISHING;
	return summary;
}
