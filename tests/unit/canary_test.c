/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Canaries between real cores (SPEC 11.5 to 11.9): luz's relays are ana and eva.
 */
#include "proto/canary/published_list.h"
#include "proto/core_state.h"
#include "tests/unit/cluster.h"
#include "tests/unit/unit.h"

enum { DETECTION_S = 250 + 90, WITHDRAWAL_MAX_S = 14 * 60 };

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

	return sorted_set_contains(card->published, KEY16_SIZE, relay->person.key, KEY16_SIZE);
}

static enum finding_code diagnosis(void)
{
	return cluster_view(LUZ).domains[0].diagnosis.code;
}

static void each_relay_is_proven_by_a_canary_to_the_domain(void **state)
{
	(void)state;
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_PROVEN);
	assert_true(is_published(ana) && is_published(eva));
	assert_string_equal(cluster.canary_domain, "luz.test");
	assert_int_equal(diagnosis(), FINDING_NONE);
}

static void a_relay_that_refuses_is_withdrawn_and_both_hear_why(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(DETECTION_S);
	assert_true(is_published(ana) && !is_published(eva));
	assert_int_equal(health_of(eva).exclusion, EXCLUSION_NOT_LISTED);
	assert_int_equal(diagnosis(), FINDING_NONE);
	assert_string_equal(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN)->reason, "refused by eva");
	assert_string_equal(cluster_warning(EVA, FINDING_CANARIES_FAIL_HERE)->reason, "refused by eva");
	assert_int_not_equal(eva->events[EVENT_CANARY_NOT_ACCEPTED], 0);

	eva->canary_fault = CANARY_NONE;
	cluster_wait(DETECTION_S);
	assert_true(is_published(eva));
	assert_null(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN));
	assert_null(cluster_warning(EVA, FINDING_CANARIES_FAIL_HERE));
}

/* SPEC 11.5 */
static void a_relay_that_gets_no_connection_is_not_sent_to_its_log(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_UNREACHABLE;
	cluster_run(150);
	assert_non_null(cluster_warning(EVA, FINDING_CANARIES_CANNOT_CONNECT));
	assert_null(cluster_warning(EVA, FINDING_CANARIES_FAIL_HERE));
}

/* SPEC 11.7 */
static void a_broken_relay_is_tested_at_once_at_a_new_address(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(WITHDRAWAL_MAX_S);
	assert_false(is_published(eva));
	eva->canary_fault = CANARY_NONE;
	eva->settings.public4.bytes[3] += 100;
	cluster_configure(EVA);
	cluster_wait(15);
	assert_true(is_published(eva));
}

static void a_relay_whose_mta_was_down_does_not_blame_its_firewall(void **state)
{
	(void)state;
	eva->mta_is_down = true;
	cluster_run(150);
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_BROKEN);
	luz->is_offline = true; /* so that no new verdict comes */
	eva->mta_is_down = false;
	cluster_run(10);
	assert_null(cluster_warning(EVA, FINDING_RELAY_MTA_DOWN));
	assert_null(cluster_warning(EVA, FINDING_CANARIES_CANNOT_CONNECT));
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
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_PROVEN);
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_PROVEN);
	assert_int_equal(cluster.arrived.canary_count, 2 * CANARY_ARRIVALS_PER_RELAY);
}

static void greylisting_is_waited_for_but_not_for_ever(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_DEFERRED;
	cluster_run(6 * 60);
	assert_true(is_published(eva));
	assert_int_equal(diagnosis(), FINDING_CANARY_PENDING);
	assert_false(canary_monitor_is_busy(&luz->core->canaries));
	cluster_wait(WITHDRAWAL_MAX_S - 250 - 6 * 60);
	assert_false(is_published(eva));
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

/* SPEC 11.8 */
static void a_relay_that_bounces_mail_does_not_return_when_the_other_is_down(void **state)
{
	(void)state;
	eva->canary_fault = CANARY_REFUSED;
	cluster_run(90);
	ana->mta_is_down = true;
	cluster_run(150);
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_BROKEN);
	assert_true(is_published(ana) && !is_published(eva));
}

static void a_relay_that_refuses_only_us_stays_when_the_other_is_down(void **state)
{
	(void)state;
	ana->blocklisted = luz;
	eva->is_offline = eva->mta_is_down = true;
	cluster_run(DETECTION_S);
	assert_true(is_published(ana));
}

static void one_friend_alone_cannot_have_a_relay_withdrawn(void **state)
{
	(void)state;
	luz->is_port25_shut = true;
	cluster_run(60);
	eva->canary_fault = CANARY_REFUSED;
	cluster_wait(WITHDRAWAL_MAX_S);
	assert_true(is_published(eva));
	assert_int_equal(diagnosis(), FINDING_RELAY_FAILS);
	assert_memory_equal(cluster_view(LUZ).domains[0].diagnosis.witness, ana->person.key, KEY_SIZE);
}

