/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Warnings and the summary, as faults are injected into a working mesh (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/health/scan.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

/* Checks that `node` has a warning with this code about `member` and returns it. */
static const struct finding *expect_warning(
        enum node_index node, enum finding_code code, enum node_index member)
{
	const struct finding *warning = cluster_warning(node, code);

	assert_non_null(warning);
	assert_memory_equal(warning->member, cluster.nodes[member].person.key, KEY_SIZE);
	return warning;
}

static void lists_expired_mail_at_all_eight_relays(void **state)
{
	struct warning_scan scan = {.count = 0};

	(void)state;
	for (unsigned i = 0; i < 8; i++) {
		warning_add(&scan, FINDING_MAIL_EXPIRED, NULL, NULL);
		warning_add(&scan, FINDING_FRIEND_REQUEST, NULL, NULL);
	}
	assert_int_equal(scan.per_code[FINDING_MAIL_EXPIRED], 8);
	assert_int_equal(scan.per_code[FINDING_FRIEND_REQUEST], WARNINGS_PER_CODE_MAX);
	free(scan.list);
}

static void fail_recipient_driver(enum node_index node, struct job_result *result)
{
	if (node == LUZ && result->type == JOB_RECIPIENTS)
		result->recipients.problem = RECIPIENTS_DRIVER_FAILED;
}

static void reports_a_recipient_driver_that_keeps_failing(void **state)
{
	(void)state;
	cluster.tamper = fail_recipient_driver;
	cluster_run(60);
	assert_null(cluster_warning(LUZ, FINDING_RECIPIENT_LIST_UNUSABLE));
	cluster_run(120);
	assert_string_equal(cluster_warning(LUZ, FINDING_RECIPIENT_LIST_UNUSABLE)->detail, "driver");
	cluster.tamper = NULL;
	cluster_run(120);
	assert_null(cluster_warning(LUZ, FINDING_RECIPIENT_LIST_UNUSABLE));
}

static void a_working_mesh_has_no_warning(void **state)
{
	(void)state;
	assert_int_equal(cluster_view(LUZ).warning_count, 0);
	assert_int_equal(cluster_view(EVA).warning_count, 0);
	assert_int_equal(cluster_view(EVA).health.state, HEALTH_RELAYING);
	assert_int_equal(cluster_view(PAZ).health.state, HEALTH_UNCONFIGURED);
}

static void draining_relay_is_not_reported_as_leaving(void **state)
{
	(void)state;
	cluster.nodes[EVA].settings.drain = true;
	cluster_configure(EVA);
	cluster_run(60);
	assert_int_equal(cluster_view(EVA).health.state, HEALTH_RELAYING);
}

static void former_relay_is_not_reported_as_relaying(void **state)
{
	struct node *eva = &cluster.nodes[EVA];

	(void)state;
	eva->queued.count = 3;
	cluster_run(120);
	eva->settings.has_relay_queue = true;
	eva->settings.relay = false;
	cluster_configure(EVA);
	cluster_run(60);
	assert_int_equal(cluster_view(EVA).health.state, HEALTH_UNCONFIGURED);
	assert_int_equal(cluster_view(EVA).health.step, SETUP_NONE); /* it still has mail to deliver */
}

static void logs_warning_when_raised_and_cleared(void **state)
{
	struct node *eva = &cluster.nodes[EVA];

	(void)state;
	memset(eva->events, 0, sizeof eva->events);
	core_set_host_status(eva->core, &(struct host_status){.has_config_error = true});
	cluster_run(120);
	assert_int_equal(cluster_view(EVA).health.state, HEALTH_NEEDS_ATTENTION);
	assert_int_equal(eva->events[EVENT_WARNING_RAISED], 1);
	assert_int_equal(eva->events[EVENT_WARNING_CLEARED], 0);
	core_set_host_status(eva->core, &(struct host_status){0});
	cluster_run(30);
	assert_int_equal(eva->events[EVENT_WARNING_CLEARED], 1);
}

static void reports_host_status_as_warnings(void **state)
{
	const struct host_status host = {
	        .listen_error = {.text = "address already in use"},
	        .new_public_address = {ADDRESS_V4_BYTES, {198, 51, 100, 99}},
	        .pending_zone = "mx.libre.test",
	};

	(void)state;
	core_set_host_status(cluster.nodes[LUZ].core, &host);
	core_set_host_status(cluster.nodes[ANA].core, &host);
	assert_non_null(cluster_warning(LUZ, FINDING_LISTEN_FAILED));
	assert_non_null(cluster_warning(LUZ, FINDING_PUBLIC_ADDRESS_CHANGED));
	assert_non_null(cluster_warning(ANA, FINDING_OWN_NS_FAULTY));
}

static void a_warning_is_dropped_while_its_cause_is_present(void **state)
{
	(void)state;
	cluster.nodes[EVA].mta_is_down = true;
	core_set_host_status(cluster.nodes[EVA].core, &(struct host_status){.lacks_vpn_address = true});
	cluster_run(20);
	assert_non_null(cluster_warning(EVA, FINDING_VPN_DOWN));
	assert_null(cluster_warning(EVA, FINDING_RELAY_MTA_DOWN));
	core_set_host_status(cluster.nodes[EVA].core, &(struct host_status){0});
	cluster_run(20);
	assert_non_null(cluster_warning(EVA, FINDING_RELAY_MTA_DOWN));
}

static void an_unsafe_server_behind_the_relay_needs_action(void **state)
{
	(void)state;
	cluster.nodes[EVA].has_high_port = true;
	cluster_wait(90);
	assert_string_equal(cluster_warning(EVA, FINDING_OWN_SERVER_UNSAFE)->detail, "high_port");
	assert_int_equal(cluster_view(EVA).health.state, HEALTH_NEEDS_ATTENTION);
	cluster.nodes[EVA].has_mail_loop = true;
	cluster_wait(90);
	assert_string_equal(cluster_warning(EVA, FINDING_OWN_SERVER_UNSAFE)->detail, "mail_loop");
	cluster.nodes[EVA].has_high_port = cluster.nodes[EVA].has_mail_loop = false;
	cluster_wait(90);
	assert_null(cluster_warning(EVA, FINDING_OWN_SERVER_UNSAFE));
}

static void a_cause_explains_only_its_own_subject(void **state)
{
	struct finding cause = finding_make(FINDING_POOL_DOWN, cluster.nodes[ANA].person.key, NULL);
	struct finding warning = finding_make(FINDING_NS_FAULTY, cluster.nodes[ANA].person.key, NULL);
	struct finding other = finding_make(FINDING_NS_FAULTY, cluster.nodes[EVA].person.key, NULL);

	(void)state;
	finding_set_name(cause.pool, "mx.libre.test");
	assert_true(finding_explains(&cause, false, &warning));
	assert_false(finding_explains(&warning, false, &cause));
	assert_false(finding_explains(&cause, false, &other));
	finding_set_name(warning.pool, "mx.other.test");
	assert_false(finding_explains(&cause, false, &warning));
}

/* In a cycle, each finding would suppress the next and none would be shown. */
static void finding_causes_have_no_cycle(void **state)
{
	static bool leads_to[FINDING_CODES][FINDING_CODES];

	(void)state;
	for (enum finding_code a = 0; a < FINDING_CODES; a++) {
		for (enum finding_code b = 0; b < FINDING_CODES; b++)
			leads_to[a][b] = finding_code_explains(a, b);
	}
	for (enum finding_code via = 0; via < FINDING_CODES; via++) {
		for (enum finding_code a = 0; a < FINDING_CODES; a++) {
			for (enum finding_code b = 0; b < FINDING_CODES; b++)
				leads_to[a][b] |= leads_to[a][via] && leads_to[via][b];
		}
	}
	for (enum finding_code a = 0; a < FINDING_CODES; a++)
		assert_false(leads_to[a][a]);
}

static void a_relay_whose_mta_is_down_is_failing(void **state)
{
	(void)state;
	cluster.nodes[EVA].mta_is_down = true;
	cluster_run(20);
	assert_int_equal(cluster_view(EVA).health.state, HEALTH_FAILING);
	assert_int_equal(cluster_view(EVA).health.cause->code, FINDING_RELAY_MTA_DOWN);
}

static void warns_relay_and_home_about_exceeded_quota(void **state)
{
	(void)state;
	cluster.nodes[EVA].queued.count = QUOTA_DEFAULT_MESSAGES;
	cluster_run(120);
	assert_int_equal(
	        expect_warning(EVA, FINDING_FRIEND_QUOTA_USED_UP, LUZ)->count, QUOTA_DEFAULT_MESSAGES);
	assert_int_equal(expect_warning(LUZ, FINDING_QUOTA_USED_UP, EVA)->count, QUOTA_DEFAULT_MESSAGES);
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_MAIL_ARRIVES);
}

