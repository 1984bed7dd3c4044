/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for findings about a signed pool (cluster.h). ana runs the first name server and a non-member the
 * second.
 */
#include "tests/unit/support/unit.h"

#include "proto/core_state.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

enum { DAY_S = 86400 };

static struct zone_copy copies[2];
static struct pool_dnssec_result found;

static void tamper(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_POOL_DNSSEC)
		record_copy(&pool_dnssec_result_schema, &result->pool_dnssec, &found);
}

static int setup(void **state)
{
	cluster_setup_stopped(state);
	found = (struct pool_dnssec_result){.status = DS_VALIDATED,
	        .ds_count = 2,
	        .ds_ttl_s = 300,
	        .ns_ttl_s = 100,
	        .copies = copies,
	        .copy_count = 2};
	for (uint8_t i = 0; i < 2; i++) {
		copies[i] =
		        (struct zone_copy){.address = {ADDRESS_V4_BYTES, {198, 51, 100, i == 0 ? 1 : 201}},
		                .status = SIGNATURE_VALID,
		                .signer = {(uint8_t)(i + 1)},
		                .expires_s = cluster.now.wall_ms / 1000 + 30 * DAY_S,
		                .keys = {{1}, {2}},
		                .key_count = 2};
		found.ds[i] = ds_record_of("mx.libre.test", copies[i].signer);
	}
	cluster.nodes[ANA].settings.dnskey[0] = 1;
	cluster.tamper = tamper;
	cluster_start();
	return 0;
}

static int teardown(void **state)
{
	return cluster_teardown(state);
}

static int64_t days_left(void)
{
	struct guard_view view = core_view_dnssec(cluster.nodes[LUZ].core, 0);

	return ds_guard_days_left(&view);
}

static void warns_on_one_bogus_server_and_fails_on_all(void **state)
{
	(void)state;
	assert_warnings(LUZ, "");
	copies[0].status = SIGNATURE_EXPIRED;
	assert_diagnosis("ok luz.test");
	assert_warnings(LUZ, "ns_faulty/expired ana mx.libre.test ns1.libre.test");
	assert_warnings(EVA, "ns_faulty/expired ana mx.libre.test ns1.libre.test");
	assert_warnings(PAZ, "");
	copies[1].status = SIGNATURE_NO_ANSWER;
	assert_diagnosis("ds_wrong luz.test mx.libre.test");
	copies[0].status = SIGNATURE_NO_ANSWER;
	assert_diagnosis("ok luz.test");
	cluster_run(200);
	assert_warnings(LUZ, "");
}

static void no_server_is_blamed_while_the_ds_set_does_not_validate(void **state)
{
	(void)state;
	copies[0].status = copies[1].status = SIGNATURE_EXPIRED;
	found.status = DS_NOT_VALIDATED;
	found.reason = text_reason("bogus");
	assert_warnings(ANA, "");
	assert_diagnosis("ok luz.test");
	assert_warnings(LUZ, "");
	assert_warnings(ANA, "ds_not_validated mx.libre.test bogus");
}

static void warns_publisher_that_cannot_check_its_clock(void **state)
{
	struct pool_dnssec *pool = &cluster.nodes[ANA].core->dnssec.pools[0];

	(void)state;
	found = (struct pool_dnssec_result){.status = DS_UNKNOWN, .reason = text_reason("timeout")};
	cluster_run(60);
	assert_warnings(ANA, "");
	pool->is_confirmed = false; /* as after startup */
	assert_warnings(ANA, "ds_not_validated mx.libre.test timeout");
}

static void zone_copy_is_stale_with_under_21_days_left(void **state)
{
	(void)state;
	assert_int_equal(days_left(), 29);
	copies[0].expires_s -= 8 * DAY_S;
	assert_warnings(LUZ, "");
	copies[0].expires_s -= DAY_S;
	assert_warnings(LUZ, "ns_faulty/expiring ana mx.libre.test ns1.libre.test 20");
	assert_int_equal(days_left(), 20);
	found.ds_count = 0;
	assert_warnings(ANA, "");
	assert_int_equal(days_left(), 29);
}

static void publishers_get_three_minutes_to_exchange_keys(void **state)
{
	(void)state;
	copies[0].key_count = 1;
	cluster_run(140);
	assert_warnings(LUZ, "");
	cluster_run(40);
	assert_warnings(LUZ, "ns_faulty/lacks-key ana mx.libre.test ns1.libre.test");
}

static void reports_missing_unknown_or_unused_ds(void **state)
{
	(void)state;
	found.ds_count = 1;
	assert_warnings(LUZ, "ds_wrong/missing mx.libre.test ns2.libre.test");
	found.ds[2] = ds_record_of("mx.libre.test", (uint8_t[DNSKEY_SIZE]){3});
	found.ds_count = 3;
	assert_warnings(LUZ, "ds_wrong/unknown_key mx.libre.test");
	found.ds_count = 2;
	cluster.world.has_one_name_server = true;
	assert_warnings(LUZ, "single_name_server eva mx.libre.test");
	cluster_run(200);
	assert_warnings(LUZ, "single_name_server eva mx.libre.test; ds_wrong/unused mx.libre.test");
}

static void does_not_suggest_publisher_with_dynamic_address(void **state)
{
	(void)state;
	cluster.world.has_one_name_server = true;
	cluster.nodes[EVA].settings.public_source = ADDRESS_BY_NAME;
	cluster.nodes[EVA].settings.public_host = (struct domain_name){"dyn.test"};
	cluster_configure(EVA);
	cluster_run(20);
	assert_warnings(LUZ, "single_name_server mx.libre.test");
}

static void reports_host_without_tlsa_when_dane_is_expected(void **state)
{
	(void)state;
	cluster.world.dane = (struct dane_answer){
	        .status = DANE_SIGNED, .hosts = {{"a.test", false}, {"b.test", true}}, .host_count = 2};
	assert_warnings(LUZ, "mx_without_tlsa luz.test a.test");
	cluster.world.dane.host_count = 1;
	assert_warnings(LUZ, "");
	cluster_wait(2 * job_types[JOB_DOMAIN_AUDIT].task.steady_ms / 1000);
	assert_warnings(LUZ, "mx_without_tlsa luz.test a.test");
	cluster.world.mx[0] = (struct mx_record){10, "a.test"};
	assert_warnings(LUZ, "");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(warns_on_one_bogus_server_and_fails_on_all),
        CASE(no_server_is_blamed_while_the_ds_set_does_not_validate),
        CASE(warns_publisher_that_cannot_check_its_clock), CASE(zone_copy_is_stale_with_under_21_days_left),
        CASE(publishers_get_three_minutes_to_exchange_keys), CASE(reports_missing_unknown_or_unused_ds),
        CASE(does_not_suggest_publisher_with_dynamic_address),
        CASE(reports_host_without_tlsa_when_dane_is_expected))
