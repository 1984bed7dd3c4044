/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Control socket commands (agent/control/commands.c, json.c) on a healthy cluster (cluster.h). The
 * json_unpack() patterns check each field's documented name and type.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "agent/agent.h"
#include "agent/control/commands.h"
#include "tests/unit/support/cluster.h"

static json_t *response;

/* Executes a request at `node`. Returns the response, which lives until the next call. */
static json_t *execute(enum node_index node, const char *text)
{
	static struct agent agent;
	json_t *request = json_loads(text, 0, NULL);

	agent.core = cluster.nodes[node].core;
	json_decref(response);
	response = control_execute(&agent, cluster.now, request, false);
	json_decref(request);
	return response;
}

static void expect_error(const char *request, const char *expected)
{
	const char *code = "";

	assert_int_equal(json_unpack(execute(LUZ, request), "{s:{s:s}}", "error", "code", &code), 0);
	assert_string_equal(code, expected);
}

static void malformed_requests_return_error_codes(void **state)
{
	(void)state;
	expect_error("status", "bad_request");
	expect_error("[]", "bad_request");
	expect_error("{\"command\":\"status\",\"arguments\":1}", "bad_request");
	expect_error("{\"command\":\"nothing\"}", "unknown_command");
	expect_error("{\"command\":\"why\"}", "bad_arguments");
	expect_error("{\"command\":\"why\",\"arguments\":[1]}", "bad_arguments");
	expect_error("{\"command\":\"policy\",\"arguments\":[\"a\",\"b\",\"c\",\"d\",\"e\",\"f\"]}",
	        "bad_arguments");
	expect_error("{\"command\":\"why\",\"arguments\":[\"other.test\"]}", "unknown_domain");
	expect_error("{\"command\":\"confirm-move\",\"arguments\":[\"luz.test\",\"old.test\"]}", "not_root");
}

static void status_reports_diagnosis_as_codes_and_typed_fields(void **state)
{
	const char *health = "", *code = "", *stage = "", *handle = "";
	int preference = 0;

	(void)state;
	cluster.world.mx[0] = cluster_mx(20, ANA, "");
	cluster_run(20);
	assert_int_equal(json_unpack(execute(LUZ, "{\"command\":\"status\"}"),
	                         "{s:{s:s, s:[{s:{s:s, s:s, s:i, s:{s:s}}}]}}", "result", "state", &health,
	                         "domains", "diagnosis", "code", &code, "stage", &stage, "preference",
	                         &preference, "member", "handle", &handle),
	        0);
	assert_string_equal(health, "failing");
	assert_string_equal(code, "mx_wrong_name");
	assert_string_equal(stage, "mx");
	assert_int_equal(preference, 20);
	assert_string_equal(handle, "ana");
}

static void find_returns_fields_needed_to_add_a_friend(void **state)
{
	const char *key = "", *address = "";
	int port = 0, is_friend = 1;

	(void)state;
	assert_int_equal(json_unpack(execute(LUZ, "{\"command\":\"find\",\"arguments\":[\"paz\"]}"),
	                         "{s:[{s:s, s:s, s:i, s:b}!]}", "result", "key", &key, "vpn_address",
	                         &address, "port", &port, "is_friend", &is_friend),
	        0);
	assert_string_equal(key, key_text(cluster.nodes[PAZ].person.key).text);
	assert_string_equal(address, "10.66.0.16");
	assert_int_equal(port, 10655);
	assert_false(is_friend);
}

static void relay_lists_routes_and_queue(void **state)
{
	const char *text = "";
	int count = 0;

	(void)state;
	cluster.nodes[EVA].queued.count = 3;
	cluster_run(120);
	assert_int_equal(json_unpack(execute(EVA, "{\"command\":\"routes\"}"), "{s:[{s:s}!]}", "result",
	                         "state", &text),
	        0);
	assert_string_equal(text, "active");
	assert_int_equal(json_unpack(execute(EVA, "{\"command\":\"queue\"}"), "{s:[{s:n, s:i}!]}", "result",
	                         "relay", "count", &count),
	        0);
	assert_int_equal(count, 3);
	assert_int_equal(json_unpack(execute(EVA, "{\"command\":\"why\",\"arguments\":[\"luz.test\"]}"),
	                         "{s:{s:[{s:s}!]}}", "result", "claims", "status", &text),
	        0);
	assert_string_equal(text, "accepted");
}

static void status_totals_queued_mail_and_delivered_backlog(void **state)
{
	static struct relay_count counts[] = {
	        {.day = 1, .kept = 3}, {.day = 2, .kept = 4}, {.day = 2, .messages = 5}};
	struct ingress_status *report = &cluster.nodes[LUZ].ingress.report;
	const char *holder = "", *keeper = "";
	int waiting = 0, kept = 0, age_s = 0;

	(void)state;
	memcpy(counts[0].key, cluster.nodes[ANA].person.key, KEY_SIZE);
	memcpy(counts[1].key, cluster.nodes[ANA].person.key, KEY_SIZE);
	report->counts = counts;
	report->count_count = 3;
	report->kept_last_s = cluster.now.wall_ms / 1000;
	cluster.nodes[EVA].queued.count = 3;
	cluster_run(120);
	assert_int_equal(json_unpack(execute(LUZ, "{\"command\":\"status\"}"),
	                         "{s:{s:{s:i, s:[{s:s}!]}, s:{s:i, s:i, s:[{s:s}!]}}}", "result", "waiting",
	                         "messages", &waiting, "relays", "name", &holder, "kept", "messages", &kept,
	                         "age_s", &age_s, "relays", "name", &keeper),
	        0);
	assert_int_equal(waiting, 3);
	assert_string_equal(holder, "eva");
	assert_int_equal(kept, 7);
	assert_string_equal(keeper, "ana");
	assert_int_equal(age_s, 120);
	/* The relay does not count a friend's mail as its own. */
	assert_int_equal(json_unpack(execute(EVA, "{\"command\":\"status\"}"), "{s:{s:{s:i}}}", "result",
	                         "waiting", "messages", &waiting),
	        0);
	assert_int_equal(waiting, 0);
}

static int waiting_for_luz(void)
{
	int waiting = -1;

	assert_int_equal(json_unpack(execute(LUZ, "{\"command\":\"status\"}"), "{s:{s:{s:i}}}", "result",
	                         "waiting", "messages", &waiting),
	        0);
	return waiting;
}

static void new_mail_counts_as_queued_only_if_deferred_or_late(void **state)
{
	struct queue_stats *at_ana = &cluster.nodes[ANA].queued, *at_eva = &cluster.nodes[EVA].queued;

	(void)state;
	at_ana->oldest_s = at_eva->oldest_s = cluster.now.wall_ms / 1000;
	at_ana->count = 1;
	at_eva->count = 2;
	at_eva->deferral = DEFERRAL_CONNECTION;
	cluster_run(120);
	assert_int_equal(waiting_for_luz(), 2);
	cluster_run(60);
	assert_int_equal(waiting_for_luz(), 3);
}

UNIT_MAIN(CLUSTER_TEST(new_mail_counts_as_queued_only_if_deferred_or_late),
        CLUSTER_TEST(status_totals_queued_mail_and_delivered_backlog),
        CLUSTER_TEST(malformed_requests_return_error_codes),
        CLUSTER_TEST(status_reports_diagnosis_as_codes_and_typed_fields),
        CLUSTER_TEST(find_returns_fields_needed_to_add_a_friend), CLUSTER_TEST(relay_lists_routes_and_queue))
