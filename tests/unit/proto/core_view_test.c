/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The queries of core_view.h, on a working mesh (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/core_state.h"
#include "tests/unit/support/cluster.h"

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

static void shows_sponsor_of_non_friend(void **state)
{
	struct member_view ana = core_view_member(cluster.nodes[LUZ].core, key_of(ANA));
	struct member_view paz = core_view_member(cluster.nodes[LUZ].core, key_of(PAZ));

	(void)state;
	assert_true(ana.is_friend && ana.is_connected && ana.is_publisher && ana.serves_us);
	assert_null(ana.sponsor);
	assert_false(paz.is_friend || paz.is_connected);
	assert_string_equal(paz.sponsor, "ana");
}

static void finds_members_by_name_or_key_prefix(void **state)
{
	(void)state;
	assert_int_equal(count_matches(NULL), NODES);
	assert_int_equal(count_matches("paz"), 1);
	assert_int_equal(count_matches(key_short_text(key_of(PAZ)).text), 1);
	assert_int_equal(count_matches("p"), 0);
	rename_node(PAZ, "eva");
	assert_int_equal(count_matches("eva"), 2);
}

static void never_uses_lookalike_name_as_handle(void **state)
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

static void uses_full_key_when_name_imitates_key_prefix(void **state)
{
	(void)state;
	rename_node(PAZ, "ana");
	rename_node(EVA, key16_text(key_of(PAZ)).text);
	assert_string_equal(handle_of(PAZ).text, key_text(key_of(PAZ)).text);
}

static void relay_shows_route_and_claim(void **state)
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

static void shows_queued_mail_at_relay_and_home(void **state)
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

static unsigned jobs[NODES][JOBS];

static void count_job(enum node_index node, struct job_result *result)
{
	jobs[node][result->type]++;
}

static void only_server_start_hint_triggers_relay_probes(void **state)
{
	(void)state;
	cluster_run(20);
	cluster.tamper = count_job;
	core_server_hint(cluster.nodes[LUZ].core, cluster.now, false);
	core_server_hint(cluster.nodes[EVA].core, cluster.now, false);
	cluster_wait(1);
	assert_int_equal(jobs[EVA][JOB_MTA_PROBE], 1);
	assert_int_equal(jobs[EVA][JOB_QUEUE] + jobs[EVA][JOB_HOME_PROBE], 0);
	core_server_hint(cluster.nodes[EVA].core, cluster.now, true);
	cluster_wait(1);
	assert_int_equal(jobs[EVA][JOB_QUEUE], 1);
	core_server_hint(cluster.nodes[LUZ].core, cluster.now, true);
	cluster_wait(1);
	assert_int_equal(jobs[EVA][JOB_HOME_PROBE], 1);
}

/* SPEC 6.4 */
static void the_relays_retry_once_the_server_accepts_postmaster_again(void **state)
{
	struct ingress_status *report = &cluster.nodes[LUZ].ingress.report;
	struct ingress_status healthy = *report, faults[] = {healthy, healthy, healthy};

	(void)state;
	faults[0].server = SERVER_STATE_DEFERS;
	faults[1].server = SERVER_STATE_NO_POSTMASTER;
	faults[2].domains = &(struct checked_domain){{"luz.test"}, .is_rejected = true};
	faults[2].domain_count = 1;
	cluster_wait(600); /* let the startup flushes finish */
	cluster.nodes[EVA].queued.count = 3;
	cluster.tamper = count_job;
	for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
		jobs[EVA][JOB_FLUSH] = 0;
		*report = faults[i];
		cluster_wait(300);
		assert_int_equal(jobs[EVA][JOB_FLUSH], 0);
		*report = healthy;
		cluster_wait(300);
		assert_int_equal(jobs[EVA][JOB_FLUSH], 1);
		cluster_wait(300);
		assert_int_equal(jobs[EVA][JOB_FLUSH], 2);
	}
}

static struct timestamp a_moment_later(void)
{
	assert_int_equal(core_view_node(cluster.nodes[EVA].core).now.mono_ms, cluster.now.mono_ms);
	cluster.now.mono_ms++;
	return cluster.now;
}

