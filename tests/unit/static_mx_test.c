/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A mesh without a pool (cluster.h): luz sets the addresses of KEY16.luz.test by hand.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/cluster.h"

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

static void the_mx_is_offered_with_the_addresses_even_if_our_port_25_is_shut(void **state)
{
	(void)state;
	cluster.world.mx[1] = (struct mx_record){0};
	expect("mx_elsewhere");
	assert_int_equal(cluster_view(LUZ).mx_address_count, 2);
	cluster.nodes[LUZ].is_port25_shut = true;
	cluster_restart(LUZ);
	expect("mx_elsewhere");
}

static void an_ordinary_label_of_16_letters_names_nobody(void **state)
{
	(void)state;
	cluster.world.mx[0] = (struct mx_record){10, "mailserverhosted.luz.test"};
	expect("ok");
}

static void an_address_that_is_no_relays_is_red(void **state)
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

static void a_name_without_its_final_dot_is_diagnosed_as_such(void **state)
{
	(void)state;
	cluster.world.mx[1] = static_mx("luz.test.luz.test");
	set_addresses(0);
	expect("mx_wrong_name/backup_missing_dot");
}

static void a_relay_whose_canaries_wait_behind_other_mail_is_not_removable(void **state)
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

static void a_relay_that_bounces_is_red_while_the_mx_has_its_address(void **state)
{
	(void)state;
	cluster.nodes[EVA].canary_fault = CANARY_UNREACHABLE;
	cluster_run(300);
	assert_false(expect("relay_fails")->is_removable);
	cluster.nodes[EVA].canary_fault = CANARY_REFUSED;
	cluster_run(300);
	assert_true(expect("relay_fails")->is_removable);
	set_addresses(1 << ANA);
	expect("ok");
	assert_null(cluster_warning(LUZ, FINDING_MX_ADDRESSES_WRONG));
}

static void a_relay_that_is_missing_or_drains_is_a_warning(void **state)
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
	expect("no_relay_offered/none_fixed");
}

static void our_own_relay_is_proven_by_a_friends_probe(void **state)
{
	(void)state;
	cluster.nodes[LUZ].settings.relay = true;
	cluster_configure(LUZ);
	set_addresses(1 << LUZ | 1 << ANA | 1 << EVA);
	cluster_run(60);
	expect("ok");
	cluster.nodes[ANA].is_port25_shut = cluster.nodes[EVA].is_port25_shut = true;
	cluster_run(120);
	expect("relay_unreached");
}

/* SPEC 11.3 */
static void no_beacon_hides_a_stranger_at_a_relays_address(void **state)
{
	(void)state;
	cluster.nodes[EVA].stranger_seen_by = 1 << LUZ; /* ana goes on saying that she reaches eva */
	expect("mx_addresses_wrong/wrong_host");
	assert_int_equal(cluster_view(LUZ).mx_address_count, 1);
	cluster.nodes[EVA].stranger_seen_by = 0;
	expect("ok");
}

static void a_beacon_counts_only_where_our_own_probes_show_nothing(void **state)
{
	(void)state;
	cluster.nodes[EVA].blocklisted = &cluster.nodes[LUZ];
	cluster_run(60);
	expect("relay_unreached");
	cluster.nodes[LUZ].is_port25_shut = true;
	cluster_run(60);
	expect("ok");
}

static void a_denied_friends_beacon_proves_no_relay(void **state)
{
	struct node *luz = &cluster.nodes[LUZ];

	(void)state;
	luz->is_port25_shut = true;
	luz->friends[1].is_allowed = false; /* eva, who alone could say that ana is reached */
	cluster_configure(LUZ);
	set_addresses(1 << ANA);
	cluster_run(60);
	expect("relay_unreached");
}

static void dane_and_mta_sts_need_a_pool(void **state)
{
	(void)state;
	cluster.world.mx[1] = (struct mx_record){0};
	cluster.world.sts = STS_RECORD_PRESENT;
	expect("pool_not_configured/mta_sts");
	cluster.world.dane = (struct dane_answer){
	        .status = DANE_SIGNED, .hosts = {{"mail.luz.test", true}}, .host_count = 1};
	assert_null(expect("pool_not_configured")->detail);
}

static void the_move_to_a_pool_is_green_at_each_step(void **state)
{
	(void)state;
	for (enum node_index i = LUZ; i < EVA; i++) { /* eva has not heard of the pool */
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

static void a_pool_that_is_unset_is_forgotten(void **state)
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

UNIT_MAIN(STATIC_TEST(mail_arrives_without_a_pool), STATIC_TEST(a_pool_that_is_unset_is_forgotten),
        STATIC_TEST(the_mx_is_offered_with_the_addresses_even_if_our_port_25_is_shut),
        STATIC_TEST(an_ordinary_label_of_16_letters_names_nobody),
        STATIC_TEST(an_address_that_is_no_relays_is_red),
        STATIC_TEST(a_name_without_its_final_dot_is_diagnosed_as_such),
        STATIC_TEST(a_relay_whose_canaries_wait_behind_other_mail_is_not_removable),
        STATIC_TEST(a_relay_that_bounces_is_red_while_the_mx_has_its_address),
        STATIC_TEST(a_relay_that_is_missing_or_drains_is_a_warning),
        STATIC_TEST(our_own_relay_is_proven_by_a_friends_probe), STATIC_TEST(dane_and_mta_sts_need_a_pool),
        STATIC_TEST(no_beacon_hides_a_stranger_at_a_relays_address),
        STATIC_TEST(a_beacon_counts_only_where_our_own_probes_show_nothing),
        STATIC_TEST(a_denied_friends_beacon_proves_no_relay),
        STATIC_TEST(the_move_to_a_pool_is_green_at_each_step))
