/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for how long `meshctl check` waits (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/cluster.h"

/* Starts a check and returns the seconds that luz takes to finish `test`. */
static unsigned seconds_for(enum check_test test)
{
	unsigned seconds = 0;

	for (cluster_run(0); cluster_view(LUZ).check_round->is_pending[test] && seconds < 120; seconds++)
		cluster_wait(1);
	return seconds;
}

static void waits_for_canary_results(void **state)
{
	(void)state;
	assert_in_range(seconds_for(TEST_RELAYS), 1, 3);
	cluster.nodes[EVA].canary_fault = CANARY_DEFERRED;
	assert_in_range(seconds_for(TEST_RELAYS), 30, 70);
}

static void relays_get_12_seconds_to_withdraw_a_bad_report(void **state)
{
	(void)state;
	cluster.nodes[ANA].home_status = cluster.nodes[EVA].home_status = HOME_UNREACHABLE;
	cluster_run(120);
	assert_int_equal(seconds_for(TEST_RELAYS), 12);
}

static void skips_canaries_while_mail_server_is_failing(void **state)
{
	(void)state;
	cluster.nodes[LUZ].ingress.report.server = SERVER_STATE_DEFERS;
	cluster.nodes[EVA].canary_fault = CANARY_DEFERRED;
	assert_int_equal(seconds_for(TEST_RELAYS), 1);
}

static void the_ingress_gets_100_seconds_for_a_new_probe(void **state)
{
	(void)state;
	cluster.nodes[LUZ].probe_age_s = 5;
	assert_in_range(seconds_for(TEST_SERVER), 5, 6);
	assert_in_range(
	        cluster.now.mono_ms - cluster_view(LUZ).domains[0].stages[STAGE_MTA].at_ms, 5000, 6000);
	cluster.nodes[LUZ].probe_age_s = 300;
	assert_in_range(seconds_for(TEST_SERVER), 100, 102);
}

/* The relays' outdated reports only matter once the slower probe has shown that the server is back. */
static void waits_for_the_relays_after_a_slow_probe_clears_a_failure(void **state)
{
	(void)state;
	cluster.nodes[LUZ].ingress.report.server = SERVER_STATE_DOWN;
	cluster.nodes[ANA].home_status = cluster.nodes[EVA].home_status = HOME_UNREACHABLE;
	cluster_run(120);
	cluster.nodes[LUZ].probe_age_s = 3;
	cluster_run(2);
	assert_int_equal(cluster_view(LUZ).domains[0].diagnosis.code, FINDING_MTA_DOWN);

	cluster.nodes[LUZ].ingress.report.server = SERVER_STATE_OK;
	cluster_wait(4);
	assert_false(cluster_view(LUZ).check_round->is_pending[TEST_SERVER]);
	assert_true(cluster_view(LUZ).check_round->is_pending[TEST_RELAYS]);

	cluster.nodes[ANA].home_status = cluster.nodes[EVA].home_status = HOME_GOOD;
	for (int i = 0; i < 120 && cluster_view(LUZ).check_round->is_pending[TEST_RELAYS]; i++)
		cluster_wait(1);
	assert_int_equal(cluster_view(LUZ).domains[0].diagnosis.code, FINDING_NONE);
}

UNIT_MAIN(CLUSTER_TEST(waits_for_canary_results),
        CLUSTER_TEST(relays_get_12_seconds_to_withdraw_a_bad_report),
        CLUSTER_TEST(skips_canaries_while_mail_server_is_failing),
        CLUSTER_TEST(waits_for_the_relays_after_a_slow_probe_clears_a_failure),
        CLUSTER_TEST(the_ingress_gets_100_seconds_for_a_new_probe))
