/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The diagnoses of luz.test, as faults are injected into a working mesh (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/cluster.h"

static const struct mx_record no_record;
static const struct mx_record old_mx = {10, "mail.luz.test"};

/* Advances `seconds`, asserts that the diagnosis has the named code, and returns it. */
static const struct finding *expect_after(int64_t seconds, const char *code)
{
	const struct finding *diagnosis;

	cluster_run(seconds);
	diagnosis = &cluster_view(LUZ).domains[0].diagnosis;
	cluster_assert_finding(diagnosis, code);
	return diagnosis;
}

static const struct finding *expect_for_mx(struct mx_record first, struct mx_record second, const char *code)
{
	cluster.world.mx[0] = first;
	cluster.world.mx[1] = second;
	return expect_after(20, code);
}

static void a_working_path_is_logged_once(void **state)
{
	unsigned logged = cluster.nodes[LUZ].events[EVENT_HEALTH_OK];

	(void)state;
	expect_after(300, "ok");
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_MAIL_ARRIVES);
	assert_true(logged > 0);
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_HEALTH_OK], logged);
}

static void distinguishes_each_mx_mistake(void **state)
{
	const struct finding *diagnosis;

	(void)state;
	expect_for_mx(no_record, no_record, "mx_absent");
	diagnosis = expect_for_mx(old_mx, no_record, "mx_elsewhere");
	assert_int_equal(diagnosis->preference, 10);
	assert_string_equal(diagnosis->host, "mail.luz.test");
	expect_for_mx(cluster_mx(10, LUZ, ".luz.test"), no_record, "mx_wrong_name/missing_dot");
	expect_for_mx(old_mx, cluster_mx(50, LUZ, ".luz.test"), "mx_wrong_name/backup_missing_dot");
	expect_for_mx(cluster_mx(10, LUZ, "x"), no_record, "mx_wrong_name");
	expect_for_mx((struct mx_record){10, "aaaaaaaaaaaaaaaa.mx.libre.test"}, no_record, "mx_wrong_name");
	diagnosis = expect_for_mx(cluster_mx(10, LUZ, ""),
	        (struct mx_record){50, "aaaaaaaaaaaaaaaa.mx.libre.test"}, "mx_host_untested/unknown");
	assert_int_equal(diagnosis->preference, 50);
	expect_for_mx(cluster_mx(10, ANA, ""), cluster_mx(50, LUZ, ""), "mx_wrong_name/other_member");
	expect_for_mx(old_mx, cluster_mx(50, LUZ, ""), "ok");
	expect_for_mx(cluster_mx(10, LUZ, ""), cluster_mx(50, ANA, ""), "ok");
	/* We win the tie, but senders also use paz's relays, which we don't test. */
	diagnosis = expect_for_mx(
	        cluster_mx(10, LUZ, ""), cluster_mx(10, PAZ, ""), "mx_host_untested/other_server");
	assert_string_equal(diagnosis->host, cluster.world.mx[1].host);
}

static void does_not_suggest_mx_that_breaks_dane_or_mta_sts(void **state)
{
	(void)state;
	cluster.world.sts = STS_RECORD_PRESENT;
	cluster.world.dane = (struct dane_answer){
	        .status = DANE_SIGNED, .hosts = {{"mail.luz.test", true}}, .host_count = 1};
	core_check(cluster.nodes[LUZ].core, cluster.now);
	expect_for_mx(old_mx, no_record, "mx_would_lose_dane");
	cluster.world.dane.host_count = 2; /* senders still verify the first MX if a second has no TLSA */
	core_check(cluster.nodes[LUZ].core, cluster.now);
	expect_after(20, "mx_would_lose_dane");
	cluster.world.dane.hosts[0].has_tlsa = false;
	core_check(cluster.nodes[LUZ].core, cluster.now);
	expect_after(20, "mx_sts_policy");
	expect_for_mx(no_record, no_record, "mx_sts_policy");
	cluster.world.sts = STS_RECORD_UNKNOWN;
	expect_for_mx(old_mx, no_record, "mx_sts_policy");
	cluster.world.sts = STS_RECORD_ABSENT;
	expect_for_mx(old_mx, no_record, "mx_elsewhere");
}

