/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route maps: what is written to the MTA, and when.
 */
#include "tests/unit/unit.h"

#include "tests/unit/relay_rig.h"

static void writes_only_after_a_change(void **state)
{
	unsigned writes;

	(void)state;
	rig_pass(0);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);
	assert_true(home_equal(&rig_mapped("luz.test")->next_hop.home, &luz.card.home));
	writes = rig.record.jobs[JOB_ROUTE_MAPS];
	rig_pass_hours(72);
	assert_int_equal(rig.record.jobs[JOB_ROUTE_MAPS], writes);
}

static void a_member_that_does_not_relay_writes_nothing(void **state)
{
	(void)state;
	rig.settings.relay = false;
	rig_restart();
	rig_send_card(&luz, NULL);
	rig_pass(HOUR_MS);
	assert_int_equal(rig.record.jobs[JOB_ROUTE_MAPS], 0);
}

static void the_probe_host_follows_the_settings(void **state)
{
	const struct domain_list *hosts = &rig.record.latest[JOB_ROUTE_MAPS].route_maps.probe_hosts;

	(void)state;
	rig_pass(0);
	strcpy(rig.settings.pools[0].text, "mx.otra.test");
	rig_reload();
	assert_int_equal(hosts->count, 1);
	assert_non_null(strstr(hosts->names[0], ".mx.otra.test"));
}

static void a_failed_write_is_retried_with_back_off_and_logged_once(void **state)
{
	(void)state;
	rig.world.fails[JOB_ROUTE_MAPS] = true;
	rig_pass(MINUTE_MS);
	assert_int_equal(rig.record.jobs[JOB_ROUTE_MAPS], 6); /* after 0, 1, 3, 7, 15 and 31 s */
	assert_int_equal(rig.record.events[EVENT_MAPS_FAILED], 1);
	assert_string_equal(task_get(&rig.core->ctx, JOB_ROUTE_MAPS, NO_SUBJECT)->reason->text, "it failed");
	rig.world.fails[JOB_ROUTE_MAPS] = false;
	rig_pass(MINUTE_MS);
	assert_int_equal(task_get(&rig.core->ctx, JOB_ROUTE_MAPS, NO_SUBJECT)->failures, 0);
	assert_int_equal(rig.core->route_maps.written_generation, rig.core->routes.generation);
}

/* That write still has the route. Were it forgotten, no later write would take it out of the tables. */
static void a_route_that_is_deleted_during_a_write_is_in_the_next_write(void **state)
{
	(void)state;
	rig_pass(0);
	rig.world.hangs[JOB_ROUTE_MAPS] = true;
	rig_reload();
	rig_set_mx(&paz);
	rig_pass(HOUR_MS);
	assert_int_equal(routes_find(&rig.core->routes, "luz.test")->state, ROUTE_DELETED);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);

	rig_finish_job(JOB_ROUTE_MAPS);
	assert_non_null(rig_mapped("luz.test"));
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_DELETED);
	assert_non_null(routes_find(&rig.core->routes, "luz.test"));
	rig_finish_job(JOB_ROUTE_MAPS);
	assert_null(routes_find(&rig.core->routes, "luz.test"));
}

static void an_imported_route_stays_as_it_is_until_its_lease_is_over(void **state)
{
	(void)state;
	rig_set_mx(NULL);
	rig.world.unlisted_domain = "old.test";
	rig_queue("old.test", 1);
	rig_pass_hours(47);
	assert_int_equal(rig_state("old.test"), ROUTE_ACTIVE);
	assert_null(rig_mapped("old.test"));
	rig_pass_hours(2);
	assert_int_equal(rig_mapped("old.test")->state, ROUTE_EXPIRED);
	assert_int_equal(rig_mapped("old.test")->next_hop.home.pin_count, 0);
}

/* Otherwise its queued mail would wait for a TLS key that the home may no longer have. */
static void an_imported_route_goes_to_the_friend_that_its_mx_names(void **state)
{
	(void)state;
	luz.selected_count = 0;
	rig_send_card(&luz, NULL);
	rig.world.unlisted_domain = "luz.test";
	rig_queue("luz.test", 1);
	rig_pass(0);
	assert_true(home_equal(&rig_mapped("luz.test")->next_hop.home, &luz.card.home));
	rig_pass_hours(49);
	assert_int_equal(rig_state("luz.test"), ROUTE_EXPIRED);
}

UNIT_MAIN(RIG_TEST(writes_only_after_a_change), RIG_TEST(a_member_that_does_not_relay_writes_nothing),
        RIG_TEST(the_probe_host_follows_the_settings),
        RIG_TEST(a_failed_write_is_retried_with_back_off_and_logged_once),
        RIG_TEST(a_route_that_is_deleted_during_a_write_is_in_the_next_write),
        RIG_TEST(an_imported_route_stays_as_it_is_until_its_lease_is_over),
        RIG_TEST(an_imported_route_goes_to_the_friend_that_its_mx_names))
