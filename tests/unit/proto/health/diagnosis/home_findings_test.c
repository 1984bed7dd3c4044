/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for findings from the replies and queue of luz's mail server (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/health/diagnosis/home_findings.h"
#include "proto/ingress/failure_streaks.h"
#include "tests/unit/support/cluster.h"

static struct node *const luz = &cluster.nodes[LUZ];

static void expect(const char *code, enum evidence_state state)
{
	struct node_view view;

	cluster_run(5);
	view = cluster_view(LUZ);
	cluster_assert_finding(&view.domains[0].diagnosis, code);
	assert_int_equal(view.domains[0].state, state);
}

static void answer_message(struct exchange_result result)
{
	failure_streaks_record(&luz->ingress.report.streaks, &(struct envelope){.size = 0}, &result,
	        cluster.now.wall_ms / 1000);
}

/* Records the server's reply to a message from the sender and the client with these numbers. */
static void answer_sender(uint8_t sender, uint8_t client, struct exchange_result result, int64_t age_s)
{
	struct envelope envelope = {
	        .origin.address = {ADDRESS_V4_BYTES, {192, 0, 2, client}}, .domain = "luz.test"};

	snprintf(envelope.sender, sizeof envelope.sender, "%d@far.test", sender);
	failure_streaks_record(
	        &luz->ingress.report.streaks, &envelope, &result, cluster.now.wall_ms / 1000 - age_s);
}

static void set_queue(enum deferral deferral, const char *reason)
{
	luz->queued.count = 1;
	luz->queued.oldest_s = cluster.now.wall_ms / 1000;
	luz->queued.deferral = deferral;
	luz->queued.reason = text_reason(reason);
}

static void reports_repeated_deferrals_until_message_is_accepted(void **state)
{
	const struct exchange_result deferred = {.step = STEP_RCPT, .code = 450};

	(void)state;
	for (uint8_t retry = 0; retry < STREAK_UNTESTED_THRESHOLD; retry++)
		answer_sender(0, retry / 2, deferred, 0);
	assert_warnings(LUZ, "");
	cluster_wait(300);
	answer_sender(1, 1, deferred, 0);
	expect("ok", EVIDENCE_VERIFIED);
	assert_non_null(cluster_warning(LUZ, FINDING_MTA_REJECTS_MESSAGES));
	for (uint8_t i = 2; i < STREAK_UNTESTED_THRESHOLD; i++)
		answer_sender(i, i, deferred, 0);
	expect("mta_rejects_messages", EVIDENCE_UNTESTED);
	luz->ingress.report.occupant.connections = 20;
	expect("mta_rejects_messages/occupied", EVIDENCE_UNTESTED);
	answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 250});
	expect("ok", EVIDENCE_VERIFIED);
}

static void warns_only_if_several_senders_retry_in_vain_for_hours(void **state)
{
	static const struct {
		unsigned senders, hours;
		bool changes_sender, changes_client, is_after_data, warns;
	} cases[] = {
	        {3, 2, .warns = true},
	        {3, 2, .changes_client = true, .is_after_data = true, .warns = true},
	        {3, 1, .warns = false},         /* slow greylisting */
	        {3, 9, .changes_client = true}, /* greylisting of large providers */
	        {9, 9, .changes_sender = true}, /* spam, which is never retried */
	        {2, 9, .warns = false},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		const struct exchange_result deferred = {
		        .step = cases[i].is_after_data ? STEP_MESSAGE : STEP_RCPT, .code = 451};

		answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 250});
		for (unsigned attempt = 0; attempt < (cases[i].hours + 1) * cases[i].senders; attempt++) {
			int64_t hours_ago = cases[i].hours - attempt / cases[i].senders;
			struct envelope envelope = {.origin.address.length = ADDRESS_V4_BYTES};

			envelope.sender[0] =
			        (char)('!' +
			                (cases[i].changes_sender ? attempt : attempt % cases[i].senders));
			envelope.origin.address.bytes[2] = (uint8_t)(cases[i].changes_client ? attempt : 0);
			failure_streaks_record(&luz->ingress.report.streaks, &envelope, &deferred,
			        cluster.now.wall_ms / 1000 - hours_ago * 3600);
		}
		cluster_run(5);
		assert_int_equal(cluster_warning(LUZ, FINDING_MTA_DEFERS) != NULL, cases[i].warns);
	}
}