static void adds_caveat_to_mx_advice_if_dane_is_unknown(void **state)
{
	(void)state;
	assert_null(expect_for_mx(old_mx, no_record, "mx_elsewhere")->detail);
	cluster.world.has_ds = true;
	assert_string_equal(expect_after(20, "mx_elsewhere")->detail, "dane_unknown");
	cluster.world.dane.status = DANE_SIGNED;
	assert_null(expect_after(20, "mx_elsewhere")->detail);
}

static void failed_dane_lookup_keeps_the_last_result(void **state)
{
	(void)state;
	cluster.world.dane = (struct dane_answer){
	        .status = DANE_SIGNED, .hosts = {{"mail.luz.test", true}}, .host_count = 1};
	expect_for_mx(old_mx, no_record, "mx_would_lose_dane");
	cluster.world.dane = (struct dane_answer){.status = DANE_UNKNOWN};
	core_check(cluster.nodes[LUZ].core, cluster.now);
	expect_after(20, "mx_would_lose_dane");
}

static void a_second_pool_helps_only_if_the_mx_names_it(void **state)
{
	struct settings *settings = &cluster.nodes[LUZ].settings;
	struct mx_record lapsed = {.preference = 10};

	(void)state;
	settings->pools[1] = settings->pools[0];
	settings->pools[0] = (struct domain_name){"mx.lapsed.test"};
	settings->pool_count = 2;
	cluster_configure(LUZ);
	finding_set_name(lapsed.host, name_in_pool(settings, cluster.nodes[LUZ].person.key).text);
	expect_for_mx(lapsed, cluster_mx(10, LUZ, ""), "ok");
	assert_string_equal(expect_for_mx(lapsed, no_record, "pool_not_delegated")->pool, "mx.lapsed.test");
	expect_for_mx(old_mx, no_record, "pool_not_delegated"); /* the suggested MX is in that pool */
}

static void an_mx_for_mta_sts_must_name_a_friend(void **state)
{
	struct mx_record host = {.preference = 40};

	(void)state;
	cluster.world.sts = STS_RECORD_PRESENT;
	snprintf(host.host, sizeof host.host, "ana-%s.mx.libre.test",
	        key_short_text(cluster_view(ANA).key).text);
	expect_for_mx(host, cluster_mx(50, LUZ, ""), "ok");
	assert_string_equal(core_view_mx(cluster.nodes[LUZ].core, "luz.test").preferred_hosts, "");
	snprintf(host.host, sizeof host.host, "ana-aaaaaaaa.mx.libre.test");
	assert_string_equal(
	        expect_for_mx(host, cluster_mx(50, LUZ, ""), "mx_host_harmful/former_relay")->host,
	        host.host);
}

static void treats_member_with_our_name_as_old_server(void **state)
{
	(void)state;
	memcpy(cluster.nodes[PAZ].settings.name, "luz", sizeof "luz");
	cluster_configure(PAZ);
	expect_for_mx(cluster_mx(10, PAZ, ""), no_record, "mx_wrong_name");
}

static void a_silent_name_server_is_an_outage_only_until_the_mx_is_known(void **state)
{
	(void)state;
	cluster.world.mx_status = MX_LOOKUP_NO_QUORUM;
	expect_after(20, "ok");
	cluster.world.mx_status = MX_LOOKUP_OK;
	expect_for_mx(old_mx, no_record, "mx_elsewhere");
	cluster.world.mx_status = MX_LOOKUP_NO_QUORUM;
	expect_after(20, "domain_ns_faulty/one_down");
}

static void split_horizon_dns_is_not_an_outage(void **state)
{
	(void)state;
	cluster.world.inside_mx = old_mx;
	expect_after(20, "pending/inside_view");
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_UNTESTED);
}

static void name_servers_that_stop_answering_are_diagnosed(void **state)
{
	(void)state;
	cluster.world.mx_status = MX_LOOKUP_NO_ANSWER;
	assert_string_equal(expect_after(20, "domain_ns_faulty")->reason.text, "ns.luz.test: SERVFAIL");
}

