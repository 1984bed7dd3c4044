/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Friend removal (SPEC 7.6) between full cores (cluster.h). eva relays for luz.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/health/alerts/alerts.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

enum { DAY_S = 86400, CLOSING_S = 15 * 60 }; /* enough to delete a closed route and be redialed */

static struct former_friend former[NODES];

static const uint8_t *key_of(enum node_index node)
{
	return cluster.nodes[node].person.key;
}

/* Does what `meshctl friend remove` does to the files. */
static void remove_friend(enum node_index index, enum node_index friend)
{
	struct node *node = &cluster.nodes[index];
	struct friend *entry = node->friends;

	while (memcmp(entry->key, key_of(friend), KEY_SIZE) != 0)
		entry++;
	former[index] = (struct former_friend){.friend = *entry, .removed_s = cluster.now.wall_ms / 1000};
	*entry = node->friends[--node->settings.friend_count];
	node->settings.former = &former[index];
	node->settings.former_count = 1;
	cluster_configure(index);
}

static void add_again(enum node_index node, enum node_index friend)
{
	cluster.nodes[node].settings.former_count = 0;
	cluster_add_friend(node, friend);
	cluster_configure(node);
}

static bool is_removal_complete(enum node_index node, enum node_index other)
{
	return core_friend_removal_is_over(cluster.nodes[node].core, key_of(other));
}

static bool luz_admits(enum node_index relay)
{
	const struct node *luz = &cluster.nodes[LUZ];

	for (unsigned i = 0; i < luz->roster_count; i++) {
		if (memcmp(luz->roster[i].key, key_of(relay), KEY_SIZE) == 0)
			return true;
	}
	return false;
}

static enum route_state route_at(enum node_index node)
{
	struct route_view *routes;
	enum route_state state =
	        core_view_routes(cluster.nodes[node].core, &routes) > 0 ? routes[0].state : ROUTE_DELETED;

	free(routes);
	return state;
}

/* Without a common friend, eva cannot learn about luz through gossip. */
static int setup_without_common_friend(void **state)
{
	cluster_setup_stopped(state);
	cluster.nodes[EVA].settings.friend_count = cluster.nodes[ANA].settings.friend_count = 0;
	cluster_add_friend(EVA, LUZ);
	cluster_add_friend(ANA, LUZ);
	cluster_add_friend(ANA, PAZ);
	cluster_start();
	cluster.nodes[EVA].queued.count = 3;
	cluster_run(5);
	return 0;
}

#define PAIR_TEST(test) cmocka_unit_test_setup_teardown(test, setup_without_common_friend, cluster_teardown)

static void assert_only_queued_mail_passes(void)
{
	assert_int_equal(route_at(EVA), ROUTE_EXPIRED);
	assert_true(luz_admits(EVA));
	assert_false(is_removal_complete(LUZ, EVA));
	assert_false(is_removal_complete(EVA, LUZ));
}

static void empty_the_queue(void)
{
	cluster.nodes[EVA].queued.count = 0;
	cluster_wait(CLOSING_S);
	assert_int_equal(route_at(EVA), ROUTE_DELETED);
	assert_false(luz_admits(EVA));
}

static void the_link_stays_until_the_queue_is_empty(void **state)
{
	(void)state;
	remove_friend(LUZ, EVA);
	remove_friend(EVA, LUZ);
	assert_only_queued_mail_passes();
	cluster_wait(CLOSING_S);
	assert_only_queued_mail_passes();
	assert_null(cluster_warning(EVA, FINDING_FORMER_FRIEND_AWAY));
	empty_the_queue();
	assert_true(is_removal_complete(LUZ, EVA));
	assert_true(is_removal_complete(EVA, LUZ));
}

static void removal_by_home_only(void **state)
{
	(void)state;
	remove_friend(LUZ, EVA);
	cluster_wait(60);
	assert_only_queued_mail_passes();
	assert_non_null(cluster_warning(EVA, FINDING_FRIEND_REMOVED_US));
	empty_the_queue();
	assert_true(is_removal_complete(LUZ, EVA));

	/* luz has dropped the link by now. */
	cluster.nodes[LUZ].is_offline = true;
	remove_friend(EVA, LUZ);
	assert_true(is_removal_complete(EVA, LUZ));
	assert_null(cluster_warning(EVA, FINDING_FRIEND_REMOVED_US));
}

