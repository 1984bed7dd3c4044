/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canaries, and the member's decision, between real cores (SPEC 11.4 to 11.6): luz's relays are ana and eva.
 */
#include "proto/core_state.h"
#include "tests/unit/support/cluster.h"
#include "tests/unit/support/unit.h"

enum { DETECTION_S = 250 + 60 };

static struct node *const luz = &cluster.nodes[LUZ];
static struct node *const ana = &cluster.nodes[ANA];
static struct node *const eva = &cluster.nodes[EVA];

static struct relay_health health_of(const struct node *relay)
{
	struct node_view view = cluster_view(LUZ);

	for (unsigned i = 0; i < view.relay_count; i++) {
		if (memcmp(view.relays[i].relay->key, relay->person.key, KEY_SIZE) == 0)
			return view.relays[i];
	}
	fail_msg("%s does not serve luz", relay->settings.name);
	return view.relays[0];
}

/* Reads luz's card as the publisher has it. */
static bool is_published(const struct node *relay)
{
	const struct card *card = core_view_member(ana->core, luz->person.key).card;

	return sorted_set_contains(card->selected, KEY16_SIZE, relay->person.key, KEY16_SIZE) &&
	       !sorted_set_contains(card->left_out, KEY16_SIZE, relay->person.key, KEY16_SIZE);
}

static enum finding_code diagnosis(void)
{
	return cluster_view(LUZ).domains[0].diagnosis.code;
}

static void each_relay_is_proven_by_a_canary_to_the_domain(void **state)
{
	(void)state;
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_VERIFIED);
	assert_true(is_published(ana) && is_published(eva));
	assert_string_equal(cluster.last_canary.domain, "luz.test");
	assert_string_equal(cluster.last_canary.host, cluster.world.mx[0].host);
	assert_int_equal(cluster.last_canary.pins.count, 1);
	assert_int_equal(diagnosis(), FINDING_NONE);
}

static void a_relay_that_refuses_is_withdrawn_and_returns(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	assert_true(is_published(ana) && !is_published(eva));
	assert_int_equal(diagnosis(), FINDING_NONE);
	assert_string_equal(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN)->reason.text, "refused by eva");

	eva->canary_fault = CANARY_NONE;
	cluster_wait(DETECTION_S);
	assert_true(is_published(eva));
	assert_null(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN));
}

static void a_canary_counts_only_under_its_relays_certificate(void **state)
{
	(void)state;
	eva->delivers_as = ana;
	cluster_wait(DETECTION_S);
	assert_false(is_published(eva));
	assert_string_equal(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN)->detail, "accepted");
}

static void a_flood_of_made_up_and_old_tokens_withdraws_no_relay(void **state)
{
	(void)state;
	for (unsigned i = 0; i < CANARY_ARRIVALS_PER_RELAY; i++)
		cluster_run(3);
	assert_true(cluster.canary_count > 2 * CANARY_ARRIVALS_PER_RELAY);
	cluster.is_flooded = true;
	cluster_run(120);
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_VERIFIED);
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_VERIFIED);
	assert_int_equal(cluster.arrived.canary_count, 2 * CANARY_ARRIVALS_PER_RELAY);
}

static void a_withdrawn_relay_is_red_while_a_name_server_still_has_it(void **state)
{
	(void)state;
	cluster.world.luz_address = eva->settings.public4;
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	assert_false(is_published(eva));
	assert_int_equal(diagnosis(), FINDING_RELAY_FAILS);
}

static void if_all_relays_fail_all_stay_and_the_status_is_red(void **state)
{
	(void)state;
	ana->canary_fault = eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	assert_true(is_published(ana) && is_published(eva));
	assert_int_equal(diagnosis(), FINDING_RELAY_FAILS);
}

static void nothing_is_withdrawn_while_our_own_server_is_down(void **state)
{
	unsigned sent;

	(void)state;
	luz->ingress.report.server = SERVER_STATE_DOWN;
	cluster_wait(30);
	sent = cluster.canary_count;
	eva->canary_fault = CANARY_ACCEPTED;
	cluster_wait(DETECTION_S);
	assert_true(is_published(eva));
	assert_int_equal(cluster.canary_count, sent);
}

static void without_a_store_the_list_of_the_last_card_is_adopted(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	luz->ingress.report.server = SERVER_STATE_DOWN; /* so that no new canary tells */
	cluster_restart(LUZ);
	cluster_wait(60);
	assert_true(is_published(ana) && !is_published(eva));
}