static void a_missing_vpn_address_explains_a_silent_mta(void **state)
{
	(void)state;
	cluster.nodes[LUZ].ingress.report.server = SERVER_STATE_DOWN;
	snprintf(cluster.nodes[LUZ].ingress.report.server_reason.text, REASON_SIZE, "Connection refused");
	expect_after(20, "mta_down");
	core_set_host_status(cluster.nodes[LUZ].core, &(struct host_status){.lacks_vpn_address = true});
	expect_after(1, "vpn_down");
}

static void reports_why_no_friend_is_connected(void **state)
{
	(void)state;
	cluster.nodes[LUZ].friends[1].is_allowed = false; /* or there would be two lost relays */
	cluster_configure(LUZ);
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	assert_string_equal(expect_after(120, "relay_not_connected")->detail, "no-route");
}

static void one_reachable_relay_is_enough(void **state)
{
	(void)state;
	cluster.nodes[EVA].mta_is_down = true;
	expect_after(700, "ok");
	cluster.nodes[ANA].mta_is_down = true;
	cluster_run(700);
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_FAILING);
}

static void single_relay_report_cannot_fail_path(void **state)
{
	(void)state;
	cluster.nodes[EVA].home_status = HOME_UNREACHABLE;
	expect_after(400, "ok");
	assert_non_null(cluster_warning(LUZ, FINDING_HOME_UNREACHABLE));
	cluster.nodes[ANA].home_status = HOME_UNREACHABLE;
	expect_after(400, "home_unreachable");
}

static void report_from_silent_relay_expires(void **state)
{
	(void)state;
	cluster.nodes[EVA].home_status = HOME_UNREACHABLE;
	cluster_run(400);
	cluster.nodes[EVA].is_offline = true;
	expect_after(400, "ok");
	assert_null(cluster_warning(LUZ, FINDING_HOME_UNREACHABLE));
}

static void ignores_home_report_from_relay_with_mta_down(void **state)
{
	struct node *eva = &cluster.nodes[EVA];

	(void)state;
	eva->home_status = HOME_UNREACHABLE;
	cluster_run(120);
	eva->mta_is_down = eva->queue_job_fails = true;
	cluster_run(120);
	eva->home_status = HOME_GOOD; /* she cannot report that */
	expect_after(120, "ok");
	assert_null(cluster_warning(LUZ, FINDING_HOME_UNREACHABLE));
	cluster.nodes[ANA].home_status = HOME_UNREACHABLE;
	expect_after(120, "home_unreachable");
}

static void fails_when_over_quota_at_all_relays(void **state)
{
	(void)state;
	cluster.nodes[ANA].queued.count = cluster.nodes[EVA].queued.count = QUOTA_DEFAULT_MESSAGES;
	assert_int_equal(expect_after(120, "quota_used_up")->count, QUOTA_DEFAULT_MESSAGES);
}

static void reports_name_server_with_stale_relay_address(void **state)
{
	struct address *eva_address = &cluster.nodes[EVA].settings.public4;

	(void)state;
	cluster.world.luz_address = *eva_address;
	expect_after(120, "ok");
	eva_address->bytes[3] += 100;
	cluster_configure(EVA);
	expect_after(20, "pending");
	expect_after(150, "ns_misleads");
}

static void reports_name_server_with_bogus_address(void **state)
{
	const struct address bogus = {ADDRESS_V4_BYTES, {203, 0, 113, 66}};
	const struct finding *diagnosis;

	(void)state;
	cluster.world.luz_address = bogus;
	diagnosis = expect_after(180, "ns_misleads");
	assert_string_equal(diagnosis->host, "ns1.libre.test");
	assert_int_equal(address_compare(&diagnosis->address, &bogus), 0);

	/* paz is a member, but not one of luz's relays. */
	cluster.world.luz_address = cluster.nodes[PAZ].settings.public4;
	expect_after(180, "ns_misleads");
	cluster.world.luz_address = cluster.nodes[ANA].settings.public4;
	expect_after(20, "ok");
}

