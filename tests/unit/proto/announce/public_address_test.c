/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for dynamic address discovery at eva (SPEC 4.6). Her friends are luz, paz and the publisher ana.
 */
#include "proto/network_view.h"
#include "tests/unit/support/cluster.h"
#include "tests/unit/support/unit.h"

static const struct address first = {ADDRESS_V4_BYTES, {8, 8, 8, 1}};
static const struct address second = {ADDRESS_V4_BYTES, {8, 8, 8, 2}};
static const struct address none;

static int setup(void **state)
{
	cluster_setup(state);
	cluster_add_friend(EVA, PAZ);
	cluster_add_friend(PAZ, EVA);
	cluster.nodes[EVA].settings.public_source = ADDRESS_AUTO;
	cluster.nodes[EVA].settings.public4 = none;
	cluster_configure(EVA);
	cluster_configure(PAZ);
	cluster_run(60);
	return 0;
}

static void report_eva_address(enum node_index witness, struct address address)
{
	struct network_view view = {.observed_sources[0].address = address};

	memcpy(view.observed_sources[0].friend, cluster.nodes[EVA].person.key, KEY_SIZE);
	core_set_network(cluster.nodes[witness].core, cluster.now, &view);
	cluster_wait(10);
}

static bool card_has(struct address address)
{
	const struct card *card =
	        core_view_member(cluster.nodes[LUZ].core, cluster.nodes[EVA].person.key).card;

	assert_true(card->has_dynamic_address);
	return address_compare(&card->public4, &address) == 0;
}

/* SPEC 4.6 */
static void requires_reports_from_two_friends(void **state)
{
	(void)state;
	report_eva_address(LUZ, first);
	assert_false(card_has(first));
	report_eva_address(PAZ, first);
	assert_true(card_has(first));
}

static void accepts_report_from_one_publisher(void **state)
{
	(void)state;
	report_eva_address(ANA, first);
	assert_true(card_has(first));
}

/* SPEC 4.6 */
static void keeps_address_on_tie(void **state)
{
	(void)state;
	report_eva_address(LUZ, first);
	report_eva_address(PAZ, first);
	report_eva_address(ANA, second);
	assert_true(card_has(first));
	report_eva_address(PAZ, second);
	assert_true(card_has(second));
}

static void ignores_a_private_address(void **state)
{
	const struct address private = {ADDRESS_V4_BYTES, {192, 168, 1, 2}};

	(void)state;
	report_eva_address(ANA, private);
	assert_false(card_has(private));
}

static void keeps_last_address_and_warns_when_discovery_fails(void **state)
{
	(void)state;
	report_eva_address(ANA, first);
	assert_null(cluster_warning(EVA, FINDING_PUBLIC_ADDRESS_UNKNOWN));
	report_eva_address(ANA, none);
	cluster_wait(60);
	assert_true(card_has(first));
	assert_non_null(cluster_warning(EVA, FINDING_PUBLIC_ADDRESS_UNKNOWN));
}

static void prefers_local_interface_to_friend_reports(void **state)
{
	(void)state;
	core_set_network(cluster.nodes[EVA].core, cluster.now, &(struct network_view){.local4 = first});
	report_eva_address(ANA, second);
	assert_true(card_has(first));
}

static struct host_lookup_result resolved;

static void resolve(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_HOST_LOOKUP)
		result->host_lookup = resolved;
}

static void assert_follows_name(unsigned logged)
{
	struct node *node = &cluster.nodes[PAZ];
	const struct card *card;

	cluster_run(20);
	card = core_view_member(cluster.nodes[ANA].core, node->person.key).card;
	assert_int_equal(address_compare(&card->public6, &resolved.address6), 0);
	assert_string_equal(address_text(&card->public4).text, "9.0.0.0");
	assert_int_equal(node->events[EVENT_PUBLIC_ADDRESS_FOUND], logged);
}

static void tracks_host_name_in_both_families_and_keeps_last_ipv4(void **state)
{
	const struct address address4 = {ADDRESS_V4_BYTES, {9}}, address6 = {ADDRESS_V6_BYTES, {0x26}};

	(void)state;
	cluster.tamper = resolve;
	cluster.nodes[PAZ].settings.public_source = ADDRESS_BY_NAME;
	cluster.nodes[PAZ].settings.public_host = (struct domain_name){"dyn.test"};
	cluster_configure(PAZ);
	resolved = (struct host_lookup_result){.address4 = address4};
	assert_follows_name(1);
	resolved = (struct host_lookup_result){.address6 = address6};
	assert_follows_name(2);
	resolved = (struct host_lookup_result){.address4 = address4};
	assert_follows_name(2);
}

static unsigned helo_lookups;

static void count_helo_lookups(enum node_index node, struct job_result *result)
{
	helo_lookups += node == EVA && result->type == JOB_HELO_LOOKUP;
}

static void new_address_triggers_helo_lookup_unless_configured(void **state)
{
	(void)state;
	cluster.tamper = count_helo_lookups;
	core_set_network(cluster.nodes[EVA].core, cluster.now, &(struct network_view){.local4 = first});
	cluster_wait(20);
	assert_int_equal(helo_lookups, 1);

	cluster.nodes[EVA].settings.helo_name = (struct domain_name){"mail.eva.test"};
	cluster_configure(EVA);
	cluster_wait(20);
	assert_int_equal(helo_lookups, 1);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, cluster_teardown)
UNIT_MAIN(TEST(requires_reports_from_two_friends), TEST(accepts_report_from_one_publisher),
        TEST(keeps_address_on_tie), TEST(ignores_a_private_address),
        TEST(keeps_last_address_and_warns_when_discovery_fails),
        TEST(new_address_triggers_helo_lookup_unless_configured),
        TEST(prefers_local_interface_to_friend_reports),
        TEST(tracks_host_name_in_both_families_and_keeps_last_ipv4))
