/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the operator and the postmaster receive when the home's own Internet connection fails. These tests run
 * whole cores, because the order in which their evidence expires and returns is what matters.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/cluster.h"

enum { MINUTE = 60, HOUR = 3600, DETECTION_S = 90 };

static struct node *const luz = &cluster.nodes[LUZ];

static struct world {
	bool is_dns_down, is_mail_blocked, has_second_link, has_dns_cache;
	char operator[512], postmaster[512]; /* each message as "KIND SUBJECT; " */
	struct offline_period period;        /* in the operator's latest message */
} world;

/* Like meshctl, reads a domain as its current diagnosis. */
static void receive(char inbox[512], const struct alert_request *alert)
{
	const char *subject = alert->subjects.count > 0 ? alert->subjects.names[0] : "-";
	size_t length = strlen(inbox);

	if (alert->kind == ALERT_FIRING && alert->offline.outages > 0)
		subject = "report";
	else if (alert->kind == ALERT_FIRING && strcmp(subject, "luz.test") == 0)
		subject = finding_type(core_view_node(luz->core).domains[0].diagnosis.code)->name;
	snprintf(inbox + length, 512 - length, "%s %s; ", alert_kind_names[alert->kind], subject);
}

/* Follows the contract of struct alert_request. */
static void send_alert(const struct alert_request *alert, struct job_result *result)
{
	bool is_local = alert->kind == ALERT_RESOLVED && alert->wants_local_copy;
	bool can_leave = world.has_second_link || (!world.is_mail_blocked && !alert->is_offline);

	if (is_local || !settings_have_alert_destination(&luz->settings)) {
		receive(world.postmaster, alert);
		return;
	}
	if (alert->wants_local_copy || (can_leave && alert->kind == ALERT_RESOLVED))
		receive(world.postmaster, alert);
	if (can_leave) {
		receive(world.operator, alert);
		world.period = alert->offline;
	} else {
		job_result_fail(result, JOB_ERROR_FAILED,
		        failure_reason(alert->wants_local_copy ? FAILURE_POSTMASTER_ONLY : FAILURE_NO_MX));
	}
}

/* Only the resolver answers, as with a cache or a firewall. */
static void silence_name_servers(struct domain_audit *audit)
{
	audit->security = DELEGATION_UNKNOWN;
	audit->resolver_answers = true;
	for (unsigned i = 0; i < audit->server_count; i++) {
		audit->servers[i].has_answered = false;
		audit->servers[i].record_count = 0;
	}
}

static void answer_job(enum node_index node, struct job_result *result)
{
	if (node != LUZ)
		return;
	if (result->type == JOB_ALERT)
		send_alert(&cluster.request->alert, result);
	else if (world.is_dns_down && world.has_dns_cache && result->type == JOB_DOMAIN_AUDIT)
		silence_name_servers(&result->domain_audit);
	else if (world.is_dns_down && !world.has_dns_cache &&
	         job_types[result->type].task.lane == LANE_NAME_SERVERS)
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(FAILURE_NO_SYSTEM_RESOLVER));
}

static void start(const char *alert_to)
{
	world = (struct world){};
	cluster.tamper = answer_job;
	luz->settings.first_domain = (struct domain_name){"luz.test"};
	snprintf(luz->settings.alert_to, sizeof luz->settings.alert_to, "%s", alert_to);
	cluster_configure(LUZ);
	cluster_wait(HOUR);
	world = (struct world){};
}

static void set_friends_down(bool is_down)
{
	cluster.nodes[ANA].is_offline = cluster.nodes[EVA].is_offline = is_down;
}

static void cut_line(int seconds)
{
	world.is_dns_down = world.is_mail_blocked = true;
	set_friends_down(true);
	cluster_wait(seconds);
}

/* DNS returns at once, but the VPN takes `vpn_s` longer. */
static void restore_line(int vpn_s)
{
	world.is_dns_down = world.is_mail_blocked = false;
	cluster_wait(vpn_s);
	set_friends_down(false);
}

static void assert_period(int64_t from_s, int64_t until_s, uint64_t outages)
{
	assert_in_range(world.period.from_s, from_s - DETECTION_S, from_s + DETECTION_S);
	assert_in_range(world.period.until_s, until_s, until_s + DETECTION_S);
	assert_int_equal(world.period.outages, outages);
}

static int64_t now_s(void)
{
	return cluster.now.wall_ms / 1000;
}

/* SPEC 12.2 */
static void an_outage_is_one_message_whenever_it_ends(void **state)
{
	(void)state;
	start("luz@other.test");
	for (int length_s = 10 * MINUTE + 10; length_s < 14 * MINUTE; length_s += 35) {
		int64_t from_s = now_s();

		world = (struct world){};
		cut_line(length_s);
		restore_line(length_s % 2 * 90);
		cluster_wait(15 * MINUTE);
		assert_string_equal(world.operator, "firing report; ");
		assert_period(from_s, from_s + length_s, 1);
		assert_true(strcmp(world.postmaster, "firing report; ") == 0 ||
		            strcmp(world.postmaster, "firing offline; resolved luz.test; ") == 0);
	}
}