/* SPEC 10.7. A publisher's card could claim any address, and even an honest one would defer our mail. */
static void a_publishers_address_is_wrong_while_we_have_relays(void **state)
{
	(void)state;
	cluster.nodes[ANA].settings.relay = false;
	cluster_start();
	cluster.nodes[ANA].settings.public4.bytes[3] += 100;
	cluster.world.luz_address = cluster.nodes[ANA].settings.public4;
	cluster_configure(ANA);
	expect_after(180, "pool_relays_missing");

	cluster.nodes[EVA].settings.relay = false;
	cluster_configure(EVA);
	expect_after(20, "no_relay_offered");
	assert_int_equal(cluster_view(LUZ).domains[0].stages[STAGE_DNS].state, EVIDENCE_VERIFIED);
}

/* SPEC 9.8 */
static void friend_needs_consent_to_be_relay(void **state)
{
	struct node *luz = &cluster.nodes[LUZ];

	(void)state;
	for (unsigned i = 0; i < luz->settings.friend_count; i++)
		luz->friends[i].is_allowed = false;
	cluster_configure(LUZ);
	expect_after(20, "relay_not_allowed");
}

static void ns_is_removable_only_if_another_server_is_correct(void **state)
{
	(void)state;
	cluster.world.luz_address = (struct address){ADDRESS_V4_BYTES, {203, 0, 113, 66}};
	assert_true(expect_after(180, "ns_misleads")->is_removable);
	cluster.world.has_one_name_server = true; /* as with a wrong pool name, whose zone has a wildcard */
	assert_false(expect_after(20, "ns_misleads")->is_removable);
}

static void an_mx_that_is_a_cname_of_a_member_is_wrong(void **state)
{
	(void)state;
	cluster.world.mx_host = (struct audited_host){
	        .name = "mail.luz.test", .preference = 10, .status = MX_HOST_DEFERS, .is_member_alias = true};
	assert_int_equal(expect_for_mx(old_mx, no_record, "mx_wrong_name/alias")->preference, 10);
}

static void detects_server_that_rotates_bogus_addresses(void **state)
{
	(void)state;
	cluster.world.luz_address = (struct address){ADDRESS_V4_BYTES, {203, 0, 113, 66}};
	expect_after(50, "pending");
	cluster.world.luz_address.bytes[3]++;
	expect_after(80, "ns_misleads");
}

static void add_luz_as_a_relay(void)
{
	cluster.nodes[LUZ].settings.relay = true;
	cluster_configure(LUZ);
	expect_after(300, "ok");
	assert_int_equal(cluster.world.luz_address_count, 3);
}

/* SPEC 10.7 */
static void fails_when_answer_has_one_of_three_relays(void **state)
{
	struct node_view view;

	(void)state;
	add_luz_as_a_relay();
	cluster.world.luz_address = cluster.nodes[EVA].settings.public4;
	expect_after(20, "pending");
	assert_string_equal(expect_after(150, "pool_relays_missing")->host, "ns1.libre.test");
	view = cluster_view(LUZ);
	for (unsigned i = 0; i < view.relay_count; i++) {
		bool is_eva = memcmp(view.relays[i].relay->key, cluster.nodes[EVA].person.key, KEY_SIZE) == 0;

		assert_int_equal(view.relays[i].name_servers, is_eva ? 2 : 1);
	}
}

/* The publisher is down, so its name servers keep the address. */
static void treats_our_former_address_as_bogus(void **state)
{
	const struct host_status moved = {.new_public_address = {ADDRESS_V4_BYTES, {203, 0, 113, 66}}};
	struct node *luz = &cluster.nodes[LUZ];

	(void)state;
	add_luz_as_a_relay();
	cluster.nodes[ANA].is_offline = true;
	core_set_host_status(luz->core, &moved);
	assert_int_equal(
	        address_compare(&expect_after(500, "ns_misleads")->address, &luz->settings.public4), 0);
}