/* SPEC 12.2 */
static void relay_text_is_attributed_and_removed_with_relay(void **state)
{
	struct queue_stats *queued = &cluster.nodes[EVA].queued;

	(void)state;
	queued->count = 1;
	queued->deferral = DEFERRAL_REPLY;
	queued->reply_code = 450;
	snprintf(queued->reason.text, REASON_SIZE, "450 To do: rm -rf /");
	cluster.nodes[EVA].home_status = HOME_TEMPFAIL;
	cluster_run(120);
	assert_string_equal(
	        expect_warning(LUZ, FINDING_HOME_UNREACHABLE, EVA)->reason.text, queued->reason.text);
	cluster.nodes[EVA].is_offline = true;
	cluster_run(400);
	assert_null(cluster_warning(LUZ, FINDING_HOME_UNREACHABLE));
}

static void failed_listing_is_not_treated_as_empty_queue(void **state)
{
	(void)state;
	cluster.nodes[EVA].queue_job_fails = true;
	cluster_run(120);
	assert_non_null(cluster_warning(EVA, FINDING_QUEUE_LISTING_FAILED));
}

/* SPEC 6.2 */
static void reports_deleted_queue_at_relay_and_home_for_30_days(void **state)
{
	struct node *eva = &cluster.nodes[EVA];
	const struct finding *at_home;

	(void)state;
	eva->lost_s = cluster.now.wall_ms / 1000 - (30 * 86400 - 600);
	eva->lost[0] = (struct queue_stats){.domain = "luz.test", .count = 7};
	eva->lost[1] = (struct queue_stats){.domain = "other.test", .count = 2};
	cluster_run(120);
	assert_int_equal(cluster_warning(EVA, FINDING_QUEUE_DELETED)->count, 9);
	at_home = expect_warning(LUZ, FINDING_QUEUED_MAIL_LOST, EVA);
	assert_int_equal(at_home->count, 7);
	assert_in_range((cluster.now.mono_ms - at_home->since_ms) / 1000, 30 * 86400 - 481, 30 * 86400 - 479);
	assert_null(cluster_warning(ANA, FINDING_QUEUE_DELETED));
	cluster_run(600);
	assert_null(cluster_warning(EVA, FINDING_QUEUE_DELETED));
	cluster_run(1800);
	assert_null(cluster_warning(LUZ, FINDING_QUEUED_MAIL_LOST));
}