static void a_relay_that_brings_only_canaries_is_named(void **state)
{
	struct relay_count count = {.messages = 29};

	(void)state;
	memcpy(count.key, ana->person.key, KEY_SIZE);
	luz->ingress.report.counts = &count;
	luz->ingress.report.count_count = 1;
	cluster_wait(30);
	assert_false(core_view_member(luz->core, eva->person.key).delivers_no_mail);
	count.messages++;
	cluster_wait(30);
	assert_int_equal(cluster_view(LUZ).warning_count, 0); /* any sender can cause it */
	assert_true(core_view_member(luz->core, eva->person.key).delivers_no_mail);
}

/* SPEC 11.5 */
static void a_relay_whose_queue_is_stuck_stays_out(void **state)
{
	(void)state;
	eva->queue_is_stuck = true;
	cluster_wait(2 * DETECTION_S);
	for (unsigned i = 0; i < 10; i++) {
		assert_false(is_published(eva));
		cluster_run(30);
	}
}

static void our_own_relay_is_tested_too(void **state)
{
	(void)state;
	luz->settings.relay = true;
	cluster_configure(LUZ);
	cluster_wait(10);
	assert_int_equal(health_of(luz).evidence.state, EVIDENCE_VERIFIED);
	assert_true(is_published(luz));
	luz->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	assert_false(is_published(luz));
}

static void before_the_mx_is_set_all_relays_are_listed_untested(void **state)
{
	(void)state;
	cluster.world.mx[0] = (struct mx_record){10, "mail.luz.test"};
	cluster_start();
	assert_int_equal(cluster.canary_count, 0);
	assert_true(is_published(ana) && is_published(eva));
	assert_int_equal(cluster_view(LUZ).domains[0].stages[STAGE_REACHABILITY].state, EVIDENCE_UNTESTED);
	assert_int_equal(diagnosis(), FINDING_MX_ELSEWHERE);
	cluster.world.mx[0] = cluster_mx(10, LUZ, "");
	cluster_run(15);
	assert_int_equal(diagnosis(), FINDING_NONE);
}

/* Lets `seconds` pass, and fails if the publisher ever has a card that lists the relay. */
static void assert_stays_withdrawn(const struct node *relay, unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		cluster_wait(1);
		assert_false(is_published(relay));
	}
}

/* SPEC 11.6 */
static void a_new_relay_is_listed_only_after_a_canary(void **state)
{
	(void)state;
	eva->settings.relay = false;
	cluster_configure(EVA);
	cluster_wait(10);
	eva->canary_fault = CANARY_REFUSED;
	eva->settings.relay = true;
	cluster_configure(EVA);
	assert_stays_withdrawn(eva, 20);
	assert_int_equal(health_of(eva).decision.condition, RELAY_CONDITION_UNTESTED);
	assert_stays_withdrawn(eva, 60);
	assert_int_equal(diagnosis(), FINDING_NONE);
	eva->canary_fault = CANARY_NONE;
	cluster_run(10);
	assert_true(is_published(eva));
}

static void when_the_mx_is_set_a_relay_without_a_canary_leaves_at_once(void **state)
{
	(void)state;
	cluster.world.mx[0] = (struct mx_record){10, "mail.luz.test"};
	eva->canary_fault = CANARY_REFUSED;
	cluster_start();
	assert_int_equal(health_of(eva).decision.condition, RELAY_CONDITION_GOOD);
	cluster.world.mx[0] = cluster_mx(10, LUZ, "");
	cluster_run(10);
	assert_true(is_published(ana) && !is_published(eva));
}

static void after_a_start_only_the_relays_of_the_last_card_need_no_first_canary(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_ACCEPTED; /* its canaries are slow */
	cluster_restart(LUZ);
	cluster_wait(15);
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_VERIFIED);
	assert_true(is_published(eva));

	eva->settings.relay = false;
	cluster_configure(EVA);
	cluster_wait(10);
	eva->settings.relay = true;
	cluster_configure(EVA);
	assert_stays_withdrawn(eva, 20);
}

/* SPEC 11.3 */
static void a_publishers_beacon_does_not_hide_a_stranger_that_we_find(void **state)
{
	(void)state;
	eva->stranger_seen_by = 1 << LUZ;
	cluster_run(200);
	assert_false(health_of(eva).is_reached);
	assert_int_equal(diagnosis(), FINDING_NS_MISLEADS);
}

/* SPEC 11.6 */
static void a_dead_relay_is_left_out_within_50_seconds(void **state)
{
	(void)state;
	eva->is_offline = true;
	cluster_wait(29);
	assert_true(is_published(eva));
	cluster_wait(22);
	assert_false(is_published(eva));
	assert_int_equal(health_of(eva).decision.condition, RELAY_CONDITION_NO_SESSION);
}