/* Canaries pass through ana, but no other member reports her as reachable. */
static void unreached_relay_is_untested(void **state)
{
	(void)state;
	cluster.nodes[LUZ].is_port25_blocked = true;
	assert_memory_equal(
	        expect_after(120, "relay_unreached")->member, cluster.nodes[ANA].person.key, KEY_SIZE);
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_UNTESTED);

	/* Still not a failure if ana is the only relay. */
	cluster.nodes[EVA].settings.relay = false;
	cluster_configure(EVA);
	expect_after(120, "relay_unreached");
}

/* SPEC 10.3 */
static void publisher_fails_if_no_relay_is_reachable(void **state)
{
	struct listing_view *listings;

	(void)state;
	cluster.nodes[ANA].is_port25_blocked = true;
	cluster_run(60);
	assert_int_equal(cluster_view(ANA).health.cause->code, FINDING_PUBLISHER_REACHES_NOBODY);
	assert_int_equal(core_view_listings(cluster.nodes[ANA].core, "luz.test", &listings), 2);
	for (unsigned i = 0; i < 2; i++) {
		bool is_eva = memcmp(listings[i].relay, cluster.nodes[EVA].person.key, KEY_SIZE) == 0;

		assert_int_equal(listings[i].listing, is_eva ? LISTING_SILENT : LISTING_REACHED);
	}
	free(listings);

	/* An offline relay does not count against the publisher. */
	cluster.nodes[EVA].is_offline = true;
	cluster_wait(60);
	assert_null(cluster_warning(ANA, FINDING_PUBLISHER_REACHES_NOBODY));
}

/* SPEC 10.6 */
static void warns_former_publisher_about_its_name_server(void **state)
{
	(void)state;
	assert_null(cluster_warning(ANA, FINDING_OWN_NS_FROZEN));
	cluster.nodes[ANA].settings.publish = false;
	cluster_configure(ANA);
	cluster_wait(10);
	assert_string_equal(cluster_warning(ANA, FINDING_OWN_NS_FROZEN)->pool, "mx.libre.test");
}

static void confirms_each_wrong_answer_after_90_seconds(void **state)
{
	(void)state;
	for (unsigned round = 0; round < 2; round++) {
		cluster.world.luz_address = (struct address){ADDRESS_V4_BYTES, {9, 9, 9, 9}};
		assert_diagnosis("pending/answers luz.test mx.libre.test ns1.libre.test 9.9.9.9");
		cluster_wait(100);
		assert_diagnosis("ns_misleads luz.test mx.libre.test ns1.libre.test 9.9.9.9 removable");
		cluster.world.luz_address.length = 0;
		assert_diagnosis("ok luz.test");
	}
}

static void inject_wrong_hosts(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_RELAY_PROBE)
		result->relay_probe =
		        (struct relay_probe_result){RELAY_PROBE_WRONG_HOST, {.text = "550 Who?"}};
}

static void does_not_suggest_mx_if_all_relays_are_wrong_hosts(void **state)
{
	(void)state;
	cluster.world.mx[0] = no_record;
	cluster.tamper = inject_wrong_hosts;
	assert_diagnosis("relay_wrong_host eva luz.test 550 Who?");
}

static void a_diagnosis_is_logged_once_and_keeps_its_age(void **state)
{
	unsigned logged = cluster.nodes[LUZ].events[EVENT_HEALTH_FAILED];

	(void)state;
	cluster.nodes[LUZ].settings.friend_count = 0;
	cluster_configure(LUZ);
	assert_diagnosis("no_friends luz.test");
	cluster_configure(LUZ);
	assert_diagnosis("no_friends luz.test");
	assert_in_range(cluster.now.mono_ms - cluster_view(LUZ).domains[0].diagnosis.since_ms, 21000, 40000);
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_HEALTH_FAILED], logged + 1);
}