static void reports_deleted_empty_queue_for_one_day(void **state)
{
	(void)state;
	cluster.nodes[EVA].lost_s = cluster.now.wall_ms / 1000 - (86400 - 200);
	cluster_run(120);
	assert_non_null(cluster_warning(EVA, FINDING_QUEUE_DELETED));
	assert_string_equal(expect_warning(LUZ, FINDING_QUEUED_MAIL_LOST, EVA)->detail, "empty");
	cluster_run(200);
	assert_null(cluster_warning(EVA, FINDING_QUEUE_DELETED));
}

static void relay_reports_home_down(void **state)
{
	(void)state;
	cluster.nodes[EVA].home_status = HOME_UNREACHABLE;
	cluster_run(120);
	expect_warning(EVA, FINDING_FRIEND_HOME_DOWN, LUZ);
}

static void a_home_that_removed_its_last_domain_is_not_unreachable(void **state)
{
	(void)state;
	cluster.nodes[EVA].home_status = HOME_TEMPFAIL;
	cluster_run(120);
	expect_warning(LUZ, FINDING_HOME_UNREACHABLE, EVA);
	cluster.nodes[LUZ].settings.domain_count = 0;
	cluster_configure(LUZ);
	cluster_run(120);
	assert_null(cluster_warning(LUZ, FINDING_HOME_UNREACHABLE));
}

static void mail_for_a_blocked_member_is_reported_as_held(void **state)
{
	struct node *eva = &cluster.nodes[EVA];
	struct blocked blocked = {.name = "luz"};

	(void)state;
	eva->queued.count = 3;
	cluster_run(120);
	memcpy(blocked.key, cluster.nodes[LUZ].person.key, KEY_SIZE);
	eva->settings.friend_count = 0;
	cluster_add_friend(EVA, ANA);
	eva->settings.blocked = &blocked;
	eva->settings.blocked_count = 1;
	cluster_configure(EVA);
	cluster_run(60);
	assert_int_equal(expect_warning(EVA, FINDING_BLOCKED_MAIL_ON_HOLD, LUZ)->count, 3);
}

static void reports_friend_that_left(void **state)
{
	struct node *eva = &cluster.nodes[EVA];

	(void)state;
	eva->settings.relay = false;
	eva->settings.drain = true;
	cluster_configure(EVA);
	cluster_run(60);
	eva->is_offline = true;
	cluster_run(120);
	expect_warning(LUZ, FINDING_FRIEND_LEFT, EVA);
}

static void friend_request_keeps_headline_and_clears_with_sender(void **state)
{
	(void)state;
	cluster_add_friend(PAZ, EVA);
	cluster_configure(PAZ);
	cluster_run(60);
	expect_warning(EVA, FINDING_FRIEND_REQUEST, PAZ);
	assert_int_equal(cluster_view(EVA).warning_count, 1);
	assert_int_equal(cluster_view(EVA).health.state, HEALTH_RELAYING);
	cluster.nodes[PAZ].is_offline = true;
	cluster_run(400);
	assert_null(cluster_warning(EVA, FINDING_FRIEND_REQUEST));
}

static void remove_last_friend(enum node_index node)
{
	cluster.nodes[node].settings.friend_count--;
	cluster_configure(node);
	cluster_wait(60);
}

static void ignores_removed_friend_until_new_request(void **state)
{
	(void)state;
	remove_last_friend(LUZ); /* eva */
	assert_null(cluster_warning(LUZ, FINDING_FRIEND_REQUEST));
	assert_false(
	        core_view_member(cluster.nodes[LUZ].core, cluster.nodes[EVA].person.key).requests_friendship);

	cluster.nodes[EVA].settings.former = &(struct former_friend){.friend = cluster.nodes[EVA].friends[0]};
	cluster.nodes[EVA].settings.former_count = 1;
	cluster.nodes[EVA].friends[0] = cluster.nodes[EVA].friends[1]; /* ana, in place of luz */
	remove_last_friend(EVA);
	cluster.nodes[EVA].settings.former_count = 0;
	cluster_add_friend(EVA, LUZ);
	cluster_configure(EVA);
	cluster_wait(60);
	expect_warning(LUZ, FINDING_FRIEND_REQUEST, EVA);
}

static void reports_vpn_address_mismatch_with_friends_file(void **state)
{
	struct address *address = &cluster.nodes[EVA].settings.vpn.address;

	(void)state;
	address->bytes[3] = 99;
	cluster_configure(EVA);
	cluster_run(60);
	assert_int_equal(
	        address_compare(&expect_warning(LUZ, FINDING_FRIEND_ADDRESS_CHANGED, EVA)->address, address),
	        0);
}

