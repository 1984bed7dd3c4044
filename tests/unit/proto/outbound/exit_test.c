/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An exit's warnings and its reports to friends. See outbound_policy_test.c for its verdicts.
 */
#include "tests/unit/support/unit.h"

#include "proto/core_state.h"
#include "tests/unit/support/cluster.h"

static struct exit_port_result port;
static struct exit_names_result names;
static struct exit_dane_result dane;
static enum failure resolver_failure;

static void answer_tests(enum node_index node, struct job_result *result)
{
	if (result->type == JOB_DELEGATION && node == EVA && resolver_failure != FAILURE_NONE)
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(resolver_failure));
	if (result->type == JOB_EXIT_PORT)
		result->exit_port = port;
	if (result->type == JOB_EXIT_NAMES)
		result->exit_names = names;
	if (result->type == JOB_EXIT_DANE && resolver_failure != FAILURE_NONE)
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(resolver_failure));
	else if (result->type == JOB_EXIT_DANE)
		result->exit_dane = dane;
}

static void set_limit(unsigned limit)
{
	cluster.tamper = answer_tests;
	cluster.nodes[EVA].settings.outbound_limit = limit;
	cluster_configure(EVA);
	cluster_run(20);
}

static const struct exit_report *report_at(enum node_index node)
{
	return relay_status_exit(&cluster.nodes[node].core->relay_status, cluster.nodes[EVA].person.key);
}

/* SPEC 6.2 */
static void exit_reports_only_to_members_that_select_it(void **state)
{
	(void)state;
	port.port = EXIT_PORT_OPEN;
	names = (struct exit_names_result){EXIT_NAMES_OK, "eva.test", "$(x).test"};
	assert_null(report_at(LUZ));
	set_limit(5);
	assert_true(report_at(LUZ)->limit == 5 && report_at(LUZ)->port == EXIT_PORT_OPEN);
	assert_int_equal(address_compare(&report_at(LUZ)->source, &cluster.nodes[EVA].settings.public4), 0);
	assert_string_equal(report_at(LUZ)->helo.text, "eva.test");
	assert_string_equal(report_at(LUZ)->ptr.text, "");
	assert_null(report_at(PAZ));
	set_limit(0);
	assert_null(report_at(LUZ));
}

static void report_expires_unless_refreshed(void **state)
{
	(void)state;
	set_limit(5);
	cluster.nodes[EVA].is_offline = true;
	cluster_wait(31 * 60);
	assert_null(report_at(LUZ));
}

/* SPEC 8.15 */
static void an_exit_warns_of_a_blocked_port_and_of_a_wrong_name(void **state)
{
	(void)state;
	port = (struct exit_port_result){.port = EXIT_PORT_BLOCKED, .reason.text = "no"};
	names = (struct exit_names_result){EXIT_NAMES_PTR_ELSEWHERE, "eva.test", "old.test"};
	set_limit(5);
	cluster_view(EVA);
	assert_string_equal(cluster_warning(EVA, FINDING_EXIT_PORT_BLOCKED)->reason.text, "no");
	cluster_assert_finding(
	        cluster_warning(EVA, FINDING_EXIT_NAME_WRONG), "exit_name_wrong/ptr_elsewhere");
	assert_string_equal(cluster_warning(EVA, FINDING_EXIT_NAME_WRONG)->host, "old.test");

	set_limit(0);
	assert_null(cluster_warning(EVA, FINDING_EXIT_PORT_BLOCKED));
	assert_null(cluster_warning(EVA, FINDING_EXIT_NAME_WRONG));

	port.port = EXIT_PORT_OPEN;
	names.names = EXIT_NAMES_OK;
	set_limit(5);
	assert_null(cluster_warning(EVA, FINDING_EXIT_PORT_BLOCKED));
	assert_null(cluster_warning(EVA, FINDING_EXIT_NAME_WRONG));
}

static enum outbound_verdict verdict_after(enum failure failure, int64_t seconds)
{
	const struct outbound_request request = {.pin = cluster.nodes[LUZ].settings.ingress.pins[0],
	        .sender = "mesh-probe@luz.test",
	        .recipient = "x@far.test",
	        .helo_name = "",
	        .earlier_recipient = ""};

	resolver_failure = failure;
	cluster_run(seconds);
	return core_outbound_check(cluster.nodes[EVA].core, cluster.now, &request);
}

/* SPEC 8.15 */
static void an_exit_defers_while_the_system_resolver_stays_down(void **state)
{
	(void)state;
	port.port = EXIT_PORT_OPEN;
	set_limit(5);
	assert_int_equal(verdict_after(FAILURE_NO_SYSTEM_RESOLVER, 20), OUTBOUND_OK);
	assert_int_equal(verdict_after(FAILURE_NO_SYSTEM_RESOLVER, 30), OUTBOUND_NO_RESOLVER);
	assert_int_equal(report_at(LUZ)->port, EXIT_PORT_OPEN);
	assert_int_equal(verdict_after(FAILURE_NO_CONFIGURED_RESOLVER, 60), OUTBOUND_OK);
	assert_int_equal(verdict_after(FAILURE_NONE, 10), OUTBOUND_OK);
}

static void assert_dane(enum exit_dane_state expected)
{
	cluster_view(EVA);
	assert_int_equal(core_view_exit_dane(cluster.nodes[EVA].core), expected);
	assert_int_equal(
	        cluster_warning(EVA, FINDING_EXIT_DANE_STOPPED) != nullptr, expected == EXIT_DANE_STOPPED);
}

/* SPEC 8.15 */
static void an_exit_warns_only_if_validation_has_worked_and_has_stopped(void **state)
{
	(void)state;
	dane.unvalidating = loopback_address;
	set_limit(5);
	assert_dane(EXIT_DANE_OFF);

	dane.unvalidating.length = 0;
	set_limit(6);
	assert_dane(EXIT_DANE_ON);
	resolver_failure = FAILURE_NO_SYSTEM_RESOLVER;
	set_limit(5);
	assert_dane(EXIT_DANE_ON);
	resolver_failure = FAILURE_NONE;

	dane.unvalidating = loopback_address;
	cluster_reboot(EVA);
	cluster_run(20);
	assert_dane(EXIT_DANE_STOPPED);

	set_limit(0);
	cluster_reboot(EVA);
	set_limit(5);
	assert_dane(EXIT_DANE_OFF);
}

/* SPEC 8.15 */
static void an_exit_tests_validation_daily_and_sooner_after_it_stops(void **state)
{
	(void)state;
	dane.unvalidating.length = 0;
	set_limit(5);
	dane.unvalidating = loopback_address;
	cluster_wait(24 * 3600);
	assert_dane(EXIT_DANE_STOPPED);
	dane.unvalidating.length = 0;
	cluster_wait(2 * 3600);
	assert_dane(EXIT_DANE_ON);
}

UNIT_MAIN(CLUSTER_TEST(exit_reports_only_to_members_that_select_it),
        CLUSTER_TEST(report_expires_unless_refreshed),
        CLUSTER_TEST(an_exit_warns_of_a_blocked_port_and_of_a_wrong_name),
        CLUSTER_TEST(an_exit_defers_while_the_system_resolver_stays_down),
        CLUSTER_TEST(an_exit_warns_only_if_validation_has_worked_and_has_stopped),
        CLUSTER_TEST(an_exit_tests_validation_daily_and_sooner_after_it_stops))
