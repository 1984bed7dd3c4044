/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What luz concludes from her server's replies to real messages, and from its queue (cluster.h).
 */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "proto/health/home_findings.h"
#include "proto/ingress/streaks.h"
#include "tests/unit/cluster.h"

static struct node *const luz = &cluster.nodes[LUZ];

static void expect(const char *code, enum evidence_state state)
{
	struct node_view view;

	cluster_run(5);
	view = cluster_view(LUZ);
	assert_string_equal(finding_type(view.domains[0].diagnosis.code)->name, code);
	assert_int_equal(view.domains[0].state, state);
}

static void answer_message(struct exchange_result result)
{
	streaks_record(&luz->ingress.report.streaks, &result, true, cluster.now.wall_ms / 1000);
}

static void set_queue(enum deferral deferral, const char *reason)
{
	luz->queued.count = 1;
	luz->queued.oldest_s = cluster.now.wall_ms / 1000;
	luz->queued.deferral = deferral;
	snprintf(luz->queued.reason, REASON_SIZE, "%s", reason);
}

static void deferrals_are_an_outage_when_they_outlast_greylisting(void **state)
{
	const struct exchange_result deferred = {.step = STEP_MESSAGE, .code = 451};

	(void)state;
	cluster.nodes[ANA].queued.count = 1;
	answer_message(deferred);
	expect("mta_deferred_last", EVIDENCE_UNTESTED);
	cluster_wait(DEFERRALS_BROKEN_S);
	answer_message(deferred);
	expect("mta_defers_messages", EVIDENCE_BROKEN);
	answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 250});
	expect("ok", EVIDENCE_PROVEN);
}

static void a_fault_is_an_outage_at_once_and_until_no_message_is_left(void **state)
{
	(void)state;
	answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 451, .is_system_fault = true});
	expect("mta_defers_messages", EVIDENCE_BROKEN);
	cluster_wait(200);
	expect("ok", EVIDENCE_PROVEN);
}

static void a_domain_whose_postmaster_is_refused_too_is_an_outage(void **state)
{
	const struct exchange_result refused = {.step = STEP_RCPT, .code = 550, .is_unknown_user = true};

	(void)state;
	streaks_record(&luz->ingress.report.streaks, &refused, false, cluster.now.wall_ms / 1000);
	expect("mta_defers_messages", EVIDENCE_BROKEN);
}

static void replies_about_addresses_prove_nothing(void **state)
{
	(void)state;
	for (unsigned i = 0; i < REFUSALS_SUSPECT; i++) {
		answer_message((struct exchange_result){.step = STEP_RCPT, .code = 450});
		answer_message(
		        (struct exchange_result){.step = STEP_RCPT, .code = 550, .is_unknown_user = true});
	}
	expect("ok", EVIDENCE_PROVEN);
}

static void a_message_that_is_never_tried_is_stuck(void **state)
{
	(void)state;
	set_queue(DEFERRAL_NONE, "");
	expect("ok", EVIDENCE_PROVEN);
	luz->queued.oldest_s -= QUEUE_STALLED_S;
	expect("mta_queue_stuck", EVIDENCE_BROKEN);
}

static void a_full_mailbox_is_only_a_warning(void **state)
{
	(void)state;
	set_queue(DEFERRAL_REPLY, "452 4.2.2 Quota exceeded");
	expect("ok", EVIDENCE_PROVEN);
	assert_non_null(cluster_warning(LUZ, FINDING_MAILBOX_DEFERS));
	set_queue(DEFERRAL_REPLY, "451 4.5.0 Error in processing");
	expect("mta_queue_stuck", EVIDENCE_BROKEN);
}

static void an_untested_part_is_not_green_and_hides_no_broken_one(void **state)
{
	(void)state;
	luz->queue_job_fails = true;
	expect("mta_queue_unknown", EVIDENCE_UNTESTED);
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_UNTESTED);
	cluster.world.mx[0] = cluster_mx(10, ANA, "");
	expect("mx_other_member", EVIDENCE_BROKEN);
}

static void mail_that_the_own_relay_does_not_deliver_is_not_green(void **state)
{
	(void)state;
	luz->settings.has_relay_queue = true;
	cluster_configure(LUZ);
	expect("ok", EVIDENCE_PROVEN);
	luz->home_status = HOME_WRONG_KEY;
	cluster_run(20);
	expect("own_relay_stuck", EVIDENCE_BROKEN);
	assert_null(cluster_warning(LUZ, FINDING_FRIEND_HOME_DOWN));
	luz->home_status = HOME_GOOD;
	expect("ok", EVIDENCE_PROVEN);

	strcpy(luz->settings.home_server.host, "mail.example"); /* so only the relay's queue is listed */
	cluster_configure(LUZ);
	set_queue(DEFERRAL_CONNECTION, "Connection refused");
	luz->queued.oldest_s -= QUEUE_STALLED_S;
	expect("own_relay_stuck", EVIDENCE_BROKEN);
	assert_int_equal(cluster_view(LUZ).queued_messages, 0); /* for friends */
	set_queue(DEFERRAL_REPLY, "451 4.3.0 Try again");
	expect("ok", EVIDENCE_PROVEN);
	assert_non_null(cluster_warning(LUZ, FINDING_MESSAGES_REFUSED));
}

static void a_check_waits_for_a_new_probe_of_the_server(void **state)
{
	(void)state;
	luz->probe_age_s = 30;
	cluster_run(20);
	assert_true(cluster_view(LUZ).check_round->is_pending[TEST_SERVER]);
	cluster_wait(15);
	assert_false(cluster_view(LUZ).check_round->is_pending[TEST_SERVER]);
}

UNIT_MAIN(CLUSTER_TEST(deferrals_are_an_outage_when_they_outlast_greylisting),
        CLUSTER_TEST(a_fault_is_an_outage_at_once_and_until_no_message_is_left),
        CLUSTER_TEST(a_domain_whose_postmaster_is_refused_too_is_an_outage),
        CLUSTER_TEST(replies_about_addresses_prove_nothing),
        CLUSTER_TEST(a_message_that_is_never_tried_is_stuck), CLUSTER_TEST(a_full_mailbox_is_only_a_warning),
        CLUSTER_TEST(an_untested_part_is_not_green_and_hides_no_broken_one),
        CLUSTER_TEST(mail_that_the_own_relay_does_not_deliver_is_not_green),
        CLUSTER_TEST(a_check_waits_for_a_new_probe_of_the_server))