static void removal_by_relay_only(void **state)
{
	(void)state;
	remove_friend(EVA, LUZ);
	cluster_wait(60);
	assert_only_queued_mail_passes();
	assert_non_null(cluster_warning(LUZ, FINDING_FRIEND_REMOVED_US));
	assert_int_equal(cluster_view(LUZ).relay_count, 1);
	empty_the_queue();
	assert_true(is_removal_complete(EVA, LUZ));
	remove_friend(LUZ, EVA);
	assert_true(is_removal_complete(LUZ, EVA));
}

static void relay_keeps_link_until_farewell_arrives(void **state)
{
	(void)state;
	remove_friend(LUZ, EVA);
	remove_friend(EVA, LUZ);
	cluster_wait(1);
	cluster.nodes[LUZ].is_offline = true;
	cluster.nodes[EVA].queued.count = 0;
	cluster_wait(CLOSING_S);
	assert_int_equal(route_at(EVA), ROUTE_DELETED);
	assert_false(is_removal_complete(EVA, LUZ));
	cluster.nodes[LUZ].is_offline = false;
	for (unsigned waited_s = 0; waited_s < 150 && luz_admits(EVA); waited_s++)
		cluster_wait(1);
	assert_false(luz_admits(EVA));
	assert_false(is_removal_complete(EVA, LUZ)); /* she cannot know yet that her FAREWELL has arrived */
	cluster_wait(30);
	assert_true(is_removal_complete(EVA, LUZ));
	assert_true(is_removal_complete(LUZ, EVA));
}

static void waits_16_days_for_silent_peer(void **state)
{
	(void)state;
	cluster.nodes[EVA].is_offline = true;
	remove_friend(LUZ, EVA);
	cluster.now.wall_ms += (INT64_C(16) * DAY_S - 300) * 1000;
	cluster_wait(200);
	assert_false(is_removal_complete(LUZ, EVA));
	cluster_wait(200);
	assert_true(is_removal_complete(LUZ, EVA));
}

static void friend_that_never_relayed_is_removed_immediately(void **state)
{
	(void)state;
	remove_friend(PAZ, ANA); /* ana may hold mail for paz */
	assert_false(is_removal_complete(PAZ, ANA));
	cluster_add_friend(LUZ, PAZ);
	cluster_configure(LUZ);
	cluster_wait(5);
	assert_null(cluster_warning(LUZ, FINDING_FRIEND_REMOVED_US)); /* paz has never been her friend */
	remove_friend(LUZ, PAZ);
	assert_true(is_removal_complete(LUZ, PAZ));
}

static void removed_friend_can_be_added_again(void **state)
{
	(void)state;
	remove_friend(LUZ, EVA);
	remove_friend(EVA, LUZ);
	empty_the_queue();
	add_again(LUZ, EVA);
	cluster_wait(40);
	add_again(EVA, LUZ);
	cluster_run(90);
	assert_int_equal(route_at(EVA), ROUTE_ACTIVE);
	assert_true(luz_admits(EVA));
	assert_int_equal(cluster_view(LUZ).relay_count, 2);
	assert_null(cluster_warning(LUZ, FINDING_FRIEND_REMOVED_US));

	/* The old FAREWELL no longer counts. */
	remove_friend(LUZ, EVA);
	cluster_wait(5);
	assert_only_queued_mail_passes();
}

/* Does what `meshctl block`, `unblock` and `friend add` do to eva's files, while luz is offline. */
static void block_luz_and_add_her_again(void)
{
	struct settings *settings = &cluster.nodes[EVA].settings;
	struct blocked blocked = {.is_released = false};

	cluster.nodes[LUZ].is_offline = true;
	memcpy(blocked.key, key_of(LUZ), KEY_SIZE);
	settings->blocked = &blocked;
	settings->blocked_count = 1;
	settings->friend_count = 0;
	cluster_configure(EVA);
	cluster_wait(60);
	cluster_reboot(EVA);
	cluster_wait(60);
	settings->blocked = NULL;
	settings->blocked_count = 0;
	add_again(EVA, LUZ);
	cluster_run(60);
}

