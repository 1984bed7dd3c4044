/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A mesh without a pool (cluster.h): luz sets the addresses of KEY16.luz.test by hand.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/health/outside_mail.h"
#include "tests/unit/support/cluster.h"

static const struct mx_record old_mx = {10, "mail.luz.test"};

static struct mx_record static_mx(const char *zone)
{
	struct mx_record record = {.preference = 50};

	snprintf(record.host, sizeof record.host, "%s.%s", key16_text(cluster.nodes[LUZ].person.key).text,
	        zone);
	return record;
}

/* Gives the static MX the addresses of the nodes whose bits are set. */
static void set_addresses(unsigned nodes)
{
	struct audited_host *host = &cluster.world.static_host;

	host->address_count = 0;
	for (enum node_index i = LUZ; i < NODES; i++) {
		if ((nodes >> i & 1) != 0)
			host->addresses[host->address_count++] = cluster.nodes[i].settings.public4;
	}
}

static const struct finding *expect(const char *code)
{
	const struct finding *diagnosis;

	cluster_run(40);
	diagnosis = &cluster_view(LUZ).domains[0].diagnosis;
	cluster_assert_finding(diagnosis, code);
	return diagnosis;
}

static void expect_warning(const char *name, enum node_index relay)
{
	const struct finding *warning;

	expect("ok");
	warning = cluster_warning(LUZ, FINDING_MX_ADDRESSES_WRONG);
	assert_non_null(warning);
	cluster_assert_finding(warning, name);
	assert_memory_equal(warning->member, cluster.nodes[relay].person.key, KEY_SIZE);
}

static int setup_without_pool(void **state)
{
	cluster_setup_stopped(state);
	for (enum node_index i = LUZ; i < NODES; i++)
		cluster.nodes[i].settings.pool_count = 0;
	cluster.nodes[ANA].settings.publish = false;
	cluster.world.mx[0] = old_mx;
	cluster.world.mx[1] = static_mx("luz.test");
	set_addresses(1 << ANA | 1 << EVA);
	cluster_start();
	return 0;
}

static void does_not_recommend_the_old_address_of_a_disconnected_relay(void **state)
{
	(void)state;
	expect("ok");
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	cluster.world.static_host.addresses[0].bytes[3] = 99;
	cluster_wait(120);
	expect("relays_not_connected");
	cluster.nodes[LUZ].friends[1].is_allowed = false;
	cluster_configure(LUZ);
	cluster_wait(120);
	expect("relay_not_connected");
}

static void warning_names_the_listed_address_of_a_silent_relay(void **state)
{
	const struct finding *warning;

	(void)state;
	expect("ok");
	cluster.nodes[EVA].is_offline = true;
	cluster_wait(600);
	expect("ok");
	warning = cluster_warning(LUZ, FINDING_RELAY_NOT_CONNECTED);
	assert_non_null(warning);
	assert_int_equal(address_compare(&warning->address, &cluster.nodes[EVA].settings.public4), 0);

	set_addresses(1 << ANA); /* as the remedy says */
	expect("ok");
	assert_null(cluster_warning(LUZ, FINDING_MX_ADDRESSES_WRONG));
	assert_int_equal(cluster_warning(LUZ, FINDING_RELAY_NOT_CONNECTED)->address.length, 0);
}

static void a_bouncing_relay_is_not_ok_once_its_link_is_down(void **state)
{
	(void)state;
	cluster.nodes[EVA].canary_fault = CANARY_REFUSED;
	cluster_wait(600);
	expect("relay_fails/refused");
	cluster.nodes[EVA].is_offline = true;
	cluster_wait(600);
	expect("relay_fails/refused");
	set_addresses(1 << ANA);
	expect("ok");
}

static void another_members_static_mx_beside_ours_is_untested(void **state)
{
	(void)state;
	cluster.world.mx[0] = static_mx("luz.test");
	snprintf(cluster.world.mx[1].host, sizeof cluster.world.mx[1].host, "%s.other.test",
	        key16_text(cluster.nodes[PAZ].person.key).text);
	cluster_wait(600);
	expect("mx_host_untested/other_server");
	cluster.world.mx[1].preference++;
	cluster_wait(600);
	expect("ok");
}

