/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/health/lost_relays.h"
#include "tests/unit/support/cluster.h"

static bool is_reported(void)
{
	return cluster_warning(LUZ, FINDING_RELAYS_NOT_CONNECTED) != NULL ||
	       strstr(cluster_diagnosis_text(), "relays_not_connected") != NULL;
}

/* SPEC 16.5 */
static void takes_two_relays_and_half(void **state)
{
	static const unsigned cases[][3] = {
	        {1, 1, false}, {1, 2, false}, {2, 2, true}, {2, 4, true}, {2, 5, false}, {3, 5, true}};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct lost_relays lost = {.count = cases[i][0], .total = cases[i][1]};

		assert_int_equal(lost_relays_finding(&lost).code != FINDING_NONE, cases[i][2]);
	}
}

static void replaces_the_separate_problems(void **state)
{
	(void)state;
	cluster.nodes[EVA].is_offline = true;
	cluster_run(120);
	assert_false(is_reported());
	cluster.nodes[ANA].is_offline = true;
	cluster_run(120);
	assert_diagnosis("relays_not_connected luz.test 2");
	assert_warnings(LUZ, "");
	cluster.nodes[ANA].is_offline = false;
	cluster_run(120);
	assert_false(is_reported());
}

static void counts_relays_forgotten_with_the_state(void **state)
{
	(void)state;
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	cluster_restart(LUZ);
	cluster_run(120);
	assert_diagnosis("relays_not_connected luz.test 2");
}

static void ignores_friends_who_were_just_added(void **state)
{
	struct settings *settings = &cluster.nodes[LUZ].settings;

	(void)state;
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = true;
	settings->friend_count = 0;
	cluster_restart(LUZ);
	cluster_run(10);
	settings->friend_count = 2;
	cluster_configure(LUZ);
	cluster_run(120);
	assert_false(is_reported());
}

/* SPEC 16.5 */
static void counts_failing_relays_while_another_works(void **state)
{
	(void)state;
	cluster.nodes[PAZ].settings.relay = true;
	cluster_add_friend(LUZ, PAZ);
	cluster_add_friend(PAZ, LUZ);
	cluster_start();
	cluster.nodes[PAZ].is_offline = true;
	cluster.nodes[ANA].canary_fault = CANARY_DEFERRED;
	cluster_run(300);
	assert_diagnosis("relays_not_connected/others_remain luz.test 2");
	assert_warnings(LUZ, "");
	cluster.nodes[ANA].canary_fault = CANARY_ACCEPTED;
	cluster_run(300);
	assert_diagnosis("relay_fails/accepted ana luz.test accepted by ana");
	assert_false(is_reported());
	cluster.nodes[ANA].canary_fault = cluster.nodes[EVA].canary_fault = CANARY_DEFERRED;
	cluster_run(300);
	assert_false(is_reported());
}

UNIT_MAIN(STOPPED_CLUSTER_TEST(counts_failing_relays_while_another_works), T(takes_two_relays_and_half),
        CLUSTER_TEST(replaces_the_separate_problems), CLUSTER_TEST(counts_relays_forgotten_with_the_state),
        CLUSTER_TEST(ignores_friends_who_were_just_added))