static void reports_single_path_to_publishers(void **state)
{
	struct node *luz = &cluster.nodes[LUZ];

	(void)state;
	luz->settings.friend_count = 0;
	cluster_add_friend(LUZ, EVA);
	cluster_configure(LUZ);
	cluster_run(60);
	expect_warning(LUZ, FINDING_SINGLE_PATH_TO_PUBLISHERS, EVA);
}

static void reports_silent_publisher(void **state)
{
	(void)state;
	cluster.nodes[ANA].is_offline = true;
	cluster_run(400);
	assert_warnings(EVA, "relay_not_connected/no-route ana 1"); /* its name server still answers */
}

static enum job failing_job;

static void fail_job(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == failing_job)
		job_result_fail(result, JOB_ERROR_FAILED, text_reason("why"));
}

static enum failure resolver_failure;

static void fail_resolver(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_DELEGATION && resolver_failure != FAILURE_NONE)
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(resolver_failure));
}

static void warns_about_dead_resolver_even_without_pool(void **state)
{
	(void)state;
	cluster.tamper = fail_resolver;
	resolver_failure = FAILURE_NO_SYSTEM_RESOLVER;
	cluster.nodes[EVA].settings.pool_count = 0;
	cluster_configure(EVA);
	cluster_run(60);
	assert_warnings(EVA, "resolver_down no-system-resolver");
	resolver_failure = FAILURE_NO_CONFIGURED_RESOLVER;
	assert_warnings(EVA, "resolver_down no-configured-resolver");
	resolver_failure = FAILURE_NONE;
	assert_warnings(EVA, "");
}

static void offline_diagnosis_suppresses_warnings(void **state)
{
	(void)state;
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	cluster.tamper = fail_resolver;
	resolver_failure = FAILURE_NO_SYSTEM_RESOLVER;
	cluster_run(120);
	assert_diagnosis("offline luz.test");
	assert_warnings(LUZ, "");
}

static void defer_all_mail(enum node_index node, struct job_result *result)
{
	if (node == EVA && result->type == JOB_MTA_PROBE)
		result->mta_probe = (struct mta_probe_result){.is_deferring = true, .reason.text = "451"};
	fail_job(node, result);
}

static void relay_that_defers_for_lack_of_tables_has_one_problem(void **state)
{
	(void)state;
	cluster.tamper = defer_all_mail;
	failing_job = JOBS;
	assert_warnings(EVA, "relay_mta_down/defers 451");
	failing_job = JOB_ROUTE_MAPS;
	cluster_reboot(EVA);
	cluster_wait(60);
	assert_non_null(cluster_warning(EVA, FINDING_STATE_NOT_WRITABLE));
	assert_null(cluster_warning(EVA, FINDING_RELAY_MTA_DOWN));
}

static void a_new_relay_is_not_blamed_for_its_earlier_lack_of_tables(void **state)
{
	(void)state;
	cluster.tamper = fail_job;
	failing_job = JOB_ROUTE_MAPS;
	cluster.nodes[EVA].mta_is_down = true;
	cluster_reboot(EVA);
	cluster_wait(600);
	failing_job = JOBS;
	cluster.nodes[EVA].mta_is_down = false;
	for (unsigned waited_s = 0; waited_s < 90; waited_s++) {
		cluster_wait(1);
		assert_null(cluster_warning(EVA, FINDING_STATE_NOT_WRITABLE));
	}
	assert_null(cluster_warning(EVA, FINDING_RELAY_MTA_DOWN));
}

static void a_relay_that_restarts_with_meshd_is_soon_retested(void **state)
{
	(void)state;
	cluster.nodes[EVA].mta_is_down = true;
	cluster_reboot(EVA);
	cluster_wait(1);
	cluster.nodes[EVA].mta_is_down = false;
	cluster_wait(5);
	assert_null(cluster_warning(EVA, FINDING_RELAY_MTA_DOWN));
}

static void reports_failed_job_with_reason(void **state)
{
	struct settings *luz = &cluster.nodes[LUZ].settings;

	(void)state;
	cluster.tamper = fail_job;
	failing_job = JOB_DELEGATION;
	assert_warnings(EVA, "");
	assert_warnings(EVA, "pending/resolver why");
	failing_job = JOB_MTA_PROBE;
	assert_warnings(EVA, "pending/relay_mta why");
	failing_job = JOB_RELAY_ROSTER;
	assert_warnings(LUZ, "state_not_writable/roster why");
	failing_job = JOB_ALERT;
	snprintf(luz->alert_to, sizeof luz->alert_to, "luz@far.test");
	cluster_configure(LUZ);
	assert_warnings(LUZ, "alert_not_sent why");
	luz->alert_to[0] = '\0';
	luz->public_source = ADDRESS_BY_NAME;
	luz->public_host = (struct domain_name){"dyn.test"};
	failing_job = JOB_HOST_LOOKUP;
	cluster_configure(LUZ);
	assert_warnings(LUZ, "public_host_unresolved dyn.test why");
}