static void mail_arrives_without_a_pool(void **state)
{
	struct route_view *routes;

	(void)state;
	expect("ok");
	assert_int_equal(cluster_view(LUZ).warning_count, 0);
	assert_true(cluster_view(LUZ).relays[0].is_in_dns);
	assert_int_equal(core_view_routes(cluster.nodes[ANA].core, &routes), 1);
	free(routes);
}

static void suggests_mx_addresses_even_if_port_25_is_blocked(void **state)
{
	(void)state;
	cluster.world.mx[1] = (struct mx_record){0};
	expect("mx_elsewhere");
	assert_int_equal(cluster_view(LUZ).mx_address_count, 2);
	cluster.nodes[LUZ].is_port25_blocked = true;
	cluster_restart(LUZ);
	expect("mx_elsewhere");
}

static void suggests_new_local_relay_immediately_unless_down(void **state)
{
	(void)state;
	cluster.world.mx[1] = (struct mx_record){0};
	expect("mx_elsewhere");
	cluster.nodes[LUZ].settings.relay = true;
	cluster_configure(LUZ);
	core_refresh_health(cluster.nodes[LUZ].core, cluster.now); /* no probe has ended yet */
	assert_int_equal(core_view_node(cluster.nodes[LUZ].core).mx_address_count, 3);
	cluster.nodes[LUZ].mta_is_down = true;
	cluster_run(120);
	assert_int_equal(cluster_view(LUZ).mx_address_count, 2);
}

static void ordinary_16_letter_label_is_not_a_member(void **state)
{
	(void)state;
	cluster.world.mx[0] = (struct mx_record){10, "mailserverhosted.luz.test"};
	expect("ok");
}

static void fails_on_non_relay_address(void **state)
{
	(void)state;
	set_addresses(1 << ANA | 1 << EVA | 1 << PAZ);
	assert_int_equal(
	        address_compare(&expect("mx_addresses_wrong")->address, &cluster.nodes[PAZ].settings.public4),
	        0);
	set_addresses(0);
	expect("mx_addresses_wrong/none");
	cluster.world.static_host.status = MX_HOST_STATIC_UNRESOLVED;
	expect("pending/mx");
}

static void diagnoses_missing_final_dot(void **state)
{
	(void)state;
	cluster.world.mx[1] = static_mx("luz.test.luz.test");
	set_addresses(0);
	expect("mx_wrong_name/backup_missing_dot");
}

static void relay_with_backlog_is_not_removable(void **state)
{
	(void)state;
	cluster.nodes[EVA].canary_fault = CANARY_ACCEPTED;
	cluster.nodes[EVA].queued.count = 700;
	cluster_run(600);
	assert_false(expect("relay_fails/accepted")->is_removable);
	cluster.nodes[EVA].queued.count = 0;
	cluster_run(120);
	assert_true(expect("relay_fails/accepted")->is_removable);
}

static void fails_while_mx_lists_bouncing_relay(void **state)
{
	(void)state;
	cluster.nodes[EVA].canary_fault = CANARY_UNREACHABLE;
	cluster_run(300);
	expect("ok");
	assert_warnings(LUZ, "relay_fails/unreachable eva unreachable by eva");
	cluster.nodes[EVA].canary_fault = CANARY_REFUSED;
	cluster_run(300);
	assert_true(expect("relay_fails")->is_removable);
	set_addresses(1 << ANA);
	expect("ok");
	assert_null(cluster_warning(LUZ, FINDING_MX_ADDRESSES_WRONG));
}