static void overloaded_server_is_not_reported_as_down(void **state)
{
	struct ingress_status *report = &luz->ingress.report;
	struct finding diagnosis;

	(void)state;
	report->occupant.connections = 20;
	expect("ok", EVIDENCE_VERIFIED);
	report->server = SERVER_STATE_DEFERS;
	expect("mta_defers/occupied", EVIDENCE_BROKEN);
	assert_memory_equal(cluster_view(LUZ).domains[0].diagnosis.member, luz->person.key, KEY_SIZE);
	report->server = SERVER_STATE_DOWN;
	memcpy(report->occupant.relay, cluster.nodes[ANA].person.key, KEY_SIZE);
	expect("mta_defers/occupied", EVIDENCE_BROKEN);
	diagnosis = cluster_view(LUZ).domains[0].diagnosis;
	assert_true(diagnosis.count == 20 && memcmp(diagnosis.member, report->occupant.relay, KEY_SIZE) == 0);
	report->occupant.connections = 0;
	expect("mta_down", EVIDENCE_BROKEN);
}

static void ignores_single_deferred_spam(void **state)
{
	(void)state;
	answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 451});
	expect("ok", EVIDENCE_VERIFIED);
}

static void spam_streak_is_never_an_outage_and_expires(void **state)
{
	(void)state;
	for (unsigned i = 0; i < REJECTION_WARNING_THRESHOLD; i++)
		answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 554});
	expect("ok", EVIDENCE_VERIFIED);
	assert_non_null(cluster_warning(LUZ, FINDING_MTA_REJECTS_MESSAGES));
	for (unsigned i = 0; i < 100; i++)
		answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 554});
	expect("mta_rejects_messages/refused", EVIDENCE_UNTESTED);
	for (unsigned i = 0; i < 100; i++)
		answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 451});
	expect("mta_rejects_messages", EVIDENCE_UNTESTED);
	cluster_wait(STREAK_GAP_S);
	expect("ok", EVIDENCE_VERIFIED);
}

static void ignores_unknown_user_rejections(void **state)
{
	(void)state;
	for (unsigned i = 0; i < STREAK_UNTESTED_THRESHOLD; i++)
		answer_message(
		        (struct exchange_result){.step = STEP_RCPT, .code = 550, .is_unknown_user = true});
	expect("ok", EVIDENCE_VERIFIED);
}

static void a_message_that_is_never_tried_is_stuck(void **state)
{
	(void)state;
	set_queue(DEFERRAL_NONE, "");
	expect("ok", EVIDENCE_VERIFIED);
	luz->queued.oldest_s -= QUEUE_STALLED_S;
	expect("mta_queue_stuck", EVIDENCE_BROKEN);
}

static void deliver_message(void)
{
	cluster_wait(60);
	answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 250});
}

static void queue_message(void)
{
	deliver_message();
	luz->stuck.times_s[luz->stuck.count++] = cluster.now.wall_ms / 1000;
}

static void stuck_mail_is_failure_only_if_nothing_is_delivered(void **state)
{
	(void)state;
	set_queue(DEFERRAL_REPLY, "451 4.3.0 Internal error");
	for (unsigned i = 0; i < 20; i++) {
		deliver_message();
		queue_message();
		expect("ok", EVIDENCE_VERIFIED);
	}
	assert_non_null(cluster_warning(LUZ, FINDING_MTA_QUEUE_STUCK));
	queue_message();
	expect("mta_queue_stuck", EVIDENCE_BROKEN);
	set_queue(DEFERRAL_HELD, "");
	expect("mta_queue_stuck/held", EVIDENCE_BROKEN);
	deliver_message();
	expect("ok", EVIDENCE_VERIFIED);
	assert_non_null(cluster_warning(LUZ, FINDING_MTA_QUEUE_HELD));
}

static void queued_mail_for_root_is_not_a_delivery(void **state)
{
	(void)state;
	set_queue(DEFERRAL_HELD, "");
	queue_message();
	queue_message();
	deliver_message();
	luz->others = (struct message_times){{cluster.now.wall_ms / 1000 - 1}, 1};
	expect("mta_queue_stuck/held", EVIDENCE_BROKEN);
	deliver_message();
	expect("ok", EVIDENCE_VERIFIED);
}

static void one_message_reveals_a_dead_filter(void **state)
{
	(void)state;
	queue_message();
	set_queue(DEFERRAL_CONNECTION, "maildir delivery failed: Permission denied");
	expect("ok", EVIDENCE_VERIFIED);
	set_queue(DEFERRAL_CONNECTION, "connect to 127.0.0.1[127.0.0.1]:10024: Connection refused");
	expect("mta_queue_stuck", EVIDENCE_BROKEN);
	deliver_message();
	expect("ok", EVIDENCE_VERIFIED);
}