static void each_input_sets_the_time(void **state)
{
	struct core *core = cluster.nodes[EVA].core;

	(void)state;
	core_tick(core, cluster.now);
	core_settings(core, a_moment_later(), &cluster.nodes[EVA].settings);
	core_opened(core, a_moment_later(), UINT32_MAX, &cluster.nodes[LUZ].settings.vpn);
	core_recv(core, a_moment_later(), UINT32_MAX, text_bytes("x"));
	core_closed(core, a_moment_later(), UINT32_MAX, DISCONNECT_CLOSED);
	core_job_done(core, a_moment_later(), &(struct job_result){.id = UINT64_MAX});
	core_zone_done(core, a_moment_later(), UINT64_MAX, true, text_bytes(""));
	core_route_hint(core, a_moment_later(), &(struct address){.length = 0});
	core_server_hint(core, a_moment_later(), false);
	core_check(core, a_moment_later());
	core_query_queues(core, a_moment_later(), "");
	core_check_dnssec(core, a_moment_later());
	core_refresh_health(core, a_moment_later());
	core_set_network(core, a_moment_later(), &(struct network_view){.local4.length = 0});
	core_log(core, a_moment_later(), &(struct event){.code = EVENT_STARTED});
	core_outbound_check(
	        core, a_moment_later(), &(struct outbound_request){.sender = "", .recipient = ""});
	core_report_deferred(core, a_moment_later(), "new.test");
	core_stop(core, a_moment_later());
	a_moment_later();
}

static struct member_view eva_at_luz(void)
{
	cluster_view(LUZ);
	return core_view_member(cluster.nodes[LUZ].core, cluster.nodes[EVA].person.key);
}

static void hides_beacon_of_silent_member(void **state)
{
	struct member_view self = core_view_member(cluster.nodes[LUZ].core, cluster.nodes[LUZ].person.key);

	(void)state;
	assert_true(self.beacon != NULL && self.last_seen_age_s == -1 && eva_at_luz().beacon != NULL);
	cluster.nodes[EVA].is_offline = true;
	cluster_wait(600);
	assert_null(eva_at_luz().beacon);
	assert_in_range(eva_at_luz().last_seen_age_s, 600, 730);
	assert_false(eva_at_luz().is_connected || eva_at_luz().is_served);
}

static struct member_view paz_at_luz(void)
{
	cluster_view(LUZ);
	return core_view_member(cluster.nodes[LUZ].core, key_of(PAZ));
}

static void member_is_overdue_after_two_and_a_half_beacon_intervals(void **state)
{
	(void)state;
	cluster.nodes[PAZ].is_offline = true;
	cluster_wait(295 - paz_at_luz().last_seen_age_s);
	assert_false(paz_at_luz().is_overdue);
	cluster_wait(10);
	assert_true(paz_at_luz().is_overdue);
}

static void only_plain_members_get_longer_in_a_large_community(void **state)
{
	const struct members *known = &cluster.nodes[LUZ].core->members, large = {.ranked_count = 100};

	(void)state;
	assert_int_equal(announce_interval_ms(&large, members_find(known, key_of(PAZ))), 700000);
	assert_int_equal(announce_interval_ms(&large, members_find(known, key_of(EVA))), 120000);
}

static void shows_age_of_beacon_from_before_boot(void **state)
{
	struct member *paz = members_find(&cluster.nodes[LUZ].core->members, key_of(PAZ));

	(void)state;
	paz->last_seen_ms = 0;
	paz->beacon_ms = -60000;
	assert_int_equal(paz_at_luz().last_seen_age_s, cluster.now.mono_ms / 1000 + 60);
}

static void lists_only_mutual_friendships(void **state)
{
	const uint8_t *keys[CARD_FRIENDS_MAX];

	(void)state;
	cluster_add_friend(PAZ, EVA);
	cluster_configure(PAZ);
	cluster_run(20);
	assert_int_equal(paz_at_luz().card->friends.length, 2 * KEY_SIZE);
	assert_int_equal(core_view_friends(cluster.nodes[LUZ].core, paz_at_luz().card, keys), 1);
	assert_memory_equal(keys[0], key_of(ANA), KEY_SIZE);
}

UNIT_MAIN(CLUSTER_TEST(shows_sponsor_of_non_friend), CLUSTER_TEST(finds_members_by_name_or_key_prefix),
        CLUSTER_TEST(never_uses_lookalike_name_as_handle),
        CLUSTER_TEST(uses_full_key_when_name_imitates_key_prefix), CLUSTER_TEST(relay_shows_route_and_claim),
        CLUSTER_TEST(shows_queued_mail_at_relay_and_home),
        CLUSTER_TEST(only_server_start_hint_triggers_relay_probes),
        CLUSTER_TEST(the_relays_retry_once_the_server_accepts_postmaster_again),
        CLUSTER_TEST(each_input_sets_the_time), CLUSTER_TEST(hides_beacon_of_silent_member),
        CLUSTER_TEST(member_is_overdue_after_two_and_a_half_beacon_intervals),
        CLUSTER_TEST(only_plain_members_get_longer_in_a_large_community),
        CLUSTER_TEST(shows_age_of_beacon_from_before_boot), CLUSTER_TEST(lists_only_mutual_friendships))