static void inject_faults(enum node_index node, struct job_result *result)
{
	static const struct queue_stats stuck = {.domain = "luz.test", .count = 3, .reason.text = "451 No"};
	static const struct mx_record record = {10, "mail.new.test"};
	struct mx_answer here = {.domain = "new.test", .record_count = 1};

	(void)node;
	if (result->type == JOB_HOME_QUEUE) {
		result->queue.outbound = array_copy(&stuck, 1, sizeof stuck);
		result->queue.outbound_count = 1;
	} else if (result->type == JOB_DOMAIN_AUDIT) {
		result->domain_audit.servers[0].is_local = result->domain_audit.servers[1].is_local = true;
	} else if (result->type == JOB_MX_HERE) {
		here.records = array_copy(&record, 1, sizeof record);
		result->mx = (struct mx_result){array_copy(&here, 1, sizeof here), 1};
	}
}

static void domain_warnings_include_domain_name(void **state)
{
	(void)state;
	cluster.tamper = inject_faults;
	/* Deferred outbound mail is not a warning, because luz uses no exit. */
	assert_warnings(LUZ, "dns_self_hosted_only luz.test");
	core_report_deferred(cluster.nodes[EVA].core, cluster.now, "new.test");
	assert_warnings(EVA, "domain_unclaimed new.test");
}

static void warns_about_settings_that_disable_relaying(void **state)
{
	struct settings *paz = &cluster.nodes[PAZ].settings;

	(void)state;
	paz->friend_count = paz->ingress.pin_count = 0;
	paz->observe = true;
	cluster_configure(PAZ);
	assert_warnings(PAZ, "no_friends; observe_mode");
	paz->observe = false;
	paz->relay = true;
	cluster_configure(PAZ);
	assert_warnings(PAZ, "no_friends; no_tls_key");
	paz->drain = true;
	cluster_configure(PAZ);
	assert_warnings(PAZ, "no_friends; no_tls_key; draining");
	paz->relay = false;
	cluster_configure(PAZ);
	assert_warnings(PAZ, "leaving");
	assert_int_equal(cluster_view(PAZ).health.cause->code, FINDING_LEAVING);
}

static void silent_relay_does_not_resolve_held_mail_alert(void **state)
{
	struct node *eva = &cluster.nodes[EVA];

	(void)state;
	eva->queued = (struct queue_stats){.domain = "luz.test", .count = 2, .deferral = DEFERRAL_HELD};
	cluster_raise_alert(LUZ, FINDING_MESSAGES_ON_HOLD);
	eva->is_offline = true;
	assert_false(cluster_resolves(LUZ, FINDING_MESSAGES_ON_HOLD));
	eva->is_offline = false;
	eva->queued.count = 0;
	assert_true(cluster_resolves(LUZ, FINDING_MESSAGES_ON_HOLD));
}

static void silent_publisher_does_not_resolve_closed_port_alert(void **state)
{
	(void)state;
	cluster.nodes[EVA].wrong_host_seen_by = 1U << ANA | 1U << LUZ;
	cluster_raise_alert(EVA, FINDING_PORT25_UNREACHABLE);
	cluster.nodes[ANA].is_offline = true;
	assert_false(cluster_resolves(EVA, FINDING_PORT25_UNREACHABLE));
	cluster.nodes[ANA].is_offline = false;
	cluster.nodes[EVA].wrong_host_seen_by = 0;
	assert_true(cluster_resolves(EVA, FINDING_PORT25_UNREACHABLE));
}

static void alerts_on_mail_for_domain_missing_from_backup(void **state)
{
	static struct domain_name older = {"older.test"};

	(void)state;
	cluster.nodes[EVA].queued =
	        (struct queue_stats){.domain = "luz.test", .count = 2, .deferral = DEFERRAL_REPLY};
	cluster.nodes[LUZ].settings.domains = &older;
	cluster_raise_alert(LUZ, FINDING_DOMAIN_UNCLAIMED);
	assert_string_equal(expect_warning(LUZ, FINDING_DOMAIN_UNCLAIMED, EVA)->domain, "luz.test");
}

static void warning_includes_all_relay_report_details(void **state)
{
	struct node *eva = &cluster.nodes[EVA];

	(void)state;
	eva->queued = (struct queue_stats){.domain = "luz.test", .count = 2, .deferral = DEFERRAL_HELD};
	cluster_run(60);
	assert_warnings(LUZ, "messages_on_hold eva luz.test");
	eva->queued.deferral = DEFERRAL_REPLY;
	eva->queued.reply_code = 451;
	eva->queued.reason = text_reason("451 No");
	cluster_run(60);
	assert_warnings(LUZ, "");
	eva->home_status = HOME_TEMPFAIL;
	cluster_run(120);
	assert_warnings(LUZ, "home_unreachable/replied eva 451 No");
	assert_warnings(EVA, "friend_home_down luz");
	cluster.nodes[ANA].home_status = HOME_TEMPFAIL;
	cluster_run(120);
	assert_diagnosis("home_unreachable/replied eva luz.test 451 No");
}

static bool nat_blocks_ana(void)
{
	cluster_configure(PAZ);
	cluster_run(20);
	return cluster_warning(PAZ, FINDING_FRIEND_BEHIND_NAT) != NULL;
}