static void reports_server_that_holds_all_direct_mail(void **state)
{
	int64_t now_s = cluster.now.wall_ms / 1000;

	(void)state;
	set_queue(DEFERRAL_HELD, "");
	luz->stuck = (struct message_times){{now_s - 100, now_s}, 2};
	expect("mta_queue_held", EVIDENCE_UNTESTED);
	cluster_wait(QUEUE_STALLED_S);
	deliver_message();
	expect("ok", EVIDENCE_VERIFIED);
}

static void streak_outlasts_postfix_retry_interval(void **state)
{
	struct streak streak = {.count = 6, .last_s = 1};

	(void)state;
	assert_int_equal(streak_count(&streak, 4300), 6);
}

static void a_full_mailbox_is_only_a_warning(void **state)
{
	(void)state;
	queue_message();
	queue_message();
	set_queue(DEFERRAL_REPLY, "452 4.2.2 Quota exceeded");
	expect("ok", EVIDENCE_VERIFIED);
	assert_non_null(cluster_warning(LUZ, FINDING_MTA_QUEUE_STUCK));
	set_queue(DEFERRAL_REPLY, "451 4.5.0 Error in processing");
	expect("mta_queue_stuck", EVIDENCE_BROKEN);
}

static void untested_check_is_reported_but_does_not_mask_failure(void **state)
{
	(void)state;
	luz->queue_job_fails = true;
	cluster_run(3);
	assert_true(cluster_view(LUZ).check_round->is_pending[TEST_SERVER]);
	cluster_wait(5);
	assert_false(cluster_view(LUZ).check_round->is_pending[TEST_SERVER]);
	expect("mta_queue_unknown", EVIDENCE_UNTESTED);
	assert_int_equal(cluster_view(LUZ).health.state, HEALTH_UNTESTED);
	cluster.world.mx[0] = cluster_mx(10, ANA, "");
	expect("mx_wrong_name/other_member", EVIDENCE_BROKEN);
}

