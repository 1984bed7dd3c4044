/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for canaries and relay decisions with real cores (SPEC 11.4 to 11.6). luz's relays are ana and eva.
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

/* Checks the publisher's copy of luz's card. */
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

static void verifies_each_relay_with_canary(void **state)
{
	(void)state;
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_VERIFIED);
	assert_true(is_published(ana) && is_published(eva));
	assert_string_equal(cluster.last_canary.domain, "luz.test");
	assert_string_equal(cluster.last_canary.host, cluster.world.mx[0].host);
	assert_int_equal(cluster.last_canary.pins.count, 1);
	assert_int_equal(diagnosis(), FINDING_NONE);
}

static void withdraws_rejecting_relay_until_it_recovers(void **state)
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

static void ignores_canary_with_wrong_relay_certificate(void **state)
{
	(void)state;
	eva->delivers_as = ana;
	cluster_wait(DETECTION_S);
	assert_false(is_published(eva));
	assert_string_equal(finding_detail(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN)), "accepted");
}

static void forged_and_replayed_tokens_do_not_withdraw_relay(void **state)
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

static void withdrawn_relay_is_failure_while_still_in_dns(void **state)
{
	(void)state;
	cluster.world.luz_address = eva->settings.public4;
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	assert_false(is_published(eva));
	assert_int_equal(diagnosis(), FINDING_RELAY_FAILS);
}

static void keeps_all_relays_and_reports_failure_when_all_fail(void **state)
{
	(void)state;
	ana->canary_fault = eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	assert_true(is_published(ana) && is_published(eva));
	assert_int_equal(diagnosis(), FINDING_RELAY_FAILS);
}

static void keeps_relays_while_mail_server_is_down(void **state)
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

static void adopts_relays_from_last_card_after_state_loss(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	luz->ingress.report.server = SERVER_STATE_DOWN; /* prevents new canaries */
	cluster_restart(LUZ);
	cluster_wait(60);
	assert_true(is_published(ana) && !is_published(eva));
}

static void flags_relay_that_delivers_only_canaries(void **state)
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
static void relay_with_stuck_queue_stays_withdrawn(void **state)
{
	(void)state;
	eva->queue_is_stuck = true;
	cluster_wait(2 * DETECTION_S);
	for (unsigned i = 0; i < 10; i++) {
		assert_false(is_published(eva));
		cluster_run(30);
	}
}

static void sends_canaries_through_local_relay(void **state)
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

static void lists_all_relays_untested_before_mx_is_set(void **state)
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

/* Advances `seconds` and fails if the publisher ever sees a card that lists the relay. */
static void assert_stays_withdrawn(const struct node *relay, unsigned seconds)
{
	for (unsigned i = 0; i < seconds; i++) {
		cluster_wait(1);
		assert_false(is_published(relay));
	}
}

/* SPEC 11.6 */
static void lists_new_relay_only_after_canary(void **state)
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

static void withdraws_unverified_relay_once_mx_is_set(void **state)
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

static void only_previously_listed_relays_skip_first_canary(void **state)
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
static void publisher_beacon_does_not_mask_wrong_host(void **state)
{
	(void)state;
	eva->wrong_host_seen_by = 1 << LUZ;
	cluster_run(200);
	assert_false(health_of(eva).is_reached);
	assert_int_equal(diagnosis(), FINDING_NS_MISLEADS);
}

/* SPEC 11.6 */
static void withdraws_dead_relay_within_50_seconds(void **state)
{
	(void)state;
	eva->is_offline = true;
	cluster_wait(29);
	assert_true(is_published(eva));
	cluster_wait(22);
	assert_false(is_published(eva));
	assert_int_equal(health_of(eva).decision.condition, RELAY_CONDITION_NO_SESSION);
}

static void draining_relay_is_withdrawn_but_keeps_serving(void **state)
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

static void withdraws_relay_that_reports_mta_down(void **state)
{
	(void)state;
	eva->mta_is_down = true;
	cluster_run(3);
	assert_false(is_published(eva));
	assert_int_equal(health_of(eva).decision.condition, RELAY_CONDITION_MTA_DOWN);
}