static void a_relay_that_nobody_can_test_is_published_as_untested(void **state)
{
	(void)state;
	luz->is_port25_shut = ana->is_port25_shut = true;
	cluster_start();
	assert_int_equal(health_of(ana).evidence.state, EVIDENCE_PROVEN); /* by eva */
	assert_int_equal(health_of(eva).evidence.state, EVIDENCE_UNTESTED);
	assert_true(is_published(eva));
	assert_int_equal(diagnosis(), FINDING_CANARY_UNSENT);
}

static void without_any_port_25_the_mx_can_still_be_set(void **state)
{
	(void)state;
	cluster.world.mx[0] = (struct mx_record){10, "mail.luz.test"};
	luz->is_port25_shut = ana->is_port25_shut = eva->is_port25_shut = true;
	cluster_start();
	assert_true(is_published(ana) && is_published(eva));
	assert_int_equal(diagnosis(), FINDING_MX_ELSEWHERE);
	cluster.world.mx[0] = cluster_mx(10, LUZ, "");
	cluster_run(60);
	assert_int_equal(diagnosis(), FINDING_CANARY_UNSENT);
}

/* SPEC 11.8 */
static void one_lost_report_does_not_withdraw_a_relay_that_nobody_can_test(void **state)
{
	const struct context ctx = {.now.mono_ms = 60000};
	struct trial trial = {.retries = 0};

	(void)state;
	trial_fail(&trial, &ctx, &(struct canary_failure){.outcome = CANARY_UNSENT}, 1);
	trial_fail(&trial, &ctx, &(struct canary_failure){.outcome = CANARY_UNREPORTED}, 30000);
	assert_int_equal(standing_of(&trial), STANDING_TRUSTED);
	trial_fail(&trial, &ctx, &(struct canary_failure){.outcome = CANARY_UNREPORTED}, 59000);
	assert_int_equal(standing_of(&trial), STANDING_NEW);
}

static void nothing_is_withdrawn_while_our_own_server_is_down(void **state)
{
	unsigned sent;

	(void)state;
	luz->ingress.report.server = SERVER_STATE_DOWN;
	cluster_wait(30);
	sent = cluster.canary_count;
	eva->canary_fault = CANARY_ACCEPTED;
	cluster_wait(WITHDRAWAL_MAX_S);
	assert_true(is_published(eva));
	assert_int_equal(cluster.canary_count, sent);
}