static void new_home_is_unverified_while_relay_holds_earlier_mail(void **state)
{
	struct settings *former_home = &cluster.nodes[PAZ].settings;

	(void)state;
	former_home->domains = cluster.nodes[LUZ].settings.domains;
	former_home->domain_count = 1;
	cluster_configure(PAZ);
	cluster.world.mx[0] = cluster_mx(10, PAZ, "");
	cluster_run(200);
	cluster.nodes[ANA].queued.count = 3;
	cluster_run(200);
	cluster.world.mx[0] = cluster_mx(10, LUZ, "");
	cluster_run(900);
	assert_diagnosis("pending/hold ana luz.test");
	cluster.nodes[ANA].queued.count = 0;
	cluster_run(900);
	assert_int_equal(cluster_view(LUZ).domains[0].state, EVIDENCE_VERIFIED);
}

static void probes_a_returning_relay_promptly(void **state)
{
	struct node *relay = &cluster.nodes[EVA];

	(void)state;
	relay->mta_is_down = true;
	cluster_wait(1800);
	cluster_run(5); /* the next probe is now five minutes away */
	cluster_restart(EVA);
	cluster_wait(20); /* Postfix starts after meshd */
	unsigned changes = cluster.nodes[LUZ].events[EVENT_PROBE_CHANGED];

	relay->mta_is_down = false;
	cluster_wait(30);
	assert_true(cluster.nodes[LUZ].events[EVENT_PROBE_CHANGED] > changes);
}

UNIT_MAIN(CLUSTER_TEST(new_home_is_unverified_while_relay_holds_earlier_mail),
        CLUSTER_TEST(friend_needs_consent_to_be_relay),
        CLUSTER_TEST(ns_is_removable_only_if_another_server_is_correct),
        CLUSTER_TEST(an_mx_that_is_a_cname_of_a_member_is_wrong),
        CLUSTER_TEST(detects_server_that_rotates_bogus_addresses),
        CLUSTER_TEST(fails_when_answer_has_one_of_three_relays),
        CLUSTER_TEST(treats_our_former_address_as_bogus), CLUSTER_TEST(unreached_relay_is_untested),
        CLUSTER_TEST(publisher_fails_if_no_relay_is_reachable),
        CLUSTER_TEST(warns_former_publisher_about_its_name_server),
        STOPPED_CLUSTER_TEST(a_publishers_address_is_wrong_while_we_have_relays),
        CLUSTER_TEST(a_working_path_is_logged_once), CLUSTER_TEST(distinguishes_each_mx_mistake),
        CLUSTER_TEST(does_not_suggest_mx_that_breaks_dane_or_mta_sts),
        CLUSTER_TEST(adds_caveat_to_mx_advice_if_dane_is_unknown),
        CLUSTER_TEST(failed_dane_lookup_keeps_the_last_result),
        CLUSTER_TEST(a_second_pool_helps_only_if_the_mx_names_it),
        CLUSTER_TEST(an_mx_for_mta_sts_must_name_a_friend),
        CLUSTER_TEST(treats_member_with_our_name_as_old_server),
        CLUSTER_TEST(a_silent_name_server_is_an_outage_only_until_the_mx_is_known),
        CLUSTER_TEST(split_horizon_dns_is_not_an_outage),
        CLUSTER_TEST(name_servers_that_stop_answering_are_diagnosed),
        CLUSTER_TEST(a_missing_vpn_address_explains_a_silent_mta),
        CLUSTER_TEST(reports_why_no_friend_is_connected), CLUSTER_TEST(one_reachable_relay_is_enough),
        CLUSTER_TEST(single_relay_report_cannot_fail_path), CLUSTER_TEST(report_from_silent_relay_expires),
        CLUSTER_TEST(ignores_home_report_from_relay_with_mta_down),
        CLUSTER_TEST(fails_when_over_quota_at_all_relays),
        CLUSTER_TEST(reports_name_server_with_stale_relay_address),
        CLUSTER_TEST(reports_name_server_with_bogus_address),
        CLUSTER_TEST(confirms_each_wrong_answer_after_90_seconds),
        CLUSTER_TEST(does_not_suggest_mx_if_all_relays_are_wrong_hosts),
        CLUSTER_TEST(a_diagnosis_is_logged_once_and_keeps_its_age),
        CLUSTER_TEST(probes_a_returning_relay_promptly))
