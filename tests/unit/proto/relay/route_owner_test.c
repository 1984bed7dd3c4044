/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route owners: one next hop and one queue quota for each friend.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

static uint16_t mapped_port(const char *domain)
{
	return rig_mapped(domain)->next_hop.home.port;
}

static void move_luz_to_port(uint16_t port)
{
	luz.card.home.port = port;
	rig_send_card(&luz, NULL);
	rig_pass(10 * SECOND_MS);
}

/* SPEC 8.12 */
static void a_used_up_quota_defers_only_that_friends_mail(void **state)
{
	(void)state;
	rig_send_card(&luz, "arte.test\nluz.test\n");
	rig_send_card(&paz, "paz.test\n");
	rig_queue("arte.test", 1);
	rig_queue("luz.test", QUOTA_DEFAULT_MESSAGES - 1);
	rig_pass(MINUTE_MS);
	assert_int_equal(rig_mapped("arte.test")->state, ROUTE_OVER_QUOTA);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_OVER_QUOTA);
	assert_int_equal(rig_mapped("paz.test")->state, ROUTE_ACTIVE);
	assert_int_equal(rig.record.events[EVENT_QUOTA_EXCEEDED], 1);

	rig_queue("arte.test", 0);
	rig_pass(MINUTE_MS);
	assert_int_equal(rig_mapped("luz.test")->state, ROUTE_ACTIVE);
	assert_int_equal(rig.record.events[EVENT_QUOTA_OK], 1);
}

/* eva is not ana's friend, and mail queued for eva must not count against luz. */
static void a_friends_friend_cannot_use_up_the_quota(void **state)
{
	(void)state;
	rig_pass(0);
	person_select(&eva, &ana);
	rig_send_card(&eva, "eva.test\n");
	rig_set_mx(&eva);
	rig_queue("eva.test", QUOTA_DEFAULT_MESSAGES);
	rig_pass(MINUTE_MS);
	assert_null(routes_find(&rig.core->routes, "eva.test"));
	assert_int_equal(rig_state("luz.test"), ROUTE_ACTIVE);
}

static void new_quota_applies_immediately(void **state)
{
	(void)state;
	rig_queue("luz.test", 1)->kib = 5 * UINT64_C(1024);
	rig_pass(0);
	assert_int_equal(rig_state("luz.test"), ROUTE_ACTIVE);
	rig.settings.queue_quota = (struct queue_quota){.messages = 100, .mib = 5};
	rig_reload();
	assert_int_equal(rig_state("luz.test"), ROUTE_OVER_QUOTA);
}

/* SPEC 8.9 */
static void the_size_limit_outlasts_an_outage_and_a_restart(void **state)
{
	(void)state;
	for (rig.world.size_limit = 1; rig.world.size_limit <= 2; rig.world.size_limit++) {
		rig_pass(2 * MINUTE_MS);
		assert_int_equal(rig_mapped("luz.test")->size_limit, rig.world.size_limit);
	}
	rig.world.home_status = HOME_UNREACHABLE;
	rig_pass(2 * MINUTE_MS);
	rig_restart();
	rig_pass(2 * MINUTE_MS);
	assert_int_equal(rig_mapped("luz.test")->size_limit, 2);
}

static void member_domains_share_one_next_hop(void **state)
{
	(void)state;
	rig_pass(0);
	rig.world.blocked_port = 2525;
	luz.card.home.port = 2525;
	rig_send_card(&luz, "arte.test\nluz.test\n");
	rig_pass(MINUTE_MS);
	assert_int_equal(mapped_port("arte.test"), 25);
	assert_int_equal(mapped_port("luz.test"), 25);
}

static void a_new_port_is_used_once_it_has_answered(void **state)
{
	(void)state;
	rig_pass(0);
	rig.world.blocked_port = 2525;
	move_luz_to_port(2525);
	rig_restart();
	rig_pass(0);
	assert_int_equal(mapped_port("luz.test"), 25);
	rig.world.blocked_port = 0;
	rig_pass(MINUTE_MS);
	assert_int_equal(mapped_port("luz.test"), 2525);
	assert_int_equal(rig.record.events[EVENT_NEXT_HOP_CHANGED], 1);
}

static void former_friend_keeps_address_but_can_change_port(void **state)
{
	struct address listed = luz.card.vpn.address;

	(void)state;
	rig_pass(0);
	luz.friend_count = 0;
	luz.card.vpn.address = paz.card.vpn.address;
	move_luz_to_port(2525);
	assert_int_equal(mapped_port("luz.test"), 2525);
	assert_int_equal(address_compare(&rig_mapped("luz.test")->next_hop.address, &listed), 0);
}

static void a_card_without_a_home_leaves_the_next_hop_alone(void **state)
{
	(void)state;
	rig_pass(0);
	luz.card.home.pin_count = 0;
	move_luz_to_port(0);
	assert_int_equal(mapped_port("luz.test"), 25);
	assert_int_equal(rig_mapped("luz.test")->next_hop.home.pin_count, 1);
}

static void a_port_that_keeps_changing_is_rate_limited(void **state)
{
	unsigned writes;

	(void)state;
	rig_pass(0);
	writes = rig.record.jobs[JOB_ROUTE_MAPS];
	for (uint16_t port = 3001; port <= 3020; port++)
		move_luz_to_port(port);
	assert_int_equal(rig.record.jobs[JOB_ROUTE_MAPS] - writes, 3);
	rig_pass(10 * MINUTE_MS);
	assert_int_equal(mapped_port("luz.test"), 3020);
}

UNIT_MAIN(RIG_TEST(a_used_up_quota_defers_only_that_friends_mail),
        RIG_TEST(a_friends_friend_cannot_use_up_the_quota), RIG_TEST(new_quota_applies_immediately),
        RIG_TEST(the_size_limit_outlasts_an_outage_and_a_restart),
        RIG_TEST(member_domains_share_one_next_hop), RIG_TEST(a_new_port_is_used_once_it_has_answered),
        RIG_TEST(former_friend_keeps_address_but_can_change_port),
        RIG_TEST(a_card_without_a_home_leaves_the_next_hop_alone),
        RIG_TEST(a_port_that_keeps_changing_is_rate_limited))