static void stale_card_does_not_revive_a_friendship(void **state)
{
	(void)state;
	remove_friend(LUZ, EVA);
	cluster_wait(60);
	block_luz_and_add_her_again();
	assert_int_equal(route_at(EVA), ROUTE_EXPIRED);

	cluster.nodes[LUZ].is_offline = false;
	add_again(LUZ, EVA);
	cluster_run(300);
	assert_int_equal(route_at(EVA), ROUTE_ACTIVE);
	assert_null(cluster_warning(EVA, FINDING_FRIEND_REMOVED_US));
}

static void unblocked_friend_that_never_refused_us_is_served_while_offline(void **state)
{
	(void)state;
	block_luz_and_add_her_again();
	assert_int_equal(route_at(EVA), ROUTE_ACTIVE);
}

static void undeliverable_mail_follows_mx_only_on_request(void **state)
{
	(void)state;
	remove_friend(EVA, LUZ);
	cluster.nodes[EVA].home_status = HOME_UNREACHABLE;
	cluster_run(CLOSING_S);
	assert_int_equal(route_at(EVA), ROUTE_EXPIRED);
	assert_int_equal(cluster_warning(EVA, FINDING_FORMER_FRIEND_AWAY)->count, 3);
	assert_null(cluster_warning(EVA, FINDING_FRIEND_HOME_DOWN));
	former[EVA].is_forwarded = true;
	cluster_configure(EVA);
	cluster_wait(1);
	assert_int_equal(route_at(EVA), ROUTE_DELETED);
}

/* A route that is in eva's lookup tables, but not in her state DB. */
static struct {
	const char *domain; /* NULL once she has read it */
	struct next_hop next_hop;
} forgotten;

static void find_forgotten_route(enum node_index node, struct job_result *result)
{
	struct route_entry *entry;

	if (node != EVA || result->type != JOB_ROUTE_MAPS || forgotten.domain == NULL)
		return;
	entry = array_add(&result->route_maps.unlisted, &result->route_maps.count, sizeof *entry);
	text_set(&entry->domain, text_bytes(forgotten.domain));
	entry->next_hop = forgotten.next_hop;
	forgotten.domain = NULL;
}

static struct next_hop next_hop_of(enum node_index node)
{
	const struct settings *settings = &cluster.nodes[node].settings;

	return (struct next_hop){settings->vpn.address, settings->ingress};
}

static void lose_evas_state(const char *domain, struct next_hop next_hop)
{
	forgotten.domain = domain;
	forgotten.next_hop = next_hop;
	cluster.tamper = find_forgotten_route;
	cluster_restart(EVA);
	cluster_run(60);
	assert_null(forgotten.domain);
}

static void flushes_for_former_friend_known_only_from_the_tables(void **state)
{
	struct node *eva = &cluster.nodes[EVA];
	unsigned flushes;

	(void)state;
	cluster.nodes[LUZ].is_offline = true;
	eva->home_status = HOME_UNREACHABLE;
	lose_evas_state("luz.test", next_hop_of(LUZ));
	remove_friend(EVA, LUZ);
	cluster_wait(CLOSING_S);
	assert_non_null(cluster_warning(EVA, FINDING_FORMER_FRIEND_AWAY));

	flushes = eva->events[EVENT_QUEUE_FLUSHED];
	eva->home_status = HOME_GOOD;
	cluster_wait(120);
	assert_true(eva->events[EVENT_QUEUE_FLUSHED] > flushes);
	assert_null(cluster_warning(EVA, FINDING_FORMER_FRIEND_AWAY));
}

/* luz removes eva, whose queue is empty but who has a route to `next_hop` that no friend has claimed. */
static void remove_relay_with_ownerless_route(struct next_hop next_hop)
{
	cluster_add_friend(EVA, PAZ);
	cluster_add_friend(PAZ, EVA);
	cluster_configure(PAZ);
	cluster.nodes[EVA].queued.count = 0;
	lose_evas_state("other.test", next_hop);
	remove_friend(LUZ, EVA);
	cluster_wait(CLOSING_S);
}

static void ownerless_route_to_another_friend_does_not_delay_farewell(void **state)
{
	struct next_hop paz = {cluster.nodes[PAZ].settings.vpn.address, next_hop_of(LUZ).home};

	(void)state;
	remove_relay_with_ownerless_route(paz);
	assert_true(is_removal_complete(LUZ, EVA));
}