static void a_draining_relay_is_left_out_at_once_and_goes_on_serving(void **state)
{
	(void)state;
	eva->settings.drain = true;
	cluster_configure(EVA);
	cluster_wait(3);
	assert_false(is_published(eva));
	cluster_run(20);
	assert_int_equal(health_of(eva).decision.condition, RELAY_CONDITION_DRAINING);
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_VERIFIED);
}

static void a_relay_that_says_that_its_mta_is_down_is_left_out(void **state)
{
	(void)state;
	eva->mta_is_down = true;
	cluster_run(3);
	assert_false(is_published(eva));
	assert_int_equal(health_of(eva).decision.condition, RELAY_CONDITION_MTA_DOWN);
}

/* SPEC 11.5 */
static void a_relay_that_shares_its_port_is_broken_although_canaries_arrive(void **state)
{
	(void)state;
	eva->is_port_shared = true;
	cluster_wait(75 + 30 + 30);
	for (unsigned i = 0; i < 10; i++) {
		assert_int_equal(health_of(eva).evidence.state, EVIDENCE_BROKEN);
		assert_string_equal(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN)->detail, "mta_down");
		cluster_wait(60);
	}
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_VERIFIED);

	ana->is_port_shared = true; /* now both stay in DNS */
	cluster_wait(DETECTION_S);
	assert_int_equal(diagnosis(), FINDING_RELAY_FAILS);

	ana->is_port_shared = eva->is_port_shared = false;
	cluster_wait(60);
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_VERIFIED);
}

static void a_relay_has_time_to_say_that_it_is_back(void **state)
{
	(void)state;
	eva->is_port_shared = true;
	while (health_of(eva).decision.condition != RELAY_CONDITION_MTA_DOWN)
		cluster_run(1);
	cluster_run(25);
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_VERIFIED);
	cluster_run(10);
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_BROKEN);
}

/*
 * Each letter is a relay: Good, Draining, Unconnected, MTA down, Canaries fail, Waits for one, Not serving.
 * "-": it is left out. SPEC 11.6
 */
static void failing_relays_are_left_out_only_if_half_remain(void **state)
{
	static const char *const cases[][2] = {{"G", "G"}, {"C", "C"}, {"GC", "G-"}, {"DU", "DU"},
	        {"GGM", "GG-"}, {"GUC", "GUC"}, {"GDGW", "G-G-"}, {"N", "-"}, {"GNNC", "G---"}, {"NC", "-C"},
	        {"GNCC", "G-CC"}, {"W", "W"}, {"GW", "G-"}, {"GWW", "GWW"}, {"GCW", "G-W"}, {"WC", "W-"},
	        {"WCC", "WCC"}};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct relay_evidence evidence[CARD_SELECTED_MAX];
		struct relay_decision decisions[CARD_SELECTED_MAX];
		unsigned count = (unsigned)strlen(cases[i][0]);

		for (unsigned k = 0; k < count; k++) {
			char letter = cases[i][0][k];

			evidence[k] = (struct relay_evidence){.is_serving = letter != 'N',
			        .is_draining = letter == 'D',
			        .has_no_session = letter == 'U',
			        .is_mta_down = letter == 'M',
			        .fails_canaries = letter == 'C',
			        .awaits_canary = letter == 'W'};
		}
		relays_decide(evidence, count, decisions);
		for (unsigned k = 0; k < count; k++)
			assert_int_equal(decisions[k].is_left_out, cases[i][1][k] == '-');
	}
}

static void the_token_is_found_at_the_start_of_any_line(void **state)
{
	uint8_t token[CANARY_TOKEN_SIZE];

	(void)state;
	assert_true(canary_find_token(
	        text_bytes("mesh-canary x\n\nmesh-canary 000102030405060708090a0b0c0d0e0f\n-- \nScanned\n"),
	        token));
	assert_string_equal(canary_line_of(token).text, "mesh-canary 000102030405060708090a0b0c0d0e0f");
	assert_false(
	        canary_find_token(text_bytes("> mesh-canary 000102030405060708090a0b0c0d0e0f\n"), token));
	assert_false(canary_find_token(text_bytes("mesh-canary 000102030405060708090a0b0c0d0e0"), token));
}

static unsigned refusals;

static void count_refusal(enum node_index node, struct job_result *result)
{
	(void)node;
	refusals += result->canary.outcome == CANARY_REFUSED;
}

static void retries_back_off_and_only_changes_are_logged(void **state)
{
	const struct canary_monitor *monitor = &luz->core->canaries;

	(void)state;
	cluster_run(10);
	assert_int_equal(luz->events[EVENT_CANARIES_ARRIVE], 2);
	cluster.tamper = count_refusal;
	eva->canary_fault = CANARY_REFUSED;
	cluster_run(20);
	assert_true(canary_monitor_is_busy(monitor));
	cluster_wait(180);
	assert_false(canary_monitor_is_busy(monitor));
	assert_in_range(refusals, 7, 8); /* after 0, 2, 6, 14, 30, 62 and 126 s */
	assert_int_equal(luz->events[EVENT_CANARIES_FAIL], 1);
	eva->canary_fault = CANARY_NONE;
	cluster_run(2);
	assert_int_equal(luz->events[EVENT_CANARIES_ARRIVE], 3);
}

