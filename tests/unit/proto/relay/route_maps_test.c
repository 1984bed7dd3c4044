/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route maps: what is written to the MTA, and when.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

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
	tasks_trigger(&rig.core->ctx, ON_CHECK); /* in case a table is damaged */
	rig_pass(60);
	assert_int_equal(rig.record.jobs[JOB_ROUTE_MAPS], writes + 1);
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

/* The write in flight still contains the route. If we forgot it now, no later write would remove it. */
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

static void imported_route_is_unchanged_until_lease_expires(void **state)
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
static void imported_route_is_assigned_to_mx_owner(void **state)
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

/* Makes the first write find `domain` in the tables, with mail queued for luz's address. */
static void import_route_to_luz_address(const char *domain, struct home home)
{
	rig.world.unlisted_domain = domain;
	rig.world.unlisted_next_hop = (struct next_hop){luz.card.vpn.address, home};
	rig_queue(domain, 1);
	rig.world.hangs[JOB_ROUTE_MAPS] = true;
	rig_pass(0);
	rig.world.hangs[JOB_ROUTE_MAPS] = false;
	rig.world.mx_status = MX_LOOKUP_NO_ANSWER; /* or the MX would give that route to luz */
	rig_finish_job(JOB_ROUTE_MAPS);
}

static void imported_route_with_matching_pins_is_unchanged(void **state)
{
	(void)state;
	import_route_to_luz_address("a.test", luz.card.home);
	assert_null(rig_mapped("a.test"));
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);
}

static void imported_route_with_conflicting_pins_is_held(void **state)
{
	struct home home = luz.card.home;

	(void)state;
	home.pins[0][0] ^= 1;
	import_route_to_luz_address("a.test", home);
	assert_int_equal(rig_mapped("a.test")->state, ROUTE_ON_HOLD);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);
}

static void different_ports_do_not_conflict(void **state)
{
	struct home home = luz.card.home;

	(void)state;
	home.pins[0][0] ^= 1;
	home.port++;
	import_route_to_luz_address("z.test", home);
	assert_null(rig_mapped("z.test"));
}

/* Takes the friend `former` out of the settings, and gives its address to `successor`. */
static void reassign_address(const struct person *former, const struct person *successor)
{
	static struct friend only;

	only = *settings_friend(rig.core->ctx.settings, successor->key);
	only.endpoint = former->card.vpn;
	rig.settings.friends = &only;
	rig.settings.friend_count = 1;
	rig_reload();
	rig_pass(MINUTE_MS);
}

/* SPEC 8.8. paz adds luz's pin to its card in order to steal her mail. */
static void current_address_holder_sets_pins(void **state)
{
	(void)state;
	memcpy(paz.card.home.pins[paz.card.home.pin_count++], luz.card.home.pins[0], PIN_SIZE);
	rig_send_card(&paz, "paz.test\n");
	rig_queue("luz.test", 1);
	rig_pass(0);
	reassign_address(&luz, &paz);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ON_HOLD);
	assert_int_equal(rig_mapped("paz.test")->state, ROUTE_ACTIVE);
}

static void current_address_holder_wins_regardless_of_route_order(void **state)
{
	(void)state;
	rig_send_card(&paz, "paz.test\n");
	rig_queue("paz.test", 1);
	rig_pass(0);
	reassign_address(&paz, &luz);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);
	assert_int_equal(rig_mapped("paz.test")->state, ROUTE_ON_HOLD);
}

static void an_imported_route_closes_when_the_friend_at_its_next_hop_is_removed(void **state)
{
	(void)state;
	import_route_to_luz_address("a.test", luz.card.home);
	reassign_address(&paz, &paz);
	assert_int_equal(rig_state("a.test"), ROUTE_EXPIRED);
}

static void an_imported_route_is_held_when_the_friend_at_its_next_hop_is_blocked(void **state)
{
	(void)state;
	static struct blocked blocked;

	import_route_to_luz_address("a.test", luz.card.home);
	memcpy(blocked.key, luz.key, KEY_SIZE);
	rig.settings.blocked = &blocked;
	rig.settings.blocked_count = 1;
	rig_reload();
	rig_pass(0);
	assert_int_equal(rig_state("a.test"), ROUTE_ON_HOLD);
}

/* SPEC 8.5 */
static void routes_close_as_soon_as_the_operator_stops_relaying(void **state)
{
	(void)state;
	rig_queue("luz.test", 1);
	rig_pass(0);
	rig.settings.relay = false;
	rig.settings.has_relay_queue = true;
	rig_reload();
	rig_pass(0);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_EXPIRED);
}

UNIT_MAIN(RIG_TEST(routes_close_as_soon_as_the_operator_stops_relaying),
        RIG_TEST(an_imported_route_is_held_when_the_friend_at_its_next_hop_is_blocked),
        RIG_TEST(an_imported_route_closes_when_the_friend_at_its_next_hop_is_removed),
        RIG_TEST(imported_route_with_matching_pins_is_unchanged),
        RIG_TEST(imported_route_with_conflicting_pins_is_held), RIG_TEST(different_ports_do_not_conflict),
        RIG_TEST(current_address_holder_sets_pins),
        RIG_TEST(current_address_holder_wins_regardless_of_route_order), RIG_TEST(writes_only_after_a_change),
        RIG_TEST(a_member_that_does_not_relay_writes_nothing), RIG_TEST(the_probe_host_follows_the_settings),
        RIG_TEST(a_failed_write_is_retried_with_back_off_and_logged_once),
        RIG_TEST(a_route_that_is_deleted_during_a_write_is_in_the_next_write),
        RIG_TEST(imported_route_is_unchanged_until_lease_expires),
        RIG_TEST(imported_route_is_assigned_to_mx_owner))