static void reports_mail_stuck_at_local_relay(void **state)
{
	(void)state;
	luz->settings.has_relay_queue = true;
	cluster_configure(LUZ);
	expect("ok", EVIDENCE_VERIFIED);
	luz->home_status = HOME_WRONG_KEY;
	cluster_run(20);
	expect("own_relay_stuck", EVIDENCE_BROKEN);
	assert_null(cluster_warning(LUZ, FINDING_FRIEND_HOME_DOWN));
	luz->home_status = HOME_GOOD;
	expect("ok", EVIDENCE_VERIFIED);

	strcpy(luz->settings.home_server.host, "mail.example"); /* so only the relay's queue is listed */
	cluster_configure(LUZ);
	set_queue(DEFERRAL_CONNECTION, "Connection refused");
	luz->queued.oldest_s -= QUEUE_STALLED_S;
	expect("ok", EVIDENCE_VERIFIED); /* the backlog of that outage */
	cluster_wait(QUEUE_STALLED_S);
	expect("own_relay_stuck", EVIDENCE_BROKEN);
	assert_int_equal(cluster_view(LUZ).queued_messages, 0); /* counts only friends' mail */
	set_queue(DEFERRAL_REPLY, "451 4.3.0 Try again");
	expect("ok", EVIDENCE_VERIFIED);
	assert_null(cluster_warning(LUZ, FINDING_MTA_DEFERS));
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

static void an_hourly_probe_is_enough_to_stay_verified(void **state)
{
	struct node_view view;
	unsigned warnings = cluster_view(LUZ).warning_count;

	(void)state;
	luz->probe_age_s = 3700;
	cluster_wait(3700);
	view = cluster_view(LUZ);
	assert_int_equal(view.domains[0].state, EVIDENCE_VERIFIED);
	assert_int_equal(view.domains[0].stages[STAGE_MTA].state, EVIDENCE_VERIFIED);
	assert_int_equal(view.warning_count, warnings);
}

static void set_primary_mx(enum mx_host_status status)
{
	cluster.world.mx[0] = (struct mx_record){5, "mail.luz.test"};
	cluster.world.mx[1] = cluster_mx(10, LUZ, "");
	cluster.world.mx_host = (struct audited_host){"mail.luz.test", 5, .status = status,
	        .addresses = {luz->settings.public4}, .address_count = 1};
	cluster_run(60);
}

static void ignores_retries_at_a_backup_mx_unless_the_primary_is_down(void **state)
{
	const struct exchange_result deferred = {.step = STEP_RCPT, .code = 450};

	(void)state;
	for (uint8_t i = 0; i < STREAK_UNTESTED_THRESHOLD; i++) {
		answer_sender(i, i, deferred, RETRY_STUCK_S);
		answer_sender(i, i, deferred, 0);
	}
	set_primary_mx(MX_HOST_OURS);
	expect("ok", EVIDENCE_VERIFIED);
	assert_null(cluster_warning(LUZ, FINDING_MTA_DEFERS));
	set_primary_mx(MX_HOST_UNREACHABLE);
	assert_non_null(cluster_warning(LUZ, FINDING_MTA_DEFERS));
	luz->is_port25_blocked = true;
	cluster_run(60);
	assert_null(cluster_warning(LUZ, FINDING_MTA_DEFERS));

	luz->settings.relay = true; /* the primary MX is now her own relay */
	cluster_configure(LUZ);
	set_primary_mx(MX_HOST_OURS);
	assert_non_null(cluster_warning(LUZ, FINDING_MTA_DEFERS));
}

static const struct exchange_result server_error = {
        .step = STEP_MESSAGE, .code = 554, .is_server_error = true};

static void server_errors_for_unrelated_senders_alert_until_mail_is_accepted(void **state)
{
	(void)state;
	for (uint8_t i = 0; i < SERVER_ERRORS_THRESHOLD; i++) {
		expect("ok", EVIDENCE_VERIFIED);
		answer_sender(i, i, server_error, 2 * STREAK_GAP_S); /* a quiet domain */
	}
	answer_sender(9, 9, (struct exchange_result){.step = STEP_RCPT, .code = 554}, 0);
	expect("mta_internal_error", EVIDENCE_UNTESTED);
	cluster_raise_alert(LUZ, FINDING_MTA_INTERNAL_ERROR);
	luz->ingress.report.streaks.errors.last_s -= ERROR_GAP_S;
	expect("ok", EVIDENCE_VERIFIED);
	answer_sender(8, 8, server_error, 0); /* starts a new series */
	expect("ok", EVIDENCE_VERIFIED);
	assert_false(cluster_resolves(LUZ, FINDING_MTA_INTERNAL_ERROR));
	deliver_message();
	assert_true(cluster_resolves(LUZ, FINDING_MTA_INTERNAL_ERROR));
}

static void ignores_server_errors_for_one_source_or_at_a_backup_mx(void **state)
{
	(void)state;
	for (uint8_t i = 0; i <= SERVER_ERRORS_THRESHOLD; i++) {
		answer_sender(i, 0, server_error, 0);
		answer_sender(0, i, server_error, 0);
	}
	expect("ok", EVIDENCE_VERIFIED);
	set_primary_mx(MX_HOST_OURS);
	for (uint8_t i = 0; i < 2 * SERVER_ERRORS_MAX; i++)
		answer_sender(i, i, server_error, 0);
	expect("ok", EVIDENCE_VERIFIED);
	assert_null(cluster_warning(LUZ, FINDING_MTA_INTERNAL_ERROR));
}

/* Stops or starts luz's Postfix. Her meshd sees the port close, but a port proxy may hide that it opens. */
static void set_server_running(bool is_running)
{
	luz->queue_job_fails = !is_running;
	for (enum node_index node = 0; node < NODES; node++)
		cluster.nodes[node].home_status = is_running ? HOME_GOOD : HOME_TEMPFAIL;
	if (!is_running) {
		luz->probe_age_s = 30;
		core_server_hint(luz->core, cluster.now, false);
	}
	cluster_wait(2); /* until the ingress has probed */
	luz->probe_age_s = 0;
	luz->ingress.report.server = is_running ? SERVER_STATE_OK : SERVER_STATE_DOWN;
}

static unsigned alerts_sent;

static void count_alerts(enum node_index node, struct job_result *result)
{
	alerts_sent += node == LUZ && result->type == JOB_ALERT;
}

static void enable_alerts(void)
{
	strcpy(luz->settings.alert_command, "/bin/true");
	cluster_configure(LUZ);
	cluster_run(120);
	cluster.tamper = count_alerts;
	alerts_sent = 0;
	memset(luz->events, 0, sizeof luz->events);
}

static void a_short_stop_is_one_problem_and_one_recovery(void **state)
{
	(void)state;
	enable_alerts();
	/* Each round meets the polling intervals at a different point. */
	for (unsigned round = 1; round <= 30; round++) {
		set_server_running(false);
		cluster_wait(7 * round);
		set_server_running(true);
		cluster_wait(400);
		assert_int_equal(luz->events[EVENT_HEALTH_FAILED], round);
		assert_int_equal(luz->events[EVENT_HEALTH_OK], round);
	}
	assert_int_equal(luz->events[EVENT_WARNING_RAISED], 0);
	assert_int_equal(alerts_sent, 0);
}

static void outage_with_greylisting_and_junk_sends_one_alert_and_one_recovery(void **state)
{
	enum { BACKLOG = 12, JUNK = 0 };
	const struct exchange_result deferred = {.step = STEP_RCPT, .code = 450};
	struct queue_stats *queued = &cluster.nodes[EVA].queued;

	(void)state;
	enable_alerts();
	set_server_running(false);
	*queued = (struct queue_stats){
	        .domain = "luz.test", .count = BACKLOG, .deferral = DEFERRAL_REPLY, .reply_code = 421};
	queued->oldest_s = cluster.now.wall_ms / 1000;
	cluster_wait(3600);
	assert_int_equal(alerts_sent, 1);

	set_server_running(true);
	queued->reply_code = 450;
	for (unsigned sender = 0; sender < BACKLOG; sender++)
		answer_sender((uint8_t)sender, 1, deferred, 0);
	cluster_wait(420);
	answer_message((struct exchange_result){.step = STEP_MESSAGE, .code = 250});
	queued->count = 1;
	for (unsigned retry = 0; retry < STREAK_UNTESTED_THRESHOLD; retry++) {
		answer_sender(JUNK, 1, deferred, 0);
		cluster_wait(1000);
	}
	expect("ok", EVIDENCE_VERIFIED);
	assert_warnings(LUZ, "");
	assert_int_equal(alerts_sent, 2);
	assert_int_equal(luz->events[EVENT_ALERT_CLEARED], 1);
}

static void relays_get_a_moment_to_notice_a_recovery(void **state)
{
	(void)state;
	set_server_running(false);
	cluster_wait(120);
	luz->queue_job_fails = false;
	luz->ingress.report.server = SERVER_STATE_OK;
	expect("pending", EVIDENCE_UNTESTED);
	cluster_wait(20);
	expect("home_unreachable", EVIDENCE_BROKEN);
}

UNIT_MAIN(CLUSTER_TEST(warns_only_if_several_senders_retry_in_vain_for_hours),
        CLUSTER_TEST(reports_repeated_deferrals_until_message_is_accepted),
        CLUSTER_TEST(overloaded_server_is_not_reported_as_down), CLUSTER_TEST(ignores_single_deferred_spam),
        CLUSTER_TEST(spam_streak_is_never_an_outage_and_expires),
        CLUSTER_TEST(ignores_unknown_user_rejections), CLUSTER_TEST(a_message_that_is_never_tried_is_stuck),
        CLUSTER_TEST(stuck_mail_is_failure_only_if_nothing_is_delivered),
        CLUSTER_TEST(queued_mail_for_root_is_not_a_delivery), CLUSTER_TEST(one_message_reveals_a_dead_filter),
        CLUSTER_TEST(reports_server_that_holds_all_direct_mail),
        CLUSTER_TEST(streak_outlasts_postfix_retry_interval), CLUSTER_TEST(a_full_mailbox_is_only_a_warning),
        CLUSTER_TEST(untested_check_is_reported_but_does_not_mask_failure),
        CLUSTER_TEST(reports_mail_stuck_at_local_relay),
        CLUSTER_TEST(an_hourly_probe_is_enough_to_stay_verified),
        CLUSTER_TEST(a_check_waits_for_a_new_probe_of_the_server),
        CLUSTER_TEST(ignores_retries_at_a_backup_mx_unless_the_primary_is_down),
        CLUSTER_TEST(server_errors_for_unrelated_senders_alert_until_mail_is_accepted),
        CLUSTER_TEST(ignores_server_errors_for_one_source_or_at_a_backup_mx),
        CLUSTER_TEST(a_short_stop_is_one_problem_and_one_recovery),
        CLUSTER_TEST(outage_with_greylisting_and_junk_sends_one_alert_and_one_recovery),
        CLUSTER_TEST(relays_get_a_moment_to_notice_a_recovery))
