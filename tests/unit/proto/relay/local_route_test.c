/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Local routes: how ana's relay handles mail for her local domains.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

#define assert_state(domain, expected) assert_int_equal(rig_state(domain), expected)

static void claim(const char *domain)
{
	static struct domain_name own;

	own = domain_name_of(text_bytes(domain));
	rig.settings.domains = &own;
	rig.settings.domain_count = 1;
	rig_reload();
}

/* SPEC 8.2 */
static void points_to_local_ingress_without_mx(void **state)
{
	(void)state;
	rig_set_mx(NULL);
	claim("ana.test");
	const struct route_entry *entry = rig_mapped("ana.test");

	assert_int_equal(entry->state, ROUTE_ACTIVE);
	assert_true(address_is_loopback(&entry->next_hop.address));
	assert_int_equal(entry->next_hop.home.port, rig.settings.ingress.port);
	assert_true(home_has_pin(&entry->next_hop.home, rig.settings.ingress.pins[0]));
	rig_pass_hours(40 * 24);
	assert_state("ana.test", ROUTE_ACTIVE);
}

static void works_without_dns(void **state)
{
	(void)state;
	rig.world.mx_status = MX_LOOKUP_NO_ANSWER;
	claim("ana.test");
	assert_true(rig_is_routed_to("ana.test", &ana));
}

static void waits_for_dns_if_a_friend_claims_the_domain_too(void **state)
{
	(void)state;
	rig.world.mx_status = MX_LOOKUP_NO_ANSWER;
	claim("luz.test");
	assert_null(routes_find(&rig.core->routes, "luz.test"));
	rig_set_mx(NULL);
	rig_pass(2 * MINUTE_MS);
	assert_true(rig_is_routed_to("luz.test", &ana));
}

static void mx_with_unknown_key_does_not_stop_mail(void **state)
{
	struct person unknown;

	(void)state;
	person_init(&unknown, 'n', "nobody");
	rig_set_mx(&unknown);
	claim("ana.test");
	rig_pass(HOUR_MS);
	assert_state("ana.test", ROUTE_ACTIVE);
}

/* SPEC 8.2 */
static void local_claim_cannot_take_friends_domain_or_queued_mail(void **state)
{
	(void)state;
	rig_queue("luz.test", 1);
	rig_pass(0);
	claim("luz.test");
	rig_pass_hours(72);
	assert_true(rig_is_routed_to("luz.test", &luz));
	assert_state("luz.test", ROUTE_ACTIVE);

	rig.world.mx_status = MX_LOOKUP_NO_ANSWER;
	rig_restart();
	rig_pass(HOUR_MS);
	assert_true(rig_is_routed_to("luz.test", &luz));

	rig_set_mx(NULL);
	rig_pass_hours(72);
	assert_true(rig_is_routed_to("luz.test", &luz));
	rig_queue("luz.test", 0);
	rig_pass(HOUR_MS);
	assert_true(rig_is_routed_to("luz.test", &ana));
}

static void local_claim_cannot_take_imported_route(void **state)
{
	(void)state;
	rig.world.mx_status = MX_LOOKUP_NO_ANSWER;
	rig_send_card(&luz, "arte.test\n");
	rig.world.unlisted_domain = "luz.test";
	rig.world.unlisted_next_hop.address = luz.card.vpn.address;
	claim("luz.test");
	rig_pass(HOUR_MS);
	assert_null(rig_mapped("luz.test"));
}

static void is_recovered_from_mta_tables_after_state_loss(void **state)
{
	(void)state;
	rig_set_mx(NULL);
	rig.world.unlisted_domain = "ana.test";
	rig.world.unlisted_next_hop.address = (struct address){ADDRESS_V4_BYTES, {127, 0, 0, 1}};
	claim("ana.test");
	assert_true(rig_is_routed_to("ana.test", &ana));
	assert_int_equal(rig_mapped("ana.test")->next_hop.home.pin_count, 1);
}

/* SPEC 8.6 */
static void a_friends_queued_mail_is_held_when_the_mx_moves_here(void **state)
{
	(void)state;
	rig_queue("luz.test", 1);
	rig_pass(0);
	claim("luz.test");
	rig_set_mx(&ana);
	rig_pass(3 * HOUR_MS);
	assert_state("luz.test", ROUTE_ON_HOLD);
	rig_pass(2 * HOUR_MS);
	assert_true(rig_is_routed_to("luz.test", &ana));
}

