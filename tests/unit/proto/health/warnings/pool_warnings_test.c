/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for findings about pool name servers (cluster.h). ana runs the first and a non-member the second.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/cluster.h"

static enum { WORKS, IS_DOWN, LACKS_NAME, HAS_MOVED } faults[2];
static bool eva_publishes; /* she runs the second name server */

static void tamper(enum node_index node, struct job_result *result)
{
	(void)node;
	for (unsigned i = 0; i < 2 && result->type == JOB_DELEGATION; i++) {
		struct name_server_answer *server = &result->delegation.pools->servers[i];

		server->is_authoritative = faults[i] != IS_DOWN;
		server->reason = text_reason(faults[i] == IS_DOWN ? "REFUSED" : "");
		server->lacks_own_name = faults[i] == LACKS_NAME;
		if (i == 1 && eva_publishes)
			server->address = cluster.nodes[EVA].settings.public4;
		if (faults[i] == HAS_MOVED)
			server->address.bytes[3] = 99;
	}
}

static int setup(void **state)
{
	cluster_setup_stopped(state);
	faults[0] = faults[1] = WORKS;
	eva_publishes = false;
	cluster.tamper = tamper;
	cluster_start();
	return 0;
}

static int teardown(void **state)
{
	return cluster_teardown(state);
}

static void warns_on_one_server_down_and_fails_on_all(void **state)
{
	(void)state;
	faults[0] = IS_DOWN;
	assert_diagnosis("ok luz.test");
	assert_warnings(LUZ, "ns_faulty/down ana mx.libre.test ns1.libre.test REFUSED");
	assert_warnings(EVA, "ns_faulty/down ana mx.libre.test ns1.libre.test REFUSED");
	assert_warnings(ANA, "own_ns_faulty/down ana mx.libre.test ns1.libre.test REFUSED");
	assert_warnings(PAZ, "");
	faults[1] = IS_DOWN;
	assert_diagnosis("pool_down ana luz.test mx.libre.test REFUSED");
	assert_warnings(LUZ, "");
}

static void a_server_that_denies_our_name_breaks_the_domain(void **state)
{
	(void)state;
	faults[1] = LACKS_NAME;
	assert_diagnosis("ns_misleads/no_address luz.test mx.libre.test ns2.libre.test");
}

static void a_publisher_needs_its_ns_record(void **state)
{
	(void)state;
	faults[0] = HAS_MOVED;
	assert_warnings(ANA, "own_ns_faulty mx.libre.test");
	core_set_host_status(cluster.nodes[ANA].core, &(struct host_status){.pending_zone = "b.test"});
	assert_warnings(ANA, "own_ns_faulty/no_transfer b.test");
}

static void former_publisher_ns_is_removable_only_if_another_works(void **state)
{
	(void)state;
	cluster.nodes[ANA].settings.publish = false;
	cluster_configure(ANA);
	assert_warnings(ANA, "own_ns_frozen mx.libre.test ns1.libre.test removable");
	faults[1] = IS_DOWN;
	assert_warnings(ANA, "own_ns_frozen mx.libre.test ns1.libre.test; ns_faulty/down mx.libre.test "
	                     "ns2.libre.test REFUSED");
}

static void an_absent_friend_explains_its_own_name_server_only(void **state)
{
	(void)state;
	cluster.nodes[ANA].is_offline = true;
	faults[1] = IS_DOWN;
	cluster_run(400);
	assert_warnings(EVA,
	        "ns_faulty/down mx.libre.test ns2.libre.test REFUSED; relay_not_connected/no-route ana 1");
	faults[0] = IS_DOWN;
	assert_diagnosis("relay_not_connected/no-route ana luz.test mx.libre.test removable");
	faults[1] = WORKS;
	assert_warnings(EVA, "relay_not_connected/no-route ana");
}

/* Returns the name server whose records EVA's warning with `code` allows to be deleted, or "". */
static const char *dead_server(enum finding_code code)
{
	cluster_run(400);
	assert_non_null(cluster_warning(EVA, code));
	return cluster_warning(EVA, code)->dead_server;
}

/* SPEC 10.9 */
static void a_server_counts_as_dead_only_while_another_publisher_works(void **state)
{
	(void)state;
	faults[0] = IS_DOWN;
	assert_string_equal(dead_server(FINDING_NS_FAULTY), ""); /* the other may be ana's secondary */
	eva_publishes = true;
	assert_string_equal(dead_server(FINDING_NS_FAULTY), "ns1.libre.test");
	faults[1] = LACKS_NAME;
	assert_string_equal(dead_server(FINDING_NS_FAULTY), "");
}

static void an_absent_publisher_is_reported_with_its_dead_server(void **state)
{
	(void)state;
	eva_publishes = cluster.nodes[ANA].is_offline = true;
	assert_string_equal(dead_server(FINDING_RELAY_NOT_CONNECTED), "");
	faults[0] = IS_DOWN;
	assert_string_equal(dead_server(FINDING_RELAY_NOT_CONNECTED), "ns1.libre.test");
	faults[1] = IS_DOWN;
	assert_string_equal(dead_server(FINDING_RELAY_NOT_CONNECTED), "");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(warns_on_one_server_down_and_fails_on_all),
        CASE(a_server_that_denies_our_name_breaks_the_domain), CASE(a_publisher_needs_its_ns_record),
        CASE(former_publisher_ns_is_removable_only_if_another_works),
        CASE(an_absent_friend_explains_its_own_name_server_only),
        CASE(a_server_counts_as_dead_only_while_another_publisher_works),
        CASE(an_absent_publisher_is_reported_with_its_dead_server))