static void warns_about_missing_or_draining_relay(void **state)
{
	(void)state;
	set_addresses(1 << ANA);
	expect_warning("mx_addresses_wrong/missing", EVA);
	set_addresses(1 << ANA | 1 << EVA);
	cluster.nodes[EVA].settings.drain = true;
	cluster_configure(EVA);
	expect_warning("mx_addresses_wrong/draining", EVA);
	assert_int_equal(cluster_view(LUZ).mx_address_count, 1);
	cluster.nodes[ANA].settings.drain = true;
	cluster_configure(ANA);
	expect("ok"); /* they carry the mail until another relay replaces them */
	assert_null(cluster_warning(LUZ, FINDING_MX_ADDRESSES_WRONG));
	set_addresses(0);
	expect("no_relay_offered/none_fixed");
}

static void offers_a_missing_relay_while_the_listed_one_is_down(void **state)
{
	const struct finding *warning;

	(void)state;
	set_addresses(1 << ANA);
	expect_warning("mx_addresses_wrong/missing", EVA);
	cluster.nodes[ANA].is_offline = true;
	cluster_wait(600);
	assert_int_equal(cluster_view(LUZ).domains[0].state, EVIDENCE_BROKEN);
	warning = cluster_warning(LUZ, FINDING_MX_ADDRESSES_WRONG);
	assert_non_null(warning);
	assert_int_equal(address_compare(&warning->address, &cluster.nodes[EVA].settings.public4), 0);
	set_addresses(1 << ANA | 1 << EVA); /* as the remedy says */
	cluster_wait(600);
	expect("ok");
}

static void offers_no_missing_relay_while_all_relays_are_down(void **state)
{
	(void)state;
	set_addresses(1 << ANA);
	expect_warning("mx_addresses_wrong/missing", EVA);
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	cluster_wait(600);
	expect("relays_not_connected");
	assert_null(cluster_warning(LUZ, FINDING_MX_ADDRESSES_WRONG));
}

static void warns_once_about_an_address_that_several_domains_lack(void **state)
{
	static struct domain_name domains[] = {{"luz.test"}, {"tienda.test"}};
	const char *text;

	(void)state;
	cluster.nodes[LUZ].settings.domains = domains;
	cluster.nodes[LUZ].settings.domain_count = ARRAY_COUNT(domains);
	cluster_configure(LUZ);
	set_addresses(1 << ANA);
	cluster_wait(600);
	expect_warning("mx_addresses_wrong/missing", EVA);
	text = strstr(cluster_warnings_text(LUZ), "mx_addresses_wrong");
	assert_null(strstr(text + 1, "mx_addresses_wrong"));
}

static void friend_probe_verifies_local_relay(void **state)
{
	(void)state;
	cluster.nodes[LUZ].settings.relay = true;
	cluster_configure(LUZ);
	set_addresses(1 << LUZ | 1 << ANA | 1 << EVA);
	cluster_run(60);
	expect("ok");
	cluster.nodes[ANA].is_port25_blocked = cluster.nodes[EVA].is_port25_blocked = true;
	cluster_run(120);
	expect("relay_unreached");
}

/* SPEC 11.3 */
static void beacon_does_not_mask_wrong_host(void **state)
{
	(void)state;
	cluster.nodes[EVA].wrong_host_seen_by = 1 << LUZ; /* ana still reports eva as reachable */
	expect("mx_addresses_wrong/wrong_host");
	assert_int_equal(cluster_view(LUZ).mx_address_count, 1);
	cluster.nodes[EVA].wrong_host_seen_by = 0;
	expect("ok");
}

static void wrong_host_still_fails_when_other_relay_drains(void **state)
{
	(void)state;
	cluster.nodes[EVA].wrong_host_seen_by = 1 << LUZ;
	cluster.nodes[ANA].settings.drain = true;
	cluster_configure(ANA);
	expect("relay_wrong_host");
}

static void answer_ipv6_as_wrong_host(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_RELAY_PROBE && result->relay_probe.status == RELAY_PROBE_UNREACHABLE)
		result->relay_probe.status = RELAY_PROBE_WRONG_HOST;
}