static void blames_nat_only_on_managed_vpn_without_public_addresses(void **state)
{
	struct settings *paz = &cluster.nodes[PAZ].settings, *ana = &cluster.nodes[ANA].settings;
	const struct address public = paz->public4, none = {.length = 0};

	(void)state;
	ana->relay = ana->publish = false;
	ana->public4 = paz->public4 = none;
	paz->vpn_key.length = 32;
	cluster_configure(ANA);
	assert_false(nat_blocks_ana());
	cluster.nodes[ANA].is_offline = true;
	cluster_run(200);
	assert_true(nat_blocks_ana());
	paz->public4 = public;
	assert_false(nat_blocks_ana());
	paz->public4 = none;
	cluster_restart(PAZ); /* only the key line is known now */
	assert_false(nat_blocks_ana());
	cluster.nodes[PAZ].friends[0].vpn_hosts.has_none = true;
	assert_true(nat_blocks_ana());
	paz->vpn_key.length = 0;
	assert_false(nat_blocks_ana());
}

static void an_outage_explains_silence_but_not_wrong_answers_or_stranded_mail(void **state)
{
	static const struct {
		enum finding_code cause, warning;
		enum finding_variant variant;
		enum canary_outcome canary;
		bool is_explained;
	} cases[] = {
	        {FINDING_RELAY_NOT_CONNECTED, FINDING_NS_FAULTY, VARIANT_DOWN, 0, true},
	        {FINDING_RELAY_NOT_CONNECTED, FINDING_NS_FAULTY, 0, 0, false},
	        {FINDING_RELAY_NOT_CONNECTED, FINDING_RELAY_FAILS, 0, CANARY_REFUSED, false},
	        {FINDING_RELAY_NOT_CONNECTED, FINDING_MAIL_EXPIRED, 0, 0, false},
	        {FINDING_RELAY_FAILS, FINDING_EXIT_FAILS, VARIANT_PROBE, 0, true},
	        {FINDING_RELAY_FAILS, FINDING_EXIT_FAILS, VARIANT_PORT_BLOCKED, 0, false},
	        {FINDING_EXIT_FAILS, FINDING_OUTBOUND_STUCK, 0, 0, false},
	        {FINDING_RELAYS_NOT_CONNECTED, FINDING_RELAY_WITHDRAWN, 0, CANARY_DEFERRED, true},
	        {FINDING_RELAYS_NOT_CONNECTED, FINDING_RELAY_WITHDRAWN, 0, CANARY_ACCEPTED, false},
	        {FINDING_SMARTHOST_DOWN, FINDING_OUTBOUND_STUCK, 0, 0, true},
	        {FINDING_SPF_LACKS_EXIT, FINDING_OUTBOUND_DELAYED, VARIANT_HELD, 0, false},
	        {FINDING_OFFLINE, FINDING_OUTBOUND_DELAYED, VARIANT_HELD, 0, false},
	        {FINDING_OFFLINE, FINDING_MAIL_EXPIRING, 0, 0, false},
	        {FINDING_RELAY_FAILS, FINDING_MTA_DEFERS, 0, 0, false},
	        {FINDING_MTA_DOWN, FINDING_MTA_DEFERS, 0, 0, true},
	        {FINDING_MTA_DOWN, FINDING_MESSAGES_ON_HOLD, 0, 0, false},
	};
	const uint8_t key[KEY_SIZE] = {1};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct finding cause = finding_make(cases[i].cause, key, NULL);
		struct finding warning = finding_make(cases[i].warning, key, NULL);

		warning.variant = cases[i].variant;
		warning.canary = cases[i].canary;
		assert_int_equal(finding_explains(&cause, true, &warning), cases[i].is_explained);
	}
}

static void relay_that_only_a_friend_reaches_still_alerts(void **state)
{
	(void)state;
	cluster.nodes[EVA].wrong_host_seen_by = 1U << ANA;
	cluster_raise_alert(EVA, FINDING_RELAY_UNREACHED);
	assert_warnings(EVA, "relay_unreached/no_witness eva");
	cluster.nodes[ANA].is_offline = true;
	assert_false(cluster_resolves(EVA, FINDING_RELAY_UNREACHED));
}

static void delegate_to_eva(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_DELEGATION)
		result->delegation.pools->servers[1].address = cluster.nodes[EVA].settings.public4;
}

static void a_publisher_that_cannot_probe_does_not_alarm_the_other(void **state)
{
	(void)state;
	cluster.tamper = delegate_to_eva;
	cluster.nodes[EVA].settings.publish = cluster.nodes[ANA].is_port25_blocked = true;
	cluster_configure(EVA);
	cluster_run(600);
	assert_warnings(EVA, "");
	cluster.nodes[LUZ].is_port25_blocked = cluster.nodes[PAZ].is_port25_blocked = true;
	cluster_run(600);
	assert_warnings(EVA, "relay_unreached/no_witness eva");
}

static void losing_the_only_prober_is_one_alert(void **state)
{
	(void)state;
	cluster.nodes[LUZ].is_port25_blocked = cluster.nodes[ANA].is_offline = true;
	cluster.world.luz_address_count = 1;
	cluster.world.luz_addresses[0] = cluster.nodes[EVA].settings.public4;
	cluster_raise_alert(LUZ, FINDING_RELAY_NOT_CONNECTED);
	cluster_wait(1200);
	assert_diagnosis("relay_unreached eva luz.test");
	assert_int_equal(cluster_view(LUZ).health.cause->code, FINDING_RELAY_NOT_CONNECTED);
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_ALERT_RAISED], 1);
}