static void checks_get_one_canary_in_two_seconds_and_an_observer_none(void **state)
{
	(void)state;
	cluster_run(10);
	cluster.canary_count = 0;
	for (unsigned i = 0; i < 10; i++)
		cluster_run(1);
	assert_int_equal(cluster.canary_count, 2 * 5);
	luz->settings.observe = true;
	cluster_configure(LUZ);
	cluster_run(10);
	assert_int_equal(cluster.canary_count, 2 * 5);
	assert_false(canary_monitor_is_busy(&luz->core->canaries));
}

static void time_out(enum node_index node, struct job_result *result)
{
	(void)node;
	if (result->type == JOB_CANARY)
		job_result_fail(result, JOB_ERROR_TIMEOUT, NO_REASON);
}

static void a_job_that_fails_here_blames_no_relay(void **state)
{
	(void)state;
	cluster.tamper = time_out;
	eva->canary_fault = CANARY_REFUSED;
	cluster_run(120);
	assert_true(is_published(eva) && health_of(eva).failure == NULL);
	assert_false(canary_monitor_is_busy(&luz->core->canaries));
}

static void a_dead_relay_stays_a_warning_beside_our_own_until_it_returns(void **state)
{
	(void)state;
	luz->settings.relay = true;
	luz->friends[0].is_allowed = false; /* ana */
	cluster_configure(LUZ);
	eva->is_offline = true;
	cluster_run(300);
	cluster.now.mono_ms += INT64_C(49) * 3600 * 1000;
	cluster_run(300);
	cluster_assert_finding(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN), "relay_withdrawn/absent");
	assert_int_equal(diagnosis(), FINDING_NONE);

	eva->is_offline = false;
	cluster_run(120);
	assert_null(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN));
	assert_true(is_published(eva));
}

UNIT_MAIN(CLUSTER_TEST(a_dead_relay_stays_a_warning_beside_our_own_until_it_returns),
        CLUSTER_TEST(each_relay_is_proven_by_a_canary_to_the_domain),
        CLUSTER_TEST(a_relay_that_refuses_is_withdrawn_and_returns),
        CLUSTER_TEST(a_canary_counts_only_under_its_relays_certificate),
        CLUSTER_TEST(a_flood_of_made_up_and_old_tokens_withdraws_no_relay),
        CLUSTER_TEST(a_withdrawn_relay_is_red_while_a_name_server_still_has_it),
        CLUSTER_TEST(if_all_relays_fail_all_stay_and_the_status_is_red),
        CLUSTER_TEST(nothing_is_withdrawn_while_our_own_server_is_down),
        CLUSTER_TEST(without_a_store_the_list_of_the_last_card_is_adopted),
        CLUSTER_TEST(a_relay_that_brings_only_canaries_is_named),
        CLUSTER_TEST(a_relay_whose_queue_is_stuck_stays_out), CLUSTER_TEST(our_own_relay_is_tested_too),
        STOPPED_CLUSTER_TEST(before_the_mx_is_set_all_relays_are_listed_untested),
        CLUSTER_TEST(a_new_relay_is_listed_only_after_a_canary),
        STOPPED_CLUSTER_TEST(when_the_mx_is_set_a_relay_without_a_canary_leaves_at_once),
        CLUSTER_TEST(after_a_start_only_the_relays_of_the_last_card_need_no_first_canary),
        CLUSTER_TEST(a_publishers_beacon_does_not_hide_a_stranger_that_we_find),
        CLUSTER_TEST(a_dead_relay_is_left_out_within_50_seconds),
        CLUSTER_TEST(a_draining_relay_is_left_out_at_once_and_goes_on_serving),
        CLUSTER_TEST(a_relay_that_says_that_its_mta_is_down_is_left_out),
        CLUSTER_TEST(a_relay_that_shares_its_port_is_broken_although_canaries_arrive),
        CLUSTER_TEST(a_relay_has_time_to_say_that_it_is_back),
        T(failing_relays_are_left_out_only_if_half_remain), T(the_token_is_found_at_the_start_of_any_line),
        CLUSTER_TEST(retries_back_off_and_only_changes_are_logged),
        CLUSTER_TEST(checks_get_one_canary_in_two_seconds_and_an_observer_none),
        CLUSTER_TEST(a_job_that_fails_here_blames_no_relay))