/* SPEC 11.5 */
static void port_conflict_breaks_relay_despite_canaries(void **state)
{
	(void)state;
	eva->is_port_shared = true;
	cluster_wait(75 + 30 + 30);
	for (unsigned i = 0; i < 10; i++) {
		assert_int_equal(health_of(eva).evidence.state, EVIDENCE_BROKEN);
		assert_string_equal(
		        finding_detail(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN)), "mta_down");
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

static void allows_time_for_relay_to_report_recovery(void **state)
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
 * Each letter is a relay: Good, Draining, Unconnected, MTA down, Canaries fail, Waiting for a canary, Not
 * serving, Silent and not known to serve. "-" means withdrawn. SPEC 11.6
 */
static void withdraws_failing_relays_only_if_half_remain(void **state)
{
	static const char *const cases[][2] = {{"G", "G"}, {"C", "C"}, {"GC", "G-"}, {"DU", "DU"},
	        {"GGM", "GG-"}, {"GUC", "GUC"}, {"GDGW", "G-G-"}, {"N", "-"}, {"GNNC", "G---"}, {"NC", "-C"},
	        {"GNCC", "G-CC"}, {"W", "W"}, {"GW", "G-"}, {"GWW", "GWW"}, {"GCW", "G-W"}, {"WC", "W-"},
	        {"WCC", "WCC"}, {"GS", "G-"}, {"GSS", "GSS"}, {"GUS", "GUS"}};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct relay_evidence evidence[CARD_SELECTED_MAX];
		struct relay_decision decisions[CARD_SELECTED_MAX];
		unsigned count = (unsigned)strlen(cases[i][0]);

		for (unsigned k = 0; k < count; k++) {
			char letter = cases[i][0][k];

			evidence[k] = (struct relay_evidence){.is_serving = letter != 'N' && letter != 'S',
			        .is_draining = letter == 'D',
			        .has_no_session = letter == 'U' || letter == 'S',
			        .is_mta_down = letter == 'M',
			        .fails_canaries = letter == 'C',
			        .awaits_canary = letter == 'W'};
		}
		relays_decide(evidence, count, decisions);
		for (unsigned k = 0; k < count; k++)
			assert_int_equal(decisions[k].is_excluded, cases[i][1][k] == '-');
	}
}

static void finds_token_at_start_of_any_line(void **state)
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

static void rate_limits_retests_and_sends_none_in_observe_mode(void **state)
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

static void local_job_failure_does_not_count_against_relay(void **state)
{
	(void)state;
	cluster.tamper = time_out;
	eva->canary_fault = CANARY_REFUSED;
	cluster_run(120);
	assert_true(is_published(eva) && health_of(eva).failure == NULL);
	assert_false(canary_monitor_is_busy(&luz->core->canaries));
}

static void dead_relay_stays_warning_while_local_relay_works(void **state)
{
	(void)state;
	luz->settings.relay = true;
	luz->friends[0].is_allowed = false; /* ana */
	cluster_configure(LUZ);
	eva->is_offline = true;
	cluster_run(300);
	cluster.now.mono_ms += INT64_C(49) * 3600 * 1000;
	cluster_run(300);
	assert_non_null(cluster_warning(LUZ, FINDING_RELAY_NOT_CONNECTED));
	assert_false(is_published(eva));
	assert_int_equal(diagnosis(), FINDING_NONE);

	eva->is_offline = false;
	cluster_run(120);
	assert_null(cluster_warning(LUZ, FINDING_RELAY_NOT_CONNECTED));
	assert_true(is_published(eva));
}

UNIT_MAIN(CLUSTER_TEST(dead_relay_stays_warning_while_local_relay_works),
        CLUSTER_TEST(verifies_each_relay_with_canary),
        CLUSTER_TEST(withdraws_rejecting_relay_until_it_recovers),
        CLUSTER_TEST(ignores_canary_with_wrong_relay_certificate),
        CLUSTER_TEST(forged_and_replayed_tokens_do_not_withdraw_relay),
        CLUSTER_TEST(withdrawn_relay_is_failure_while_still_in_dns),
        CLUSTER_TEST(keeps_all_relays_and_reports_failure_when_all_fail),
        CLUSTER_TEST(keeps_relays_while_mail_server_is_down),
        CLUSTER_TEST(adopts_relays_from_last_card_after_state_loss),
        CLUSTER_TEST(flags_relay_that_delivers_only_canaries),
        CLUSTER_TEST(relay_with_stuck_queue_stays_withdrawn),
        CLUSTER_TEST(sends_canaries_through_local_relay),
        STOPPED_CLUSTER_TEST(lists_all_relays_untested_before_mx_is_set),
        CLUSTER_TEST(lists_new_relay_only_after_canary),
        STOPPED_CLUSTER_TEST(withdraws_unverified_relay_once_mx_is_set),
        CLUSTER_TEST(only_previously_listed_relays_skip_first_canary),
        CLUSTER_TEST(publisher_beacon_does_not_mask_wrong_host),
        CLUSTER_TEST(withdraws_dead_relay_within_50_seconds),
        CLUSTER_TEST(draining_relay_is_withdrawn_but_keeps_serving),
        CLUSTER_TEST(withdraws_relay_that_reports_mta_down),
        CLUSTER_TEST(port_conflict_breaks_relay_despite_canaries),
        CLUSTER_TEST(allows_time_for_relay_to_report_recovery),
        T(withdraws_failing_relays_only_if_half_remain), T(finds_token_at_start_of_any_line),
        CLUSTER_TEST(retries_back_off_and_only_changes_are_logged),
        CLUSTER_TEST(rate_limits_retests_and_sends_none_in_observe_mode),
        CLUSTER_TEST(local_job_failure_does_not_count_against_relay))
