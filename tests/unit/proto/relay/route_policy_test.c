/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route policy: whom a relay serves, where it delivers, and for how long.
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

enum { HOUR_S = 3600, DAY_S = 24 * HOUR_S, NOW_S = 1800000000 };

static enum accept_status check_luz(void)
{
	rig_send_card(&luz, NULL);
	rig_pass(MINUTE_MS);
	return route_policy_check_member(&rig.core->ctx, rig_member(&luz));
}

/* SPEC 8.8 */
static void next_hop_address_comes_from_friends_file(void **state)
{
	struct address listed = luz.card.vpn.address;
	struct next_hop next_hop;

	(void)state;
	luz.card.vpn.address = paz.card.vpn.address;
	assert_int_equal(check_luz(), ACCEPT_OK);
	assert_true(route_policy_next_hop(&rig.core->ctx, rig_member(&luz), &next_hop));
	assert_int_equal(address_compare(&next_hop.address, &listed), 0);
	assert_int_equal(address_compare(&rig_mapped("luz.test")->next_hop.address, &listed), 0);
	assert_int_equal(
	        address_compare(&home_monitor_get(&rig.core->home_monitor, luz.key)->target.next_hop.address,
	                &listed),
	        0);
}

static void rejects_local_address_as_next_hop(void **state)
{
	(void)state;
	rig.settings.vpn.address = luz.card.vpn.address;
	rig_reload();
	assert_int_equal(check_luz(), ACCEPT_NO_HOME);
}

/* SPEC 8.1 */
static void a_home_without_a_pin_is_not_served(void **state)
{
	struct member member = *rig_member(&luz);

	(void)state;
	member.card.home.pin_count = 0;
	assert_int_equal(route_policy_check_member(&rig.core->ctx, &member), ACCEPT_NO_HOME);
}

/* SPEC 8.1 */
static void does_not_serve_one_sided_friend(void **state)
{
	(void)state;
	luz.friend_count = 0;
	assert_int_equal(check_luz(), ACCEPT_MX_ELSEWHERE);
}

static void nobody_is_served_in_observe_mode(void **state)
{
	(void)state;
	rig.settings.observe = true;
	rig_reload();
	assert_int_equal(check_luz(), ACCEPT_MX_ELSEWHERE);
}

static void message_or_size_limit_exhausts_quota(void **state)
{
	const struct queue_quota quota = {.messages = 10, .mib = 2};

	(void)state;
	assert_false(route_policy_is_over_quota(quota, 9, 2047));
	assert_true(route_policy_is_over_quota(quota, 10, 0));
	assert_true(route_policy_is_over_quota(quota, 1, 2048));
}

static void a_lease_is_extended_twice_a_day(void **state)
{
	struct lease lease = {0};

	(void)state;
	assert_true(lease_renew(&lease, NOW_S, true));
	assert_false(lease_renew(&lease, NOW_S + 12 * HOUR_S, true));
	assert_true(lease_renew(&lease, NOW_S + 13 * HOUR_S, true));
	assert_int_equal(lease.expires_s, NOW_S + 61 * HOUR_S);
}

static void lease_is_capped_after_clock_goes_back(void **state)
{
	struct lease lease = {0};

	(void)state;
	lease_renew(&lease, NOW_S + 365 * DAY_S, true);
	assert_true(lease_renew(&lease, NOW_S, false));
	assert_int_equal(lease.expires_s, NOW_S + 2 * DAY_S);
	assert_int_equal(lease.confirmed_s, NOW_S);
}

UNIT_MAIN(RIG_TEST(next_hop_address_comes_from_friends_file), RIG_TEST(rejects_local_address_as_next_hop),
        RIG_TEST(a_home_without_a_pin_is_not_served), RIG_TEST(does_not_serve_one_sided_friend),
        RIG_TEST(nobody_is_served_in_observe_mode), RIG_TEST(message_or_size_limit_exhausts_quota),
        RIG_TEST(a_lease_is_extended_twice_a_day), RIG_TEST(lease_is_capped_after_clock_goes_back))
