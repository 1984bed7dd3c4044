/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * How luz interprets ingress status reports, in a healthy mesh (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/ingress/full_mailboxes.h"
#include "tests/unit/support/cluster.h"

static struct node *const luz = &cluster.nodes[LUZ];
static struct ingress_status *const report = &cluster.nodes[LUZ].ingress.report;

/* Waits for the next report, asserts that the diagnosis is `code`, and returns it. */
static const struct finding *expect(const char *code)
{
	const struct finding *diagnosis;

	cluster_wait(21);
	diagnosis = &cluster_view(LUZ).domains[0].diagnosis;
	cluster_assert_finding(diagnosis, code);
	return diagnosis;
}

static void ignores_last_report_from_killed_ingress(void **state)
{
	(void)state;
	luz->ingress.has_listener = false;
	expect("ingress_down");
	luz->ingress.has_listener = true;
	expect("ok");
	luz->ingress_report_age_s = 3 * INGRESS_STATUS_INTERVAL_S;
	expect("ingress_down");
	luz->ingress_report_age_s = -3 * INGRESS_STATUS_INTERVAL_S;
	expect("ingress_down");
}

static void does_not_mistake_other_listener_for_ingress(void **state)
{
	(void)state;
	report->is_listening = false;
	snprintf(report->listen_reason.text, REASON_SIZE, "Address already in use");
	assert_string_equal(expect("ingress_down")->reason.text, "Address already in use");
}

static unsigned flushes;

static void count_flushes(enum node_index node, struct job_result *result)
{
	flushes += node == EVA && result->type == JOB_FLUSH;
}

/* Returns true if eva flushes her queue within `seconds`. */
static bool is_flushed_within(unsigned seconds)
{
	flushes = 0;
	cluster.tamper = count_flushes;
	cluster_wait(seconds);
	return flushes > 0;
}

/* SPEC 9.12 */
static void relays_retry_after_rescue_ends(void **state)
{
	(void)state;
	cluster.nodes[EVA].queued.count = 1;
	report->is_listening = false;
	report->listen_reason = failure_reason(FAILURE_RESCUE_RUNNING);
	assert_int_equal(expect("ingress_down")->reason.failure, FAILURE_RESCUE_RUNNING);
	cluster_wait(120);
	assert_false(is_flushed_within(60));
	report->is_listening = true;
	report->listen_reason = NO_REASON;
	assert_true(is_flushed_within(10));
	assert_false(is_flushed_within(120));
}

/* SPEC 9.12 */
static void mail_deferred_by_rescue_is_flushed(void **state)
{
	struct queue_stats *queued = &cluster.nodes[EVA].queued;

	(void)state;
	queued->count = 1;
	queued->deferral = DEFERRAL_REPLY;
	queued->reply_code = 451;
	queued->reason = text_reason("451 4.3.2 Kept in the queue during meshctl rescue");
	assert_true(is_flushed_within(120));
	queued->reason = text_reason("451 4.3.2 Greylisted");
	cluster_wait(120);
	assert_false(is_flushed_within(120));
}

static void server_is_healthy_only_if_it_accepts_postmaster(void **state)
{
	(void)state;
	report->server = SERVER_STATE_UNKNOWN;
	expect("pending");
	report->server = SERVER_STATE_DOWN;
	expect("mta_down");
	report->server = SERVER_STATE_NO_POSTMASTER;
	assert_string_equal(expect("mta_no_postmaster")->host, "luz.test");
	report->server = SERVER_STATE_OK;
	report->visibility = CLIENT_NO_RULE;
	expect("ingress_down/no_rule");
	report->visibility = CLIENT_REWRITTEN;
	expect("client_rewritten");
	report->visibility = CLIENT_PROXIED;
	expect("client_hidden_by_proxy");
	report->visibility = CLIENT_BLOCKED;
	expect("client_blocked");
	report->visibility = CLIENT_VISIBLE;
	report->domains =
	        (struct checked_domain[]){{{"art.test"}, .is_rejected = true}, {.domain = {"luz.test"}}};
	report->domain_count = 1;
	expect("pending");
	report->domain_count = 2;
	expect("ok");
	report->domains[1].is_rejected = true;
	assert_string_equal(expect("mta_no_postmaster")->host, "luz.test");
}

static void only_relays_need_mta_on_vpn_address(void **state)
{
	(void)state;
	luz->mta_is_down = true;
	cluster_run(20);
	expect("ok");
	assert_null(cluster_warning(LUZ, FINDING_RELAY_MTA_DOWN));
	luz->settings.relay = true;
	cluster_configure(LUZ);
	cluster_wait(1);
	assert_non_null(cluster_warning(LUZ, FINDING_RELAY_MTA_DOWN));
}

static void warns_if_server_cannot_see_client_address(void **state)
{
	(void)state;
	report->visibility = CLIENT_HIDDEN;
	expect("ok");
	assert_null(cluster_warning(LUZ, FINDING_CLIENT_HIDDEN_REMOTE));
	assert_null(cluster_warning(LUZ, FINDING_OPEN_RELAY));
	report->open_relay = (struct address){ADDRESS_V4_BYTES, {203, 0, 113, 5}};
	expect("ok");
	assert_int_equal(cluster_warning(LUZ, FINDING_OPEN_RELAY)->address.bytes[3], 5);
	report->visibility = CLIENT_REMOTE;
	expect("ok");
	assert_non_null(cluster_warning(LUZ, FINDING_CLIENT_HIDDEN_REMOTE));
}

static void warns_only_if_quarantine_is_full(void **state)
{
	(void)state;
	report->quarantine_count = 7;
	expect("ok");
	assert_null(cluster_warning(LUZ, FINDING_QUARANTINE_FULL));
	report->quarantine_limit = QUARANTINE_LIMIT_SIZE;
	expect("ok");
	assert_int_equal(cluster_warning(LUZ, FINDING_QUARANTINE_FULL)->count, 7);
	assert_null(cluster_warning(LUZ, FINDING_QUARANTINE_FULL)->detail);
	report->quarantine_limit = QUARANTINE_LIMIT_DISK;
	expect("ok");
	assert_string_equal(cluster_warning(LUZ, FINDING_QUARANTINE_FULL)->detail, "disk");
}

static void names_full_mailboxes_while_their_mail_is_retried(void **state)
{
	struct full_mailboxes *mailboxes = &report->full_mailboxes;
	int64_t now_s = cluster.now.wall_ms / 1000;

	(void)state;
	for (char user[] = "a@luz.test"; user[0] < 'a' + FULL_MAILBOXES_MAX; user[0]++)
		full_mailboxes_add(mailboxes, user, now_s - FULL_MAILBOX_GAP_S - 1);
	expect("ok");
	assert_null(cluster_warning(LUZ, FINDING_MAILBOX_FULL));
	full_mailboxes_add(mailboxes, "marta@luz.test", now_s);
	full_mailboxes_add(mailboxes, "pepe@luz.test", now_s);
	full_mailboxes_add(mailboxes, "marta@luz.test", now_s);
	expect("ok");
	assert_int_equal(cluster_warning(LUZ, FINDING_MAILBOX_FULL)->count, 2);
	assert_string_equal(
	        cluster_warning(LUZ, FINDING_MAILBOX_FULL)->reason.text, "marta@luz.test, pepe@luz.test");
	full_mailboxes_remove(mailboxes, "marta@luz.test");
	expect("ok");
	assert_string_equal(cluster_warning(LUZ, FINDING_MAILBOX_FULL)->reason.text, "pepe@luz.test");
}

static void sums_daily_message_counts_per_relay(void **state)
{
	static struct relay_count counts[] = {{.day = 1, .messages = 3}, {.day = 2, .messages = 4},
	        {.day = 2, .messages = 5}}; /* the last has local_relay_key */
	const uint8_t *ana = cluster.nodes[ANA].person.key;

	(void)state;
	memcpy(counts[0].key, ana, KEY_SIZE);
	memcpy(counts[1].key, ana, KEY_SIZE);
	report->counts = counts;
	report->count_count = 3;
	expect("ok");
	assert_int_equal(core_view_member(luz->core, luz->person.key).delivered_messages, 5);
	assert_int_equal(core_view_member(luz->core, ana).delivered_messages, 7);
	assert_int_equal(core_view_member(luz->core, cluster.nodes[EVA].person.key).delivered_messages, 0);
}

static bool publisher_sees_luz_as_ipv4_only(void)
{
	return core_view_member(cluster.nodes[ANA].core, luz->person.key).card->is_ipv4_only;
}

static void ipv4_only_card_flag_survives_outage(void **state)
{
	(void)state;
	assert_false(publisher_sees_luz_as_ipv4_only());
	report->accepts_ipv6 = false;
	expect("ok");
	assert_true(publisher_sees_luz_as_ipv4_only());
	luz->ingress.has_listener = false;
	expect("ingress_down");
	assert_true(publisher_sees_luz_as_ipv4_only());
}

static void report_expires_after_two_minutes_but_counters_remain(void **state)
{
	struct settings settings = {.domain_count = 0};
	struct context ctx = {.now = {1, 1000000}, .key = {7}, .settings = &settings};
	struct relay_count count = {.messages = 3};
	struct job_result result = {.ingress = {.has_listener = true,
	                                    .report = {.is_listening = true,
	                                            .server = SERVER_STATE_OK,
	                                            .counts = &count,
	                                            .count_count = 1}}};
	struct ingress_monitor monitor = {.is_known = false};

	(void)state;
	for (int64_t offset_s = -121; offset_s <= 121; offset_s++) {
		bool is_fresh = offset_s >= -120 && offset_s <= 120;

		result.ingress.report.time_s = 1000 + offset_s;
		assert_int_equal(ingress_monitor_on_result(&monitor, &ctx, &result), is_fresh);
		assert_int_equal(ingress_monitor_accepts_mail(&monitor), is_fresh);
	}
	result.ingress.report.time_s = 1000;
	for (enum server_state server = 0; server < SERVER_STATES; server++) {
		result.ingress.report.server = server;
		assert_int_equal(
		        ingress_monitor_on_result(&monitor, &ctx, &result), server == SERVER_STATE_OK);
		assert_int_equal(ingress_monitor_accepts_mail(&monitor),
		        server != SERVER_STATE_UNKNOWN && server != SERVER_STATE_DOWN);
	}
	result.ingress.report.server = SERVER_STATE_OK;
	result.ingress.report.visibility = CLIENT_NO_RULE;
	assert_false(
	        ingress_monitor_on_result(&monitor, &ctx, &result) || ingress_monitor_accepts_mail(&monitor));
	ingress_monitor_on_result(&monitor, &ctx, &(struct job_result){.reason.text = "why"});
	assert_true(reason_is_set(&monitor.reason) && ingress_monitor_count(&monitor, ctx.key) == 3);
	ingress_monitor_fini(&monitor);
}

UNIT_MAIN(CLUSTER_TEST(ignores_last_report_from_killed_ingress),
        CLUSTER_TEST(does_not_mistake_other_listener_for_ingress),
        CLUSTER_TEST(relays_retry_after_rescue_ends), CLUSTER_TEST(mail_deferred_by_rescue_is_flushed),
        CLUSTER_TEST(server_is_healthy_only_if_it_accepts_postmaster),
        CLUSTER_TEST(only_relays_need_mta_on_vpn_address),
        CLUSTER_TEST(warns_if_server_cannot_see_client_address),
        CLUSTER_TEST(warns_only_if_quarantine_is_full), CLUSTER_TEST(sums_daily_message_counts_per_relay),
        CLUSTER_TEST(names_full_mailboxes_while_their_mail_is_retried),
        CLUSTER_TEST(ipv4_only_card_flag_survives_outage),
        T(report_expires_after_two_minutes_but_counters_remain))