static void fails_on_wrong_host_at_ipv6_address(void **state)
{
	const struct address ipv6 = {ADDRESS_V6_BYTES, {0x26, 0x20, [15] = 1}};
	struct audited_host *host = &cluster.world.static_host;

	(void)state;
	cluster.nodes[EVA].settings.public6 = ipv6; /* where the cluster answers no probe */
	cluster_configure(EVA);
	host->addresses[host->address_count++] = ipv6;
	expect("ok");
	cluster.tamper = answer_ipv6_as_wrong_host;
	assert_int_equal(address_compare(&expect("mx_addresses_wrong/wrong_host")->address, &ipv6), 0);
	host->address_count--;
	expect("ok");
}

static void uses_beacon_only_if_our_probes_are_inconclusive(void **state)
{
	(void)state;
	cluster.nodes[EVA].blocklisted = &cluster.nodes[LUZ];
	cluster_run(60);
	expect("relay_unreached");
	cluster.nodes[LUZ].is_port25_blocked = true;
	cluster_run(60);
	expect("ok");
}

static void ignores_beacon_from_denied_friend(void **state)
{
	struct node *luz = &cluster.nodes[LUZ];

	(void)state;
	luz->is_port25_blocked = true;
	luz->friends[1].is_allowed = false; /* eva, the only other member that probes ana */
	cluster_configure(LUZ);
	set_addresses(1 << ANA);
	cluster_run(60);
	expect("relay_unreached");
}

/* --- One relay --- */

static const struct address external_client = {ADDRESS_V4_BYTES, {9, 9, 9, 9}};

/* Appends a message from `client` through `relay` to luz's ingress status. */
static struct public_client *report_mail(enum node_index relay, struct address client, int64_t age_s)
{
	struct public_clients *clients = &cluster.nodes[LUZ].ingress.report.public_clients;
	struct public_client *entry = &clients->entries[clients->count++];

	*entry = (struct public_client){.address = client, .time_s = cluster.now.wall_ms / 1000 - age_s};
	if (relay != LUZ) {
		memcpy(entry->relay, cluster.nodes[relay].person.key, KEY_SIZE);
		entry->relay_address = cluster.nodes[relay].settings.public4;
	}
	return entry;
}

static void leave_only_ana(void)
{
	cluster.nodes[EVA].settings.relay = false;
	cluster_configure(EVA);
	set_addresses(1 << ANA);
}

/* SPEC 11.3 */
static void recent_external_mail_verifies_sole_relay(void **state)
{
	(void)state;
	cluster.nodes[LUZ].is_port25_blocked = cluster.nodes[EVA].is_port25_blocked = true;
	leave_only_ana();
	cluster_run(120);
	cluster_restart(LUZ);
	cluster_run(60);
	report_mail(ANA, external_client, OUTSIDE_MAIL_VALID_S + 1);
	report_mail(ANA, external_client, -3600);
	report_mail(ANA, cluster.nodes[EVA].settings.public4, 0);
	report_mail(EVA, external_client, 0)->relay_address = cluster.nodes[ANA].settings.public4;
	report_mail(ANA, external_client, 0)->relay_address = external_client;
	expect("relay_unreached");

	report_mail(ANA, external_client, OUTSIDE_MAIL_VALID_S - 60);
	report_mail(ANA, cluster.nodes[ANA].settings.public4, 0);
	expect("ok");
	assert_int_equal(cluster_view(LUZ).warning_count, 0);
	assert_true(cluster.now.mono_ms - cluster_view(LUZ).domains[0].stages[STAGE_REACHABILITY].at_ms >
	            (OUTSIDE_MAIL_VALID_S - 60) * INT64_C(1000));
	expect("relay_unreached");
	assert_int_not_equal(cluster_view(LUZ).relays[0].outside_mail_s, 0);
	assert_int_equal(cluster_view(LUZ).warning_count, 0);

	cluster.nodes[LUZ].ingress.report.server = SERVER_STATE_UNKNOWN; /* another diagnosis comes first */
	cluster_run(60);
	assert_non_null(cluster_warning(LUZ, FINDING_RELAY_UNREACHED));
}