static void a_caching_resolver_does_not_hide_the_outage(void **state)
{
	(void)state;
	start("luz@other.test");
	int64_t from_s = now_s();

	world.has_dns_cache = true;
	cut_line(11 * MINUTE);
	restore_line(0);
	cluster_wait(20 * MINUTE);
	assert_string_equal(world.operator, "firing report; ");
	assert_string_equal(world.postmaster, "firing report; ");
	assert_period(from_s, from_s + 11 * MINUTE, 1);
}

static void dead_relays_behind_a_dns_firewall_are_not_an_outage_of_ours(void **state)
{
	(void)state;
	start("luz@other.test");
	world.has_dns_cache = world.is_dns_down = true;
	cluster_wait(HOUR);
	set_friends_down(true);
	cluster_wait(15 * MINUTE);
	assert_string_equal(world.operator, "firing relays_not_connected; ");
}

static void short_outages_send_nothing(void **state)
{
	(void)state;
	start("luz@other.test");
	for (unsigned i = 0; i < 3; i++) {
		cut_line(8 * MINUTE);
		restore_line(3 * MINUTE);
		cluster_wait(15 * MINUTE);
	}
	assert_string_equal(world.operator, "");
	assert_string_equal(world.postmaster, "");
}

static void a_line_that_keeps_failing_is_reported_early_and_at_the_end(void **state)
{
	static const int up_s[] = {1 * MINUTE, 4 * MINUTE, 6 * MINUTE};

	(void)state;
	start("luz@other.test");
	for (size_t i = 0; i < sizeof up_s / sizeof *up_s; i++) {
		int64_t from_s = now_s();

		world = (struct world){};
		for (unsigned k = 0; k < 10; k++) {
			cut_line(4 * MINUTE);
			restore_line(20);
			cluster_wait(up_s[i]);
			assert_null(cluster_warning(LUZ, FINDING_ALERT_NOT_SENT));
			if (k >= 3)
				assert_string_equal(world.operator, "firing report; ");
		}
		int64_t until_s = now_s() - up_s[i] - 20;

		cluster_wait(20 * MINUTE);
		assert_string_equal(world.operator, "firing report; firing report; ");
		assert_period(from_s, until_s, 10);
		assert_null(strstr(world.postmaster, "relay"));
	}
}

static void a_reboot_does_not_lose_the_report(void **state)
{
	(void)state;
	start("luz@other.test");
	int64_t from_s = now_s();

	cut_line(HOUR);
	cluster_reboot(LUZ);
	cut_line(5 * MINUTE);
	restore_line(0);
	cluster_reboot(LUZ);
	cluster_wait(20 * MINUTE);
	assert_string_equal(world.operator, "firing report; ");
	assert_period(from_s, from_s + HOUR + 5 * MINUTE, 1);
}

static void an_alert_that_got_out_needs_no_report(void **state)
{
	(void)state;
	start("luz@other.test");
	int64_t from_s = now_s();

	world.has_second_link = true;
	cut_line(HOUR);
	restore_line(0);
	cluster_wait(20 * MINUTE);
	assert_string_equal(world.operator, "firing offline; resolved luz.test; ");
	assert_period(from_s, from_s + HOUR, 1);
}

static void the_postmaster_alone_hears_of_each_outage_once(void **state)
{
	(void)state;
	start("");
	cut_line(HOUR);
	restore_line(0);
	cluster_wait(20 * MINUTE);
	cut_line(10 * MINUTE + 10);
	restore_line(0);
	cluster_wait(20 * MINUTE);
	assert_string_equal(world.postmaster, "firing offline; resolved luz.test; firing report; ");
}

static void relays_that_stay_down_still_alert(void **state)
{
	(void)state;
	start("luz@other.test");
	cut_line(20 * MINUTE);
	restore_line(4 * MINUTE);
	set_friends_down(true);
	assert_string_equal(world.operator, "firing report; ");
	cluster_wait(8 * MINUTE);
	assert_string_equal(world.operator, "firing report; firing relays_not_connected; ");
}

static void the_resolver_is_blamed_only_if_it_fails_after_the_reconnection(void **state)
{
	(void)state;
	start("luz@other.test");
	cut_line(11 * MINUTE);
	set_friends_down(false);
	while (cluster_view(LUZ).domains[0].diagnosis.code == FINDING_OFFLINE)
		cluster_wait(1);
	for (unsigned i = 0; i < 20; i++) {
		assert_null(cluster_warning(LUZ, FINDING_RESOLVER_DOWN));
		cluster_wait(1);
	}
	cluster_wait(2 * MINUTE);
	assert_non_null(cluster_warning(LUZ, FINDING_RESOLVER_DOWN));
}

UNIT_MAIN(CLUSTER_TEST(an_outage_is_one_message_whenever_it_ends), CLUSTER_TEST(short_outages_send_nothing),
        CLUSTER_TEST(a_line_that_keeps_failing_is_reported_early_and_at_the_end),
        CLUSTER_TEST(a_caching_resolver_does_not_hide_the_outage),
        CLUSTER_TEST(dead_relays_behind_a_dns_firewall_are_not_an_outage_of_ours),
        CLUSTER_TEST(a_reboot_does_not_lose_the_report), CLUSTER_TEST(an_alert_that_got_out_needs_no_report),
        CLUSTER_TEST(the_postmaster_alone_hears_of_each_outage_once),
        CLUSTER_TEST(relays_that_stay_down_still_alert),
        CLUSTER_TEST(the_resolver_is_blamed_only_if_it_fails_after_the_reconnection))
