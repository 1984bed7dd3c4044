/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The queries of core_view.h, on a working mesh (cluster.h).
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/cluster.h"

static const uint8_t *key_of(enum node_index node)
{
	return cluster.nodes[node].person.key;
}

static void rename_node(enum node_index node, const char *name)
{
	snprintf(cluster.nodes[node].settings.name, MEMBER_NAME_BYTES, "%s", name);
	cluster_configure(node);
	cluster_run(120);
}

static unsigned count_matches(const char *word)
{
	struct member_view *members;
	unsigned count = core_view_members(cluster.nodes[LUZ].core, word, &members);

	free(members);
	return count;
}

static struct key_text handle_of(enum node_index node)
{
	return core_view_member_handle(cluster.nodes[LUZ].core, key_of(node));
}

static void a_member_who_is_no_friend_is_shown_with_its_sponsor(void **state)
{
	struct member_view ana = core_view_member(cluster.nodes[LUZ].core, key_of(ANA));
	struct member_view paz = core_view_member(cluster.nodes[LUZ].core, key_of(PAZ));

	(void)state;
	assert_true(ana.is_friend && ana.is_connected && ana.is_publisher && ana.serves_us);
	assert_null(ana.sponsor);
	assert_false(paz.is_friend || paz.is_connected);
	assert_string_equal(paz.sponsor, "ana");
}

static void members_are_found_by_name_and_by_a_prefix_of_the_key(void **state)
{
	(void)state;
	assert_int_equal(count_matches(NULL), NODES);
	assert_int_equal(count_matches("paz"), 1);
	assert_int_equal(count_matches(key_short_text(key_of(PAZ)).text), 1);
	assert_int_equal(count_matches("p"), 0);
	rename_node(PAZ, "eva");
	assert_int_equal(count_matches("eva"), 2);
}

static void a_name_that_imitates_another_is_never_put_into_a_command(void **state)
{
	static const char *const imitations[] = {"eva", "Eva", "1uz"};

	(void)state;
	assert_string_equal(handle_of(PAZ).text, "paz");
	for (size_t i = 0; i < sizeof imitations / sizeof *imitations; i++) {
		rename_node(PAZ, imitations[i]);
		assert_string_equal(handle_of(PAZ).text, key16_text(key_of(PAZ)).text);
		assert_string_equal(handle_of(EVA).text, "eva");
	}
}

static void a_name_that_imitates_a_key_makes_the_whole_key_necessary(void **state)
{
	(void)state;
	rename_node(PAZ, "ana");
	rename_node(EVA, key16_text(key_of(PAZ)).text);
	assert_string_equal(handle_of(PAZ).text, key_text(key_of(PAZ)).text);
}

static void a_relay_shows_the_route_and_the_claim(void **state)
{
	const struct core *core = cluster.nodes[EVA].core;
	struct route_view *routes;
	struct claim_view *claims;

	(void)state;
	assert_int_equal(core_view_routes(core, &routes), 1);
	assert_string_equal(routes[0].domain, "luz.test");
	assert_int_equal(routes[0].state, ROUTE_ACTIVE);
	assert_int_equal(core_view_claims(core, "luz.test", &claims), 1);
	assert_true(claims[0].is_served);
	assert_int_equal(claims[0].status, ACCEPT_OK);
	assert_int_equal(core_view_mx(core, "luz.test").record.preference, 10);
	free(routes);
	free(claims);
}

static void queued_mail_is_shown_at_the_relay_and_at_the_home(void **state)
{
	struct queue_view *here, *there;

	(void)state;
	cluster.nodes[EVA].queued.count = 3;
	cluster_run(120);
	assert_false(cluster_view(EVA).check_round->is_pending[TEST_SERVER]);
	assert_int_equal(core_view_queue(cluster.nodes[EVA].core, &here), 1);
	assert_null(here[0].relay);
	assert_int_equal(core_view_queue(cluster.nodes[LUZ].core, &there), 1);
	assert_memory_equal(there[0].relay, key_of(EVA), KEY_SIZE);
	assert_int_equal(there[0].stats.count, 3);
	free(here);
	free(there);
}

UNIT_MAIN(CLUSTER_TEST(a_member_who_is_no_friend_is_shown_with_its_sponsor),
        CLUSTER_TEST(members_are_found_by_name_and_by_a_prefix_of_the_key),
        CLUSTER_TEST(a_name_that_imitates_another_is_never_put_into_a_command),
        CLUSTER_TEST(a_name_that_imitates_a_key_makes_the_whole_key_necessary),
        CLUSTER_TEST(a_relay_shows_the_route_and_the_claim),
        CLUSTER_TEST(queued_mail_is_shown_at_the_relay_and_at_the_home))