static void the_mx_is_asked_for_only_after_the_path_is_proven(void **state)
{
	(void)state;
	cluster.world.mx[0] = (struct mx_record){10, "mail.luz.test"};
	ana->canary_fault = eva->canary_fault = CANARY_ACCEPTED;
	cluster_start();
	assert_string_equal(cluster.canary_domain, cluster_mx(0, LUZ, "").host);
	assert_int_equal(diagnosis(), FINDING_RELAY_FAILS);
	ana->canary_fault = eva->canary_fault = CANARY_NONE;
	cluster_run(10);
	assert_int_equal(diagnosis(), FINDING_MX_ELSEWHERE);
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

static void a_relay_that_stops_serving_loses_its_adopted_place(void **state)
{
	(void)state;
	cluster_restart(LUZ);
	cluster_wait(60);
	eva->canary_fault = CANARY_REFUSED;
	cluster_run(90);
	assert_false(is_published(eva));
	eva->settings.relay = false;
	cluster_configure(EVA);
	cluster_wait(10);
	eva->settings.relay = true;
	cluster_configure(EVA);
	cluster_wait(15);
	assert_int_equal(health_of(eva).exclusion, EXCLUSION_NOT_LISTED);
}

/* SPEC 11.6 */
static void a_friend_that_sends_no_canaries_gets_no_turn(void **state)
{
	const struct core *core = luz->core;

	(void)state;
	for (unsigned i = 0; i < core->peers.count; i++)
		core->peers.list[i]->session.hello.features &= ~(UINT64_C(1) << MESSAGE_CANARY_REQUEST);
	cluster_run(300);
	for (unsigned step = 0; step < 60; step++) {
		cluster_run(20);
		assert_memory_equal(
		        core->canaries.relays[0].attempt.failure.sender, luz->person.key, KEY_SIZE);
	}
}

static void a_relay_that_brings_only_canaries_is_named(void **state)
{
	struct relay_count count = {.messages = 29};

	(void)state;
	memcpy(count.key, ana->person.key, KEY_SIZE);
	luz->ingress.report.counts = &count;
	luz->ingress.report.count_count = 1;
	cluster_wait(30);
	assert_null(cluster_warning(LUZ, FINDING_RELAY_BRINGS_NO_MAIL));
	count.messages++;
	cluster_wait(30);
	assert_memory_equal(
	        cluster_warning(LUZ, FINDING_RELAY_BRINGS_NO_MAIL)->member, eva->person.key, KEY_SIZE);
	assert_true(core_view_member(luz->core, eva->person.key).brings_no_mail);
}

/* SPEC 11.6 */
static void a_friend_can_have_us_write_only_to_its_own_relays_and_domains(void **state)
{
	struct core *core = ana->core;
	struct canary canary = {.outcome = CANARY_NONE};

	(void)state;
	memcpy(canary.member, luz->person.key, KEY_SIZE);
	memcpy(canary.relay, cluster.nodes[PAZ].person.key, KEY_SIZE);
	assert_false(
	        canary_sender_start(&core->canary_sender, &core->ctx, &core->members, &canary, "luz.test"));
	memcpy(canary.relay, eva->person.key, KEY_SIZE);
	assert_false(
	        canary_sender_start(&core->canary_sender, &core->ctx, &core->members, &canary, "eva.test"));
	for (unsigned i = 0; i < 5; i++)
		assert_int_equal(canary_sender_start(&core->canary_sender, &core->ctx, &core->members,
		                         &canary, "luz.test"),
		        i < 4);
}

/*
 * Each character is a relay's standing: Trusted, New, Closed, Suspect, Harmful. "-": it is left out.
 * SPEC 11.8
 */
static void the_list_always_has_half_of_the_relays(void **state)
{
	static const char *const cases[][2] = {{"TH", "T-"}, {"TN", "T-"}, {"NN", "NN"}, {"NH", "N-"},
	        {"HC", "-C"}, {"SC", "SC"}, {"TS", "T-"}, {"HH", "HH"}, {"HHC", "H-C"}, {"H", "H"},
	        {"TNN", "TNN"}, {"THC", "T-C"}, {"THH", "TH-"}, {"TTHH", "TT--"}, {"HHTCN", "--TCN"}};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		static const char initials[] = "TNCSH";
		struct candidate candidates[CARD_SELECTED_MAX];
		unsigned count = (unsigned)strlen(cases[i][0]);

		for (unsigned k = 0; k < count; k++)
			candidates[k].standing = (enum standing)(strchr(initials, cases[i][0][k]) - initials);
		published_list_choose(candidates, count);
		for (unsigned k = 0; k < count; k++)
			assert_int_equal(candidates[k].is_listed, cases[i][1][k] != '-');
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

UNIT_MAIN(CLUSTER_TEST(a_friend_that_sends_no_canaries_gets_no_turn),
        CLUSTER_TEST(each_relay_is_proven_by_a_canary_to_the_domain),
        CLUSTER_TEST(a_relay_that_refuses_is_withdrawn_and_both_hear_why),
        CLUSTER_TEST(a_relay_that_gets_no_connection_is_not_sent_to_its_log),
        CLUSTER_TEST(a_broken_relay_is_tested_at_once_at_a_new_address),
        CLUSTER_TEST(a_relay_whose_mta_was_down_does_not_blame_its_firewall),
        CLUSTER_TEST(a_canary_counts_only_under_its_relays_certificate),
        CLUSTER_TEST(a_flood_of_made_up_and_old_tokens_withdraws_no_relay),
        CLUSTER_TEST(greylisting_is_waited_for_but_not_for_ever),
        CLUSTER_TEST(a_withdrawn_relay_is_red_while_a_name_server_still_has_it),
        CLUSTER_TEST(if_all_relays_fail_all_stay_and_the_status_is_red),
        CLUSTER_TEST(a_relay_that_bounces_mail_does_not_return_when_the_other_is_down),
        CLUSTER_TEST(a_relay_that_refuses_only_us_stays_when_the_other_is_down),
        CLUSTER_TEST(one_friend_alone_cannot_have_a_relay_withdrawn),
        STOPPED_CLUSTER_TEST(a_relay_that_nobody_can_test_is_published_as_untested),
        STOPPED_CLUSTER_TEST(without_any_port_25_the_mx_can_still_be_set),
        cmocka_unit_test(one_lost_report_does_not_withdraw_a_relay_that_nobody_can_test),
        CLUSTER_TEST(nothing_is_withdrawn_while_our_own_server_is_down),
        STOPPED_CLUSTER_TEST(the_mx_is_asked_for_only_after_the_path_is_proven),
        CLUSTER_TEST(without_a_store_the_list_of_the_last_card_is_adopted),
        CLUSTER_TEST(a_relay_that_stops_serving_loses_its_adopted_place),
        CLUSTER_TEST(a_relay_that_brings_only_canaries_is_named),
        CLUSTER_TEST(a_friend_can_have_us_write_only_to_its_own_relays_and_domains),
        T(the_list_always_has_half_of_the_relays), T(the_token_is_found_at_the_start_of_any_line))