/* SPEC 8.6 */
static void local_queued_mail_is_held_when_mx_moves_away(void **state)
{
	(void)state;
	rig_set_mx(&ana);
	rig_queue("luz.test", 1);
	claim("luz.test");
	rig_set_mx(&luz);
	rig_pass(HOUR_MS);
	assert_state("luz.test", ROUTE_ON_HOLD);

	rig.world.mx_status = MX_LOOKUP_NO_ANSWER;
	rig_restart();
	rig_pass(MINUTE_MS);
	assert_state("luz.test", ROUTE_ON_HOLD);
	rig_set_mx(&luz);
	rig_pass(5 * HOUR_MS);
	assert_true(rig_is_routed_to("luz.test", &luz));
}

static void stays_active_while_the_home_is_down_and_is_flushed_after(void **state)
{
	(void)state;
	rig_set_mx(&ana);
	rig.world.home_status = HOME_UNREACHABLE;
	rig_queue("ana.test", 1);
	claim("ana.test");
	rig_pass(HOUR_MS);
	assert_int_equal(rig_mapped("ana.test")->state, ROUTE_ACTIVE);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 0);
	rig.world.home_status = HOME_GOOD;
	rig_pass(30 * SECOND_MS);
	assert_int_equal(rig.record.jobs[JOB_FLUSH], 1);
}

static void uses_local_recipient_list(void **state)
{
	const struct recipient_lists *written = &rig.record.latest[JOB_RECIPIENT_MAPS].recipients;

	(void)state;
	rig_set_mx(&ana);
	rig.world.local_parts = "marta\n";
	claim("ana.test");
	rig_pass(10 * SECOND_MS);
	assert_int_equal(written->count, 1);
	assert_string_equal(written->lists[0].local_parts, "marta\n");
	rig.world.local_parts = NULL;
	rig_pass(70 * SECOND_MS);
	assert_int_equal(written->count, 0);
}

static void closes_when_unclaimed_and_is_deleted_once_queue_empties(void **state)
{
	(void)state;
	rig_set_mx(&ana);
	rig_queue("ana.test", 1);
	claim("ana.test");
	rig.settings.domain_count = 0;
	rig_reload();
	assert_state("ana.test", ROUTE_EXPIRED);
	rig_pass_hours(72);
	assert_state("ana.test", ROUTE_EXPIRED);
	rig_queue("ana.test", 0);
	rig_pass(HOUR_MS);
	assert_state("ana.test", ROUTE_DELETED);
}

static void removing_mta_deletes_route_and_stops_jobs(void **state)
{
	static const enum job jobs[] = {
	        JOB_MTA_PROBE, JOB_QUEUE, JOB_ROUTE_MAPS, JOB_RECIPIENT_MAPS, JOB_HOME_PROBE};

	(void)state;
	rig_set_mx(&ana);
	rig.world.local_parts = "marta\n";
	rig.settings.relay = false;
	rig.settings.has_relay_queue = true;
	claim("ana.test");
	assert_state("ana.test", ROUTE_ACTIVE);

	rig.world.fails[JOB_QUEUE] = true;
	rig_pass(HOUR_MS);
	memset(rig.record.jobs, 0, sizeof rig.record.jobs);
	rig.settings.has_relay_queue = false;
	rig_reload();
	rig_pass(HOUR_MS);
	assert_int_equal(rig.core->routes.count, 0);
	assert_false(rig.core->queue.is_failing);
	for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++)
		assert_int_equal(rig.record.jobs[jobs[i]], 0);
	rig_restart();
	assert_int_equal(rig.core->routes.count + rig.core->routes.owner_count, 0);
}

UNIT_MAIN(RIG_TEST(points_to_local_ingress_without_mx), RIG_TEST(works_without_dns),
        RIG_TEST(waits_for_dns_if_a_friend_claims_the_domain_too),
        RIG_TEST(mx_with_unknown_key_does_not_stop_mail),
        RIG_TEST(local_claim_cannot_take_friends_domain_or_queued_mail),
        RIG_TEST(local_claim_cannot_take_imported_route),
        RIG_TEST(is_recovered_from_mta_tables_after_state_loss),
        RIG_TEST(a_friends_queued_mail_is_held_when_the_mx_moves_here),
        RIG_TEST(local_queued_mail_is_held_when_mx_moves_away),
        RIG_TEST(stays_active_while_the_home_is_down_and_is_flushed_after),
        RIG_TEST(uses_local_recipient_list),
        RIG_TEST(closes_when_unclaimed_and_is_deleted_once_queue_empties),
        RIG_TEST(removing_mta_deletes_route_and_stops_jobs))