/* The tables have no next hop for a route on hold, so its mail may be anyone's. */
static void ownerless_route_without_next_hop_delays_farewell(void **state)
{
	(void)state;
	remove_relay_with_ownerless_route((struct next_hop){.home.port = 0});
	assert_true(luz_admits(EVA));
	assert_false(is_removal_complete(LUZ, EVA));
}

static void knows_which_friends_are_in_a_static_mx(void **state)
{
	struct audited_host *host = &cluster.world.static_host;

	(void)state;
	snprintf(cluster.world.mx[0].host, sizeof cluster.world.mx[0].host, "%s.luz.test",
	        key16_text(key_of(LUZ)).text);
	host->addresses[0] = cluster.nodes[EVA].settings.public4;
	host->addresses[1] = cluster.nodes[ANA].settings.public4;
	for (host->address_count = 1; host->address_count <= 2; host->address_count++) {
		cluster_run(20);
		assert_true(core_view_is_in_static_mx(cluster.nodes[LUZ].core, key_of(EVA)));
		assert_int_equal(core_view_is_in_static_mx(cluster.nodes[LUZ].core, key_of(ANA)),
		        host->address_count == 2);
	}
}

/* The friendships are luz - eva - ana, and ana is the publisher (SPEC 16.2). */
static void expect_lost_path(enum node_index remover, enum node_index removed)
{
	cluster.nodes[LUZ].settings.friend_count = cluster.nodes[ANA].settings.friend_count = 0;
	cluster_add_friend(LUZ, EVA);
	cluster_add_friend(ANA, EVA);
	snprintf(cluster.nodes[LUZ].settings.alert_command, COMMAND_SETTING_SIZE, "notify");
	cluster_start();
	assert_non_null(cluster_warning(LUZ, FINDING_SINGLE_PATH_TO_PUBLISHERS));
	remove_friend(remover, removed);
	cluster_wait(10);
	assert_non_null(cluster_warning(LUZ, FINDING_NO_PATH_TO_PUBLISHERS));
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_FAILING);
	assert_null(cluster_warning(EVA, FINDING_NO_PATH_TO_PUBLISHERS)); /* she has no domain */
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_ALERT_RAISED], 0);
	cluster_wait(ALERT_DELAY_S + ALERT_START_MS / 1000);
	assert_int_not_equal(cluster.nodes[LUZ].events[EVENT_ALERT_RAISED], 0);
	add_again(remover, removed);
	cluster_wait(60);
	assert_null(cluster_warning(LUZ, FINDING_NO_PATH_TO_PUBLISHERS));
}

static void detects_lost_path_when_sole_link_removes_publisher(void **state)
{
	(void)state;
	expect_lost_path(EVA, ANA);
}

static void detects_lost_path_when_publisher_removes_sole_link(void **state)
{
	(void)state;
	expect_lost_path(ANA, EVA);
}

UNIT_MAIN(CLUSTER_TEST(knows_which_friends_are_in_a_static_mx),
        PAIR_TEST(the_link_stays_until_the_queue_is_empty), PAIR_TEST(removal_by_home_only),
        PAIR_TEST(removal_by_relay_only), PAIR_TEST(relay_keeps_link_until_farewell_arrives),
        PAIR_TEST(waits_16_days_for_silent_peer), PAIR_TEST(friend_that_never_relayed_is_removed_immediately),
        PAIR_TEST(removed_friend_can_be_added_again), PAIR_TEST(stale_card_does_not_revive_a_friendship),
        PAIR_TEST(unblocked_friend_that_never_refused_us_is_served_while_offline),
        PAIR_TEST(undeliverable_mail_follows_mx_only_on_request),
        PAIR_TEST(flushes_for_former_friend_known_only_from_the_tables),
        PAIR_TEST(ownerless_route_to_another_friend_does_not_delay_farewell),
        PAIR_TEST(ownerless_route_without_next_hop_delays_farewell),
        STOPPED_CLUSTER_TEST(detects_lost_path_when_sole_link_removes_publisher),
        STOPPED_CLUSTER_TEST(detects_lost_path_when_publisher_removes_sole_link))