static void ignores_mail_that_predates_probe_failures(void **state)
{
	(void)state;
	leave_only_ana();
	report_mail(ANA, external_client, 0);
	expect("ok");
	assert_int_equal(
	        cluster_view(LUZ).relays[0].outside_mail_s, 0); /* the probe is the better evidence */
	cluster.nodes[LUZ].is_port25_blocked = cluster.nodes[EVA].is_port25_blocked = true;
	cluster_run(120);
	expect("relay_unreached");
	report_mail(ANA, external_client, 0);
	expect("ok");
}

static void inject_wrong_hosts(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_RELAY_PROBE)
		result->relay_probe.status = RELAY_PROBE_WRONG_HOST;
}

/* SPEC 11.3 */
static void external_mail_does_not_override_wrong_host(void **state)
{
	(void)state;
	leave_only_ana();
	cluster.tamper = inject_wrong_hosts;
	cluster_run(60);
	report_mail(ANA, external_client, 0);
	expect("relay_wrong_host");
	assert_int_equal(cluster_view(LUZ).relays[0].outside_mail_s, 0);
}

static void local_relay_suffices_when_no_friend_relays(void **state)
{
	(void)state;
	cluster.world.mx[1] = (struct mx_record){0};
	for (enum node_index i = LUZ; i <= EVA; i++) {
		cluster.nodes[i].settings.relay = i == LUZ;
		cluster.nodes[i].is_port25_blocked = true;
		cluster_configure(i);
	}
	expect("mx_elsewhere");
	assert_int_equal(cluster_view(LUZ).mx_address_count, 1);
	cluster.world.mx[1] = static_mx("luz.test");
	set_addresses(1 << LUZ);
	cluster_run(60);
	expect("relay_unreached");
	report_mail(LUZ, external_client, 0);
	expect("ok");
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	cluster_run(300);
	expect("ok");
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_MAIL_ARRIVES);
}

static void relay_without_domains_is_healthy_before_first_route(void **state)
{
	(void)state;
	cluster.world.mx[1] = (struct mx_record){0};
	cluster_restart(ANA);
	cluster_run(40);
	assert_int_equal(cluster_view(ANA).route_count, 0);
	assert_warnings(ANA, "");
	assert_int_equal(cluster_view(ANA).health.state, HEALTH_RELAYING);
}

static void accepts_mx_host_that_resolves_only_to_our_relays(void **state)
{
	struct audited_host *host = &cluster.world.mx_host;

	(void)state;
	*host = (struct audited_host){
	        .name = "mail.luz.test", .preference = 10, .status = MX_HOST_UNREACHABLE};
	expect("mx_host_untested");
	assert_string_equal(core_view_mx(cluster.nodes[LUZ].core, "luz.test").preferred_hosts, host->name);
	host->addresses[host->address_count++] = cluster.nodes[EVA].settings.public4;
	expect("ok");
	assert_string_equal(core_view_mx(cluster.nodes[LUZ].core, "luz.test").preferred_hosts, "");
	set_addresses(1 << ANA);
	expect_warning("mx_addresses_wrong/missing", EVA);
	assert_int_equal(cluster_view(LUZ).relays[0].is_in_dns + cluster_view(LUZ).relays[1].is_in_dns, 1);
	host->addresses[host->address_count++] = cluster.nodes[PAZ].settings.public4;
	expect("mx_host_untested");
	host->address_count--;
	host->status = MX_HOST_REFUSES;
	expect("mx_host_harmful");
}

static void mta_sts_holds_back_the_mx_and_dane_does_not(void **state)
{
	(void)state;
	cluster.world.mx[1] = (struct mx_record){0};
	cluster.world.sts = STS_RECORD_PRESENT;
	expect("mx_sts_policy");
	cluster.world.dane = (struct dane_answer){
	        .status = DANE_SIGNED, .hosts = {{"mail.luz.test", true}}, .host_count = 1};
	cluster.world.sts = STS_RECORD_ABSENT;
	assert_null(expect("mx_elsewhere")->detail);
}