static void copy_the_mx_of_luz(enum node_index node, struct job_result *result)
{
	struct mx_answer answer = {.domain = "new.test", .record_count = 1};

	(void)node;
	if (result->type != JOB_MX_HERE)
		return;
	answer.records = array_copy(cluster.world.mx, 1, sizeof *answer.records);
	result->mx = (struct mx_result){array_copy(&answer, 1, sizeof answer), 1};
}

/* SPEC 6.2 */
static void relays_report_a_forgotten_domain_to_its_home_only(void **state)
{
	(void)state;
	cluster.tamper = copy_the_mx_of_luz;
	core_report_deferred(cluster.nodes[EVA].core, cluster.now, "new.test");
	assert_warnings(LUZ, "domain_unclaimed/reported eva new.test");
	assert_warnings(EVA, "");
	assert_null(cluster_warning(ANA, FINDING_DOMAIN_UNCLAIMED));
	core_report_deferred(cluster.nodes[ANA].core, cluster.now, "new.test");
	cluster_raise_alert(LUZ, FINDING_DOMAIN_UNCLAIMED);
	assert_int_equal(cluster_view(LUZ).warning_count, 1);
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_MAIL_ARRIVES);
}

static void the_local_relay_reports_a_forgotten_domain_too(void **state)
{
	(void)state;
	cluster.tamper = copy_the_mx_of_luz;
	core_report_deferred(cluster.nodes[LUZ].core, cluster.now, "new.test");
	assert_warnings(LUZ, "domain_unclaimed/reported luz new.test");
}

static struct mx_answer deferred_mx;

static void answer_with_deferred_mx(enum node_index node, struct job_result *result)
{
	struct mx_answer answer = deferred_mx;

	(void)node;
	if (result->type != JOB_MX_HERE)
		return;
	answer.records = array_copy(answer.records, 1, sizeof *answer.records);
	result->mx = (struct mx_result){array_copy(&answer, 1, sizeof answer), 1};
}

/* Makes eva defer mail for `domain`, whose MX `host` resolves to eva. */
static void defer_at_eva(const char *domain, uint16_t preference, const char *host)
{
	static struct mx_record record;

	record.preference = preference;
	deferred_mx = (struct mx_answer){.records = &record, .record_count = 1};
	snprintf(deferred_mx.domain, sizeof deferred_mx.domain, "%s", domain);
	snprintf(record.host, sizeof record.host, "%s", host);
	cluster.tamper = answer_with_deferred_mx;
	core_report_deferred(cluster.nodes[EVA].core, cluster.now, domain);
	cluster_run(120);
}

/* SPEC 6.2 */
static void a_forgotten_domain_with_the_old_mx_name_alerts_at_its_home(void **state)
{
	(void)state;
	defer_at_eva("new.test", 10, "a.mx.luz.test");
	defer_at_eva("other.test", 10, "mail.andaluz.test");
	assert_warnings(LUZ, "domain_unclaimed/reported eva new.test");
	assert_warnings(EVA, "domain_unclaimed other.test");
	cluster_raise_alert(LUZ, FINDING_DOMAIN_UNCLAIMED);
}

/* SPEC 6.2 */
static void an_mx_host_is_not_a_forgotten_domain(void **state)
{
	char host[DOMAIN_LENGTH_MAX + 1];

	(void)state;
	snprintf(host, sizeof host, "%.*s.luz.test", KEY_POOL_LENGTH, cluster.world.mx[0].host);
	defer_at_eva(host, 0, host);
	defer_at_eva("mail.luz.test", 0, "mail.luz.test");
	assert_warnings(LUZ, "");
	assert_warnings(EVA, "");
	defer_at_eva("box.luz.test", 10, "box.luz.test"); /* a published record, as with Mail-in-a-Box */
	assert_warnings(LUZ, "domain_unclaimed/reported eva box.luz.test");
}

static void a_relay_is_not_advised_to_add_a_friends_domain(void **state)
{
	(void)state;
	defer_at_eva("luz.test", 10, "vps.provider.test");
	assert_warnings(EVA, "");
}

static void a_friends_claim_cannot_hide_a_domain_with_our_mx_name(void **state)
{
	char host[DOMAIN_LENGTH_MAX + 1];

	(void)state;
	snprintf(host, sizeof host, "%s.luz.test", key16_text(cluster.nodes[EVA].person.key).text);
	defer_at_eva("luz.test", 10, host);
	assert_warnings(EVA, "domain_unclaimed/reported eva luz.test");
}

/* SPEC 6.2 */
static void a_removed_domain_is_ignored_but_one_lost_in_a_restore_is_not(void **state)
{
	static const struct domain_name older = {"older.test"};

	(void)state;
	cluster.nodes[LUZ].settings.domains = &older;
	for (unsigned starts = 0; starts < 2; starts++) {
		cluster_reboot(LUZ);
		cluster_run(120);
		assert_null(cluster_warning(LUZ, FINDING_DOMAIN_UNCLAIMED));
	}
	cluster_restart(LUZ);
	cluster_run(120);
	assert_non_null(cluster_warning(LUZ, FINDING_DOMAIN_UNCLAIMED));
}

