/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * luz's ingress defers mail for luz.test after the domain moves. Runs in a healthy mesh (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/cluster.h"

#include <stdio.h>

static const bool *const defers_from = cluster.nodes[LUZ].defers_from;

static void point_mx_to(enum node_index node)
{
	cluster.world.mx[0] = cluster_mx(10, node, "");
	cluster_run(20);
}

/* SPEC 9.2 */
static void defers_mail_while_mx_points_to_another_member(void **state)
{
	(void)state;
	assert_false(defers_from[ANA]);
	point_mx_to(PAZ);
	assert_true(defers_from[ANA] && defers_from[EVA]);
	point_mx_to(LUZ);
	assert_false(defers_from[ANA]);
}

static void non_member_mx_does_not_defer_mail(void **state)
{
	(void)state;
	point_mx_to(PAZ);
	cluster.world.mx[0] = (struct mx_record){.preference = 10, .host = "mail.provider.test"};
	cluster_run(20);
	assert_false(defers_from[ANA]);
}

static void failed_lookup_changes_nothing_even_after_restart(void **state)
{
	(void)state;
	cluster.world.mx_status = MX_LOOKUP_NO_ANSWER;
	cluster_start();
	assert_false(defers_from[ANA]);

	cluster_restart(LUZ);
	core_restore_moved_domain(cluster.nodes[LUZ].core, "luz.test");
	cluster_run(60);
	assert_true(defers_from[ANA]);

	cluster.world.mx_status = MX_LOOKUP_OK;
	cluster_run(20);
	assert_false(defers_from[ANA]);
}

static void set_static_routes(enum node_index node, const struct static_route *routes, unsigned count)
{
	cluster.nodes[node].settings.static_routes = routes;
	cluster.nodes[node].settings.static_route_count = count;
	cluster_configure(node);
	cluster_run(20);
}

/* SPEC 9.2 */
static void a_relay_with_a_static_route_for_that_domain_is_exempt(void **state)
{
	struct static_route routes[] = {{.domain = {"lan.test"}}, {.domain = {"luz.test"}}};

	(void)state;
	memcpy(routes[1].member, cluster.nodes[LUZ].person.key, KEY_SIZE);
	point_mx_to(PAZ);
	set_static_routes(EVA, routes, 1);
	set_static_routes(ANA, routes, 2);
	assert_true(!defers_from[ANA] && defers_from[EVA]);
	set_static_routes(ANA, NULL, 0);
	assert_true(defers_from[ANA]);
}

static void a_relay_with_too_many_static_routes_to_list_is_exempt(void **state)
{
	static struct static_route routes[CARD_STATIC_ROUTES_MAX / 16 + 1];

	(void)state;
	for (unsigned i = 0; i < ARRAY_COUNT(routes); i++)
		snprintf(routes[i].domain.text, sizeof routes[i].domain.text, "d%09u.test", i);
	point_mx_to(PAZ);
	set_static_routes(ANA, routes, ARRAY_COUNT(routes) - 1);
	assert_true(defers_from[ANA]);
	set_static_routes(ANA, routes, ARRAY_COUNT(routes));
	assert_false(defers_from[ANA]);
}

UNIT_MAIN(CLUSTER_TEST(defers_mail_while_mx_points_to_another_member),
        CLUSTER_TEST(non_member_mx_does_not_defer_mail),
        STOPPED_CLUSTER_TEST(failed_lookup_changes_nothing_even_after_restart),
        CLUSTER_TEST(a_relay_with_a_static_route_for_that_domain_is_exempt),
        CLUSTER_TEST(a_relay_with_too_many_static_routes_to_list_is_exempt))