static void migration_to_pool_stays_healthy(void **state)
{
	(void)state;
	for (enum node_index i = LUZ; i < EVA; i++) { /* eva has no pool configured */
		cluster.nodes[i].settings.pool_count = 1;
		cluster_configure(i);
		cluster_run(100);
		expect("ok");
		assert_false(cluster_view(LUZ).domains[0].is_pool_ready);
	}
	cluster.nodes[ANA].settings.publish = true;
	cluster_configure(ANA);
	cluster_run(100);
	expect("ok");
	assert_true(cluster_view(LUZ).domains[0].is_pool_ready);
	assert_int_equal(cluster.world.luz_address_count, 2);
	cluster.world.mx[1] = cluster_mx(50, LUZ, "");
	expect("ok");
	assert_false(cluster_view(LUZ).domains[0].is_static);
}

static void forgets_removed_pool(void **state)
{
	(void)state;
	cluster.nodes[ANA].settings.publish = true;
	for (enum node_index i = LUZ; i < EVA; i++) {
		cluster.nodes[i].settings.pool_count = 1;
		cluster_configure(i);
	}
	cluster_run(100);
	assert_int_not_equal(cluster_view(LUZ).publishers.length, 0);
	cluster.nodes[LUZ].settings.pool_count = 0;
	cluster_configure(LUZ);
	expect("ok");
	assert_int_equal(cluster_view(LUZ).publishers.length, 0);
}

#define STATIC_TEST(test) cmocka_unit_test_setup_teardown(test, setup_without_pool, cluster_teardown)

UNIT_MAIN(STATIC_TEST(a_bouncing_relay_is_not_ok_once_its_link_is_down),
        STATIC_TEST(another_members_static_mx_beside_ours_is_untested),
        STATIC_TEST(accepts_mx_host_that_resolves_only_to_our_relays),
        STATIC_TEST(recent_external_mail_verifies_sole_relay),
        STATIC_TEST(ignores_mail_that_predates_probe_failures),
        STATIC_TEST(external_mail_does_not_override_wrong_host),
        STATIC_TEST(local_relay_suffices_when_no_friend_relays),
        STATIC_TEST(relay_without_domains_is_healthy_before_first_route),
        STATIC_TEST(mail_arrives_without_a_pool),
        STATIC_TEST(does_not_recommend_the_old_address_of_a_disconnected_relay),
        STATIC_TEST(forgets_removed_pool), STATIC_TEST(suggests_mx_addresses_even_if_port_25_is_blocked),
        STATIC_TEST(suggests_new_local_relay_immediately_unless_down),
        STATIC_TEST(ordinary_16_letter_label_is_not_a_member), STATIC_TEST(fails_on_non_relay_address),
        STATIC_TEST(diagnoses_missing_final_dot), STATIC_TEST(relay_with_backlog_is_not_removable),
        STATIC_TEST(fails_while_mx_lists_bouncing_relay), STATIC_TEST(warns_about_missing_or_draining_relay),
        STATIC_TEST(warns_once_about_an_address_that_several_domains_lack),
        STATIC_TEST(offers_a_missing_relay_while_the_listed_one_is_down),
        STATIC_TEST(offers_no_missing_relay_while_all_relays_are_down),
        STATIC_TEST(friend_probe_verifies_local_relay),
        STATIC_TEST(warning_names_the_listed_address_of_a_silent_relay),
        STATIC_TEST(mta_sts_holds_back_the_mx_and_dane_does_not),
        STATIC_TEST(beacon_does_not_mask_wrong_host),
        STATIC_TEST(wrong_host_still_fails_when_other_relay_drains),
        STATIC_TEST(fails_on_wrong_host_at_ipv6_address),
        STATIC_TEST(uses_beacon_only_if_our_probes_are_inconclusive),
        STATIC_TEST(ignores_beacon_from_denied_friend), STATIC_TEST(migration_to_pool_stays_healthy))