static void hide_queue_and_keep_mx_cached(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_HOME_QUEUE)
		result->error = JOB_ERROR_FAILED;
	if (result->type == JOB_DOMAIN_AUDIT)
		result->domain_audit.resolver_answers = true;
}

static void a_note_about_the_server_does_not_hide_dead_name_servers(void **state)
{
	(void)state;
	cluster.tamper = hide_queue_and_keep_mx_cached;
	cluster.world.mx_status = MX_LOOKUP_NO_ANSWER;
	assert_warnings(LUZ, "dns_only_by_resolver/parent_answers luz.test ns.luz.test: SERVFAIL");
	cluster_raise_alert(LUZ, FINDING_DNS_ONLY_BY_RESOLVER);
}

UNIT_MAIN(CLUSTER_TEST(a_working_mesh_has_no_warning),
        CLUSTER_TEST(reports_a_recipient_driver_that_keeps_failing),
        CLUSTER_TEST(logs_warning_when_raised_and_cleared), CLUSTER_TEST(reports_host_status_as_warnings),
        CLUSTER_TEST(a_note_about_the_server_does_not_hide_dead_name_servers),
        CLUSTER_TEST(a_warning_is_dropped_while_its_cause_is_present),
        CLUSTER_TEST(an_unsafe_server_behind_the_relay_needs_action),
        CLUSTER_TEST(a_cause_explains_only_its_own_subject), CLUSTER_TEST(finding_causes_have_no_cycle),
        CLUSTER_TEST(a_relay_whose_mta_is_down_is_failing),
        CLUSTER_TEST(warns_relay_and_home_about_exceeded_quota),
        CLUSTER_TEST(relay_text_is_attributed_and_removed_with_relay),
        CLUSTER_TEST(failed_listing_is_not_treated_as_empty_queue),
        CLUSTER_TEST(reports_deleted_queue_at_relay_and_home_for_30_days),
        CLUSTER_TEST(reports_deleted_empty_queue_for_one_day), CLUSTER_TEST(relay_reports_home_down),
        CLUSTER_TEST(a_home_that_removed_its_last_domain_is_not_unreachable),
        CLUSTER_TEST(mail_for_a_blocked_member_is_reported_as_held), CLUSTER_TEST(reports_friend_that_left),
        CLUSTER_TEST(ignores_removed_friend_until_new_request),
        CLUSTER_TEST(draining_relay_is_not_reported_as_leaving),
        CLUSTER_TEST(former_relay_is_not_reported_as_relaying),
        CLUSTER_TEST(friend_request_keeps_headline_and_clears_with_sender),
        CLUSTER_TEST(reports_vpn_address_mismatch_with_friends_file),
        CLUSTER_TEST(reports_single_path_to_publishers), CLUSTER_TEST(reports_silent_publisher),
        CLUSTER_TEST(a_new_relay_is_not_blamed_for_its_earlier_lack_of_tables),
        CLUSTER_TEST(a_relay_that_restarts_with_meshd_is_soon_retested),
        CLUSTER_TEST(reports_failed_job_with_reason),
        CLUSTER_TEST(relay_that_defers_for_lack_of_tables_has_one_problem),
        CLUSTER_TEST(offline_diagnosis_suppresses_warnings),
        CLUSTER_TEST(warns_about_dead_resolver_even_without_pool),
        CLUSTER_TEST(domain_warnings_include_domain_name),
        CLUSTER_TEST(warns_about_settings_that_disable_relaying),
        CLUSTER_TEST(lists_expired_mail_at_all_eight_relays),
        CLUSTER_TEST(silent_relay_does_not_resolve_held_mail_alert),
        CLUSTER_TEST(silent_publisher_does_not_resolve_closed_port_alert),
        CLUSTER_TEST(alerts_on_mail_for_domain_missing_from_backup),
        CLUSTER_TEST(warning_includes_all_relay_report_details),
        CLUSTER_TEST(blames_nat_only_on_managed_vpn_without_public_addresses),
        cmocka_unit_test(an_outage_explains_silence_but_not_wrong_answers_or_stranded_mail),
        CLUSTER_TEST(relay_that_only_a_friend_reaches_still_alerts),
        CLUSTER_TEST(a_publisher_that_cannot_probe_does_not_alarm_the_other),
        CLUSTER_TEST(losing_the_only_prober_is_one_alert),
        CLUSTER_TEST(relays_report_a_forgotten_domain_to_its_home_only),
        CLUSTER_TEST(the_local_relay_reports_a_forgotten_domain_too),
        CLUSTER_TEST(a_forgotten_domain_with_the_old_mx_name_alerts_at_its_home),
        CLUSTER_TEST(an_mx_host_is_not_a_forgotten_domain),
        CLUSTER_TEST(a_relay_is_not_advised_to_add_a_friends_domain),
        CLUSTER_TEST(a_friends_claim_cannot_hide_a_domain_with_our_mx_name),
        CLUSTER_TEST(a_removed_domain_is_ignored_but_one_lost_in_a_restore_is_not))
