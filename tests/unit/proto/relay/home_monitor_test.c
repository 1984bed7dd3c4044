/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Home monitor: the probe schedule, and when a home counts as failing or down.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

#include <stdlib.h>

static const struct home_state *home_of_luz(void)
{
	return home_monitor_get(&rig.core->home_monitor, luz.key);
}

static void a_home_is_down_after_15_seconds(void **state)
{
	(void)state;
	rig.world.home_status = HOME_UNREACHABLE;
	rig_pass(14 * SECOND_MS);
	assert_false(home_of_luz()->is_failing);
	rig_pass(SECOND_MS);
	assert_true(home_of_luz()->is_failing);

	rig_pass(HOUR_MS);
	rig.world.home_status = HOME_GOOD;
	rig_pass(30 * SECOND_MS);
	assert_int_equal(rig.record.events[EVENT_HOME_DOWN], 1);
	assert_int_equal(rig.record.events[EVENT_HOME_UP], 1);
}

static void wrong_tls_key_is_failing_and_unverified(void **state)
{
	(void)state;
	rig.world.home_status = HOME_WRONG_KEY;
	rig_pass(MINUTE_MS);
	assert_true(home_of_luz()->is_failing);
	assert_int_equal(home_of_luz()->verified.home.port, 0);
}

static void a_probe_that_cannot_run_changes_nothing(void **state)
{
	(void)state;
	rig_pass(0);
	rig.world.fails[JOB_HOME_PROBE] = true;
	rig_pass(5 * MINUTE_MS);
	assert_int_equal(home_of_luz()->status, HOME_GOOD);
}

static void path_change_probes_only_affected_home(void **state)
{
	(void)state;
	rig_send_card(&paz, "paz.test\n");
	rig_pass(SECOND_MS);
	core_route_hint(rig.core, rig.now, &luz.card.vpn.address);
	rig_pass(0);
	assert_int_equal(rig.record.jobs[JOB_HOME_PROBE], 3);
}

static void unresponsive_home_ties_up_at_most_two_probes(void **state)
{
	(void)state;
	rig.world.hangs[JOB_HOME_PROBE] = true;
	for (uint16_t port = 3000; port < 3010; port++) {
		luz.card.home.port = port;
		rig_send_card(&luz, "arte.test\nluz.test\n");
		rig_request_refresh(&luz);
		rig_pass(MINUTE_MS);
	}
	assert_int_equal(rig.record.jobs[JOB_HOME_PROBE], 2);
	rig_send_card(&paz, "paz.test\n");
	rig_pass(0);
	assert_int_equal(rig.record.jobs[JOB_HOME_PROBE], 3);
}

static void a_recheck_during_a_probe_causes_another(void **state)
{
	struct job_result good = {.type = JOB_HOME_PROBE, .home_probe.status = HOME_GOOD};

	(void)state;
	rig.world.hangs[JOB_HOME_PROBE] = true;
	rig_pass(0);
	good.id = rig.record.latest_id[JOB_HOME_PROBE];
	rig_request_refresh(&luz);
	rig_pass(SECOND_MS);
	core_job_done(rig.core, rig.now, &good);
	rig_pass(0);
	assert_int_equal(rig.record.jobs[JOB_HOME_PROBE], 2);
}

static void path_change_bypasses_one_stuck_probe(void **state)
{
	struct job_result late = {.type = JOB_HOME_PROBE, .home_probe.status = HOME_UNREACHABLE};

	(void)state;
	rig.world.hangs[JOB_HOME_PROBE] = true;
	rig_pass(0);
	late.id = rig.record.latest_id[JOB_HOME_PROBE];
	for (unsigned i = 0; i < 5; i++) {
		rig_pass(2 * SECOND_MS);
		core_route_hint(rig.core, rig.now, &luz.card.vpn.address);
	}
	rig_pass(0);
	assert_int_equal(rig.record.jobs[JOB_HOME_PROBE], 2);
	core_job_done(rig.core, rig.now, &late);
	assert_int_equal(home_of_luz()->status, HOME_UNKNOWN);
}

static void a_probe_in_flight_is_not_credited_to_a_new_next_hop(void **state)
{
	struct job_result result = {.type = JOB_HOME_PROBE, .home_probe.status = HOME_GOOD};

	(void)state;
	rig.world.hangs[JOB_HOME_PROBE] = true;
	rig_pass(0);
	result.id = rig.record.latest_id[JOB_HOME_PROBE];
	luz.card.home.port = 2525;
	rig_send_card(&luz, NULL);
	rig_pass(0);
	core_job_done(rig.core, rig.now, &result);
	rig_pass(0);
	assert_int_equal(rig_mapped("luz.test")->next_hop.home.port, 25);
	assert_int_equal(rig.record.latest[JOB_HOME_PROBE].home_probe.next_hop.home.port, 2525);
}

UNIT_MAIN(RIG_TEST(a_home_is_down_after_15_seconds), RIG_TEST(wrong_tls_key_is_failing_and_unverified),
        RIG_TEST(a_probe_that_cannot_run_changes_nothing), RIG_TEST(path_change_probes_only_affected_home),
        RIG_TEST(unresponsive_home_ties_up_at_most_two_probes),
        RIG_TEST(a_recheck_during_a_probe_causes_another), RIG_TEST(path_change_bypasses_one_stuck_probe),
        RIG_TEST(a_probe_in_flight_is_not_credited_to_a_new_next_hop))
