/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Control socket responses (agent/control/commands.h) for healthy and failing clusters (cluster.h).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "agent/agent.h"
#include "agent/control/commands.h"
#include "agent/control/json.h"
#include "proto/outbound/bounces.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

static struct agent agent = {.paths = {.net = "libre", .etc = "/etc/meshd/libre"}};

/* Parses JSON in which ' stands for ". */
static json_t *parse(const char *text)
{
	char *copy = strdup(text);
	json_t *value;

	for (char *at = copy; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	value = json_loads(copy, JSON_DECODE_ANY, NULL);
	free(copy);
	assert_non_null(value);
	return value;
}

/* Extra object members are ignored. "*" matches any value, and "-" matches a missing one. */
static bool matches(json_t *value, json_t *pattern)
{
	const char *name, *text = json_is_string(pattern) ? json_string_value(pattern) : "";
	bool is_match = value != NULL && json_typeof(value) == json_typeof(pattern);
	json_t *part;

	if (strcmp(text, "*") == 0 || strcmp(text, "-") == 0)
		return (value != NULL) == (text[0] == '*');
	if (!json_is_object(pattern) && !json_is_array(pattern))
		return json_equal(value, pattern);
	for (size_t i = 0; i < json_array_size(pattern); i++)
		is_match = is_match && matches(json_array_get(value, i), json_array_get(pattern, i));
	json_object_foreach(pattern, name, part)
		is_match = is_match && matches(json_object_get(value, name), part);
	return is_match && json_array_size(value) == json_array_size(pattern);
}

/* Steals the reference to `value`. */
static void assert_matches(json_t *value, const char *expected)
{
	json_t *pattern = parse(expected);

	if (!matches(value, pattern)) {
		json_dumpf(value, stderr, JSON_ENCODE_ANY | JSON_COMPACT);
		fail_msg("\ndoes not match %s", expected);
	}
	json_decref(pattern);
	json_decref(value);
}

/* Checks the result of a command, or its error. `arguments` is a JSON array. */
static void expect(enum node_index node, const char *command, const char *arguments, const char *expected)
{
	json_t *request = json_pack("{s:s, s:o}", "command", command, "arguments", parse(arguments)),
	       *response;

	agent.core = cluster.nodes[node].core;
	response = control_execute(&agent, cluster.now, request, false);
	assert_matches(json_incref(json_object_iter_value(json_object_iter(response))), expected);
	json_decref(response);
	json_decref(request);
}

static void status_of_healthy_home(void **state)
{
	struct relay_count counts[4];
	static const int ages[] = {7, 6, 0, -1};

	(void)state;
	for (unsigned i = 0; i < 4; i++) {
		counts[i] =
		        (struct relay_count){.day = 20833 - ages[i], .messages = 10 + i, .canary_hours = 1};
		memcpy(counts[i].key, cluster.nodes[ANA].person.key, KEY_SIZE);
	}
	cluster.nodes[LUZ].ingress.report.counts = counts;
	cluster.nodes[LUZ].ingress.report.count_count = 4;
	cluster_run(30);
	expect(LUZ, "status", "[]",
	        "{'name': 'luz', 'net': 'libre', 'time': 1800000430, 'pool': 'mx.libre.test', 'mx': '*', "
	        "'mta': '*',"
	        " 'vpn_address': '10.66.0.12', 'vpn': '-', 'public_address': '*', 'ingress_port': '*',"
	        " 'state': 'mail_arrives', 'cause': null, 'warnings': '*', 'pending_tests': [], "
	        "'config_error': '-',"
	        " 'name_server_count': 2, 'publishers': [{'name': 'ana', 'is_friend': true, 'is_self': "
	        "false}],"
	        " 'only_link': '-', 'listings': [], 'serves': [], 'offers_relay': false, 'is_publishing': "
	        "false,"
	        " 'member_count': 4, 'friend_count': 2, 'friends_connected': 2, 'route_count': 0,"
	        " 'queued_messages': 0, 'queued_oldest_age_s': 0, 'signed_pools': [], 'quarantine_days': '*',"
	        " 'quarantine_mib': '*',"
	        " 'ingress': {'running': true, 'server': 'ok', 'client': '*', 'ipv6': true},"
	        " 'quarantine_messages': 0, 'quarantine_bytes': 0, 'quarantine_newest_age_s': '-'}");
	expect(LUZ, "status", "[]",
	        "{'domains': [{'domain': 'luz.test', 'state': 'verified', 'diagnosis': null, 'preferred_mx': "
	        "'-'}],"
	        " 'relays': [{'name': 'ana'}, {'name': 'eva'}],"
	        " 'relay_paths': [{'name': 'ana', 'host': '*', 'vpn_address': '10.66.0.1', 'in_dns': true,"
	        " 'public_address': '198.51.100.1', 'outside_mail_age_s': '-',"
	        "  'name_servers': 2, 'standing': '*', 'is_left_out': false, 'state': 'verified', "
	        "'canary_age_s': '*',"
	        "  'messages': '*', 'delivers_no_mail': false, 'failure': '-',"
	        "  'days': [{'time': 1799452800, 'messages': 11, 'canary_hours': 1}, {'messages': 12}]},"
	        " {'name': 'eva', 'days': []}]}");
	expect(LUZ, "why", "['luz.test']",
	        "{'name': 'luz', 'domain': 'luz.test', 'route_state': '-', 'claims': '-', 'relay_paths': "
	        "[{}, {}],"
	        " 'own': {'stages': [{'stage': 'mta', 'state': 'verified', 'age_s': '*'}, {}, {}, {}, {}, "
	        "{}]}}");
	expect(LUZ, "check", "[]", "{'pending_tests': ['server', 'dns', 'relays']}");
}

static void status_includes_details_of_each_problem(void **state)
{
	struct ingress_status *report = &cluster.nodes[LUZ].ingress.report;

	(void)state;
	report->quarantine_count = 1;
	report->quarantine_bytes = 700;
	report->quarantine_newest_s = 1800000000;
	cluster.nodes[EVA].canary_fault = CANARY_REFUSED;
	cluster.world.mx[1] = cluster.world.mx[0];
	cluster.world.mx[0] = (struct mx_record){5, "old.luz.test"};
	cluster_run(60);
	agent.config_error = (struct config_error){.code = CONFIG_FILE_MISSING,
	        .file = FILE_FRIENDS,
	        .line = 3,
	        .subject = "a",
	        .other = "b",
	        .detail = 4};
	expect(LUZ, "status", "[]",
	        "{'quarantine_messages': 1, 'quarantine_bytes': 700, 'quarantine_newest_age_s': 460,"
	        " 'domains': [{'preferred_mx': 'old.luz.test'}],"
	        " 'relay_paths': [{}, {'failure': {'outcome': 'refused', 'reason': 'refused by eva', "
	        "'age_s': '*'}}],"
	        " 'config_error': {'code': 'file_missing', 'directory': '/etc/meshd/libre', 'file': "
	        "'friends', 'line': 3,"
	        "  'subject': 'a', 'other': 'b', 'detail': 4}}");
	agent.config_error.code = CONFIG_OK;
	cluster.world.mx_status = MX_LOOKUP_NO_ANSWER;
	cluster_run(60);
	expect(LUZ, "status", "[]",
	        "{'state': 'failing', 'cause': {'code': 'domain_ns_faulty', 'stage': 'dns', 'needs_action': "
	        "true, 'age_s': '*',"
	        " 'domain': 'luz.test', 'member': '-', 'expired': '-', 'reason': 'ns.luz.test: SERVFAIL'}}");
	expect(EVA, "why", "['luz.test']", "{'mx_error': {'reason': 'ns.luz.test: no answer'}}");
}

static void wait_for_eva(enum relay_condition condition)
{
	for (unsigned waited_s = 0; cluster_view(LUZ).relays[1].decision.condition != condition; waited_s++) {
		assert_true(waited_s < 600);
		cluster_wait(1);
	}
	assert_int_not_equal(cluster_view(LUZ).relays[1].evidence.state, EVIDENCE_BROKEN);
}

/* The screens and the metrics both show `state`. */
static void relay_that_is_down_is_broken_although_its_last_canary_arrived(void **state)
{
	(void)state;
	cluster.nodes[EVA].mta_is_down = true;
	wait_for_eva(RELAY_CONDITION_MTA_DOWN);
	expect(LUZ, "status", "[]", "{'relay_paths': [{'state': 'verified'}, {'state': 'broken'}]}");
}

static void disconnected_relay_is_untested_and_then_broken(void **state)
{
	(void)state;
	cluster.nodes[EVA].is_offline = true;
	for (unsigned waited_s = 0; cluster_view(LUZ).relays[1].is_connected && waited_s < 600; waited_s++)
		cluster_wait(1);
	expect(LUZ, "status", "[]", "{'relay_paths': [{}, {'standing': 'good', 'state': 'untested'}]}");
	wait_for_eva(RELAY_CONDITION_NO_SESSION);
	expect(LUZ, "status", "[]", "{'relay_paths': [{'state': 'verified'}, {'state': 'broken'}]}");
}

static void relay_that_has_never_run_is_untested(void **state)
{
	(void)state;
	cluster.nodes[EVA].mta_is_down = true;
	cluster.nodes[EVA].canary_fault = CANARY_UNREACHABLE;
	cluster_restart(LUZ);
	wait_for_eva(RELAY_CONDITION_MTA_DOWN);
	expect(LUZ, "status", "[]", "{'relay_paths': [{}, {'state': 'untested'}]}");
}

static void relay_and_publisher_lists_served_members(void **state)
{
	(void)state;
	expect(ANA, "status", "[]",
	        "{'state': 'relaying', 'domains': [], 'relay_paths': [], 'ingress': '-', 'listings': [],"
	        " 'offers_relay': true, 'is_publishing': true, 'route_count': 1, 'serves': '*'}");
	expect(PAZ, "status", "[]", "{'state': 'unconfigured', 'only_link': {'name': 'ana'}}");
	expect(ANA, "why", "['luz.test']",
	        "{'own': '-', 'route_state': 'active', 'mx_record': {'preference': 10, 'host': '*'}, "
	        "'mx_error': '-',"
	        " 'claims': [{'member': {'name': 'luz'}, 'status': 'accepted'}],"
	        " 'listings': [{'member': {'name': 'luz'}, 'relay': {'name': 'ana'}, 'listing': '*'}, {}]}");
	expect(PAZ, "why", "['luz.test']",
	        "{'route_state': '-', 'mx_record': '-', 'claims': [{'status': 'not_served'}]}");
	expect(ANA, "routes", "[]",
	        "[{'domain': 'luz.test', 'member': {'name': 'luz'}, 'next_hop': '10.66.0.12', 'port': 25}]");
	expect(ANA, "dnssec", "[]",
	        "{'is_pending': false, 'pools': [{'pool': 'mx.libre.test', 'ds': [], 'wait_s': 0,"
	        " 'step': '*', 'servers': ["
	        " {'host': 'ns1.libre.test', 'address': '*', 'verdict': '*', 'days_left': '-'},"
	        " {'host': 'ns2.libre.test', 'address': '198.51.100.201', 'member': null}]}]}");
	expect(ANA, "check-dnssec", "[]", "{'is_pending': true}");
}

static void member_shows_that_no_pool_is_shared(void **state)
{
	(void)state;
	expect(LUZ, "find", "['eva']", "[{'connected': true, 'shares_no_pool': false}]");
	finding_set_name(cluster.nodes[EVA].settings.pools[0].text, "mx.other.test");
	cluster_configure(EVA);
	cluster_run(60);
	expect(LUZ, "find", "['eva']", "[{'connected': false, 'shares_no_pool': true}]");
	expect(EVA, "find", "['luz']", "[{'connected': false, 'shares_no_pool': true}]");
}

static void member_includes_card_and_relationship_fields(void **state)
{
	(void)state;
	expect(LUZ, "members", "[]", "[{}, {}, {}, {}]");
	expect(LUZ, "find", "['ana']",
	        "[{'name': 'ana', 'card_name': 'ana', 'distance': 1, 'connected': true, 'is_behind_nat': "
	        "false,"
	        " 'offers_relay': true, 'is_publisher': true, 'serves_us': true, 'requests_friendship': "
	        "false,"
	        " 'in_grace_period': false, 'delivered_messages': 0, 'delivers_no_mail': false, 'has_card': "
	        "true,"
	        " 'listed_address': '10.66.0.1', 'heard_age_s': '*', 'software': '*', 'public4': '*',"
	        " 'has_dynamic_address': false, 'is_dedicated': false, 'vpn_key': '-', 'domains': [],"
	        " 'queue': {'messages_min': 0, 'oldest_age_min_s': 0, 'is_full': false}}]");
	expect(LUZ, "find", "['luz']",
	        "[{'is_self': true, 'distance': 0, 'connected': true, 'offers_relay': false, 'queue': '-',"
	        " 'listed_address': '-', 'domains': ['luz.test'], 'relays': ['*', '*']}]");
	expect(LUZ, "find", "['paz']", "[{'distance': 2, 'connected': false, 'serves_us': false}]");
}

static void queue_is_reported_on_relay_and_home(void **state)
{
	struct queued_message message = {.id = "Q1",
	        .arrival_s = 1800000020,
	        .sender = "a@b.test",
	        .recipient = "c@luz.test",
	        .reason.text = "451 Later"};
	struct node *eva = &cluster.nodes[EVA];

	(void)state;
	eva->queued = (struct queue_stats){.domain = "luz.test",
	        .count = 2,
	        .kib = 9,
	        .oldest_s = 1800000020,
	        .deferral = DEFERRAL_REPLY,
	        .reply_code = 451,
	        .reason.text = "451 Later"};
	eva->messages = (struct message_listing){.list = &message, .count = 1, .total = 2};
	cluster_run(120);
	expect(EVA, "queue", "[]",
	        "[{'domain': 'luz.test', 'count': 2, 'size_kib': 9, 'oldest_age_s': 500, 'on_hold': false,"
	        " 'reason': '451 Later'}]");
	expect(LUZ, "queue", "[]", "[{'relay': {'name': 'eva'}, 'count': 2, 'reason': '451 Later'}]");
	expect(LUZ, "ask-queues", "['no address']", "{'code': 'bad_arguments'}");
	expect(LUZ, "ask-queues", "[]", "{'id': 1, 'queues': [{'state': 'pending'}, {'state': 'pending'}]}");
	cluster_wait(10);
	core_tick(cluster.nodes[LUZ].core, cluster.now);
	expect(LUZ, "queue-answers", "['1']",
	        "{'queues': [{'messages': []}, {'relay': {'name': 'eva'}, 'state': 'listed', 'total': 2,"
	        " 'messages': [{'id': 'Q1', 'time': 1800000020, 'age_s': 510, 'sender': 'a@b.test',"
	        "  'recipient': 'c@luz.test', 'on_hold': false, 'reason': '451 Later'}]}]}");
	expect(LUZ, "queue-answers", "['2']", "{'code': 'unknown_query'}");
	eva->queued = (struct queue_stats){.domain = "luz.test",
	        .count = 1,
	        .oldest_s = 1900000000,
	        .deferral = DEFERRAL_HELD,
	        .reason.text = "old"};
	cluster_run(120);
	expect(EVA, "queue", "[]", "[{'oldest_age_s': 0, 'on_hold': true, 'reason': '-'}]");
}

static void answers_requests_from_relay_helpers(void **state)
{
	(void)state;
	expect(EVA, "policy", "['00', '', '', '', '', '1', 'DATA', '']", "{'verdict': 'disabled'}");
	expect(LUZ, "find", "['eva']", "[{'offers_exit': false}]");
	cluster.nodes[EVA].settings.outbound_limit = 5;
	cluster_configure(EVA);
	cluster_run(120);
	expect(EVA, "policy", "['00', 'a@luz.test', '', '', '', '0', 'RCPT', '']",
	        "{'verdict': 'unknown_key'}");
	expect(LUZ, "find", "['eva']", "[{'offers_exit': true}]");
	expect(LUZ, "dns", "['', 'eva']", "{'displaced_relays': []}");
	expect(PAZ, "find", "['eva']", "[{'offers_exit': false, 'is_exit': true, 'friends': ['*', '*']}]");
}

static void log_entry_includes_all_set_fields(void **state)
{
	struct event_record record = {.code = EVENT_SUPPRESSED,
	        .suppressed = EVENT_PEER_UP,
	        .member = {"ana", "a"},
	        .relay = {"eva", "e"},
	        .domain = "\xff.test",
	        .address = {ADDRESS_V4_BYTES, {192, 0, 2, 1}},
	        .job = "flush",
	        .cause = "why",
	        .reason = {.failure = FAILURE_NO_ADDRESS, .text = "host"},
	        .count = 1};

	(void)state;
	assert_matches(json_log_entry(&record, 7),
	        "{'time': 7, 'priority': 'notice', 'event': 'events_suppressed', 'suppressed': 'peer_up',"
	        " 'domain': '?.test', 'member': 'ana', 'key': 'a', 'relay': 'eva', 'relay_key': 'e',"
	        " 'address': '192.0.2.1', 'count': 1, 'job': 'flush', 'cause': 'why',"
	        " 'failure': 'no-address', 'subject': 'host'}");
	assert_matches(json_log_entry(&(struct event_record){.code = EVENT_STARTED}, 7),
	        "{'line': 'started', 'suppressed': '-', 'count': '-', 'job': '-', 'address': '-'}");
}

static void findings_omit_unset_fields(void **state)
{
	(void)state;
	cluster.world.has_one_name_server = true;
	cluster.world.mx[1] = (struct mx_record){50, "aaaaaaaaaaaaaaaa.mx.libre.test"};
	cluster.nodes[EVA].queued.count = cluster.nodes[ANA].queued.count = 1;
	cluster.nodes[EVA].settings.queue_quota = (struct queue_quota){1, 1};
	cluster_configure(EVA);
	cluster_run(120);
	expect(LUZ, "status", "[]",
	        "{'cause': {'host': '*', 'preference': 50, 'is_removable': true, 'detail': 'unknown',"
	        "  'needs_action': false, 'count': '-'},"
	        " 'warnings': [{'pool': 'mx.libre.test', 'member': {'handle': 'eva'}, 'stage': '-',"
	        "  'preference': '-', 'is_removable': '-'}, {'code': 'quota_used_up', 'count': 1}],"
	        " 'domains': [{'mx_record': {'preference': 10}, 'mx_ttl_s': '-', 'static_mx': '-'}],"
	        " 'waiting': {'messages': 2, 'relays': [{'name': 'ana'}, {'name': 'eva'}]},"
	        " 'kept': {'messages': 0, 'relays': [], 'age_s': '-'}, 'mx_label': '*'}");
	expect(EVA, "status", "[]", "{'serves': [{'name': 'luz'}], 'waiting': {'messages': 0}}");
	expect(EVA, "routes", "[]", "[{'state': 'over_quota'}]");
}

/* Checks that no "age_s" in `value` exceeds the cluster's uptime. */
static void assert_ages(json_t *value)
{
	const char *name;
	json_t *part;

	for (size_t i = 0; i < json_array_size(value); i++)
		assert_ages(json_array_get(value, i));
	json_object_foreach(value, name, part) {
		if (strstr(name, "age_s") != NULL)
			assert_in_range(json_integer_value(part), 0, 460);
		assert_ages(part);
	}
}

static void ages_never_exceed_uptime(void **state)
{
	json_t *request = parse("{'command': 'status'}"), *response;

	(void)state;
	cluster.nodes[EVA].canary_fault = CANARY_REFUSED;
	cluster_run(60);
	agent.core = cluster.nodes[LUZ].core;
	response = control_execute(&agent, cluster.now, request, false);
	assert_ages(response);
	json_decref(response);
	json_decref(request);
}

static void reports_member_with_managed_vpn_and_no_pool(void **state)
{
	struct settings *luz = &cluster.nodes[LUZ].settings;

	(void)state;
	luz->vpn_key = (struct vpn_key){.length = 32};
	luz->public6 = (struct address){ADDRESS_V6_BYTES, {0x26, 0x20, [15] = 1}};
	luz->pool_count = 0;
	luz->pools[0] = (struct domain_name){""};
	cluster_configure(LUZ);
	cluster_run(60);
	expect(LUZ, "status", "[]",
	        "{'pool': '-', 'mx': '-', 'vpn': 'wireguard', 'public_address6': '2620::1',"
	        " 'mx_addresses': ['198.51.100.1', '198.51.100.5'], 'relay_paths': [{'host': '-'}, {}],"
	        " 'domains': [{'static_mx': {'preference': 10, 'is_pool_ready': false}}]}");
	expect(ANA, "find", "['luz']",
	        "[{'vpn_address': '10.66.0.12', 'port': 10655, 'public6': '2620::1', 'names_us': true,"
	        " 'vpn_key': 'AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA='}]");
}

static void sign_pool(enum node_index node, struct job_result *result)
{
	struct zone_copy copy = {.address = cluster.nodes[ANA].settings.public4,
	        .status = SIGNATURE_VALID,
	        .expires_s = 1800000000 + 30 * 86400,
	        .key_count = 1};

	(void)node;
	if (result->type == JOB_POOL_DNSSEC)
		result->pool_dnssec = (struct pool_dnssec_result){.status = DS_VALIDATED,
		        .ds = {ds_record_of("mx.libre.test", copy.signer),
		                ds_record_of("other.test", copy.signer)},
		        .ds_count = 2,
		        .copies = array_copy(&copy, 1, sizeof copy),
		        .copy_count = 1};
}

static void signed_pool_reports_records_and_days_left(void **state)
{
	(void)state;
	cluster.world.has_one_name_server = true;
	cluster.tamper = sign_pool;
	cluster_run(20);
	expect(LUZ, "status", "[]", "{'signed_pools': [{'pool': 'mx.libre.test', 'days_left': 29}]}");
	expect(LUZ, "dnssec", "[]",
	        "{'pools': [{'servers': [{'member': {'name': 'ana'}, 'verdict': 'good', 'days_left': 29}],"
	        " 'ds': [{'role': 'no-key'}, {'role': 'in-use', 'member': {'name': 'ana'}}],"
	        " 'step': 'remove-ds'}]}");
}

/* --- Outbound mail --- */

static struct {
	bool is_refused, is_unlisted, is_rejected, do_jobs_fail;
	enum exit_port port;
	enum exit_names names;
	unsigned probes;
	struct queue_stats stuck; /* at eva; count 0: nothing */
} exit_world;

static void answer_for_exits(enum node_index node, struct job_result *result)
{
	if (node == EVA && result->type == JOB_QUEUE && exit_world.stuck.count > 0) {
		result->queue.outbound = array_copy(&exit_world.stuck, 1, sizeof exit_world.stuck);
		result->queue.outbound_count = 1;
	}
	if (result->type == JOB_EXIT_PORT)
		result->exit_port.port = exit_world.port;
	if (result->type == JOB_EXIT_NAMES)
		result->exit_names = (struct exit_names_result){exit_world.names, "eva.test", "ptr.test"};
	if (result->type != JOB_EXIT_PROBE && result->type != JOB_SPF_LOOKUP)
		return;
	exit_world.probes += result->type == JOB_EXIT_PROBE;
	result->exit_probe = (struct exit_probe_result){!exit_world.is_refused, text_reason("450 No")};
	result->spf = (struct spf_result){.count = 1};
	result->spf.senders[0].address = cluster.nodes[EVA].settings.public4;
	result->spf.senders[0].is_listed = !exit_world.is_unlisted;
	result->spf.senders[0].is_rejected = exit_world.is_rejected;
	snprintf(result->spf.wanted, sizeof result->spf.wanted, "%s", exit_world.is_unlisted ? "v=spf1" : "");
	if (exit_world.do_jobs_fail)
		job_result_fail(result, JOB_ERROR_SPAWN, text_reason("No memory"));
}

/* Configures eva as luz's exit. Returns luz's smarthost status. */
static struct smarthost_status *set_up_outbound(void)
{
	struct settings *luz = &cluster.nodes[LUZ].settings;

	memset(&exit_world, 0, sizeof exit_world);
	exit_world.port = EXIT_PORT_OPEN;
	cluster.tamper = answer_for_exits;
	cluster.nodes[EVA].settings.outbound_limit = 5;
	cluster_configure(EVA);
	luz->first_domain = luz->domains[0];
	luz->exits[0] = (struct exit_name){"eva"};
	luz->exit_count = 1;
	cluster_configure(LUZ);
	cluster.nodes[LUZ].ingress.report.smarthost.is_open = true;
	cluster_run(120);
	return &cluster.nodes[LUZ].ingress.report.smarthost;
}

static void expect_outbound(const char *warnings, const char *expected)
{
	char pattern[1024];

	assert_warnings(LUZ, warnings);
	snprintf(pattern, sizeof pattern, "{'outbound': %s}", expected);
	expect(LUZ, "status", "[]", pattern);
}

static void outbound_is_verified_only_after_sending_a_message(void **state)
{
	struct smarthost_status *port;

	(void)state;
	expect_outbound("", "'-'");
	port = set_up_outbound();
	expect_outbound("",
	        "{'state': 'untested', 'is_listening': true, 'sent_age_s': '-', 'login_age_s': '-',"
	        " 'exits': [{'name': 'eva', 'state': 'verified', 'probe': {'is_accepted': true},"
	        " 'problem': '-', 'last_message': '-'}],"
	        " 'spf': [{'domain': 'luz.test', 'state': 'verified', 'wanted': '-'}]}");
	port->sent_s = port->login_s = cluster.now.wall_ms / 1000 - 10;
	bounces_record_message(&port->bounces, NULL, 0, port->sent_s);
	port->exits[0] = (struct exit_contact){.answered_s = port->sent_s, .has_accepted = true};
	memcpy(port->exits[port->exit_count++].key, cluster.nodes[EVA].person.key, KEY_SIZE);
	expect_outbound("", "{'state': 'verified', 'sent_age_s': 30, 'login_age_s': 30,"
	                    " 'exits': [{'last_message': {'age_s': 30, 'is_accepted': true}}]}");
	exit_world.do_jobs_fail = true;
	expect_outbound("", "{'state': 'untested', 'exits': [{'state': 'untested', 'probe': '-'}],"
	                    " 'spf': [{'state': 'untested', 'reason': 'No memory'}]}");
	exit_world.do_jobs_fail = false;
	port->deferrals = 2;
	port->failed_logins = 3;
	expect_outbound(
	        "", "{'state': 'untested', 'deferrals': {'count': 2}, 'failed_logins': {'count': 3}}");
	port->deferred_s = port->sent_s;
	port->deferrals = 3;
	expect_outbound("outbound_stuck/deferred 3", "{'state': 'broken'}");
	port->failed_login_s = port->sent_s;
	expect_outbound("outbound_stuck/login 3", "{'state': 'broken'}");
}

static void status_shows_a_skipped_exit(void **state)
{
	(void)state;
	set_up_outbound();
	expect(LUZ, "status", "[]", "{'outbound': {'exits': [{'is_skipped': false}]}}");
	exit_world.is_unlisted = exit_world.is_rejected = true;
	cluster_run(2 * 3600);
	expect(LUZ, "status", "[]", "{'outbound': {'state': 'broken', 'exits': [{'is_skipped': true}]}}");
	expect(EVA, "status", "[]", "{'queue_listed_age_s': '*'}");
}

static void outbound_alerts_are_resolved_only_by_new_evidence(void **state)
{
	struct smarthost_status *port = set_up_outbound();

	(void)state;
	exit_world.is_unlisted = true;
	port->deferrals = port->bounces.series = 9;
	port->deferred_s = port->bounces.last_s = cluster.now.wall_ms / 1000;
	cluster_raise_alert(LUZ, FINDING_SPF_LACKS_EXIT);
	exit_world.do_jobs_fail = true;
	port->deferred_s = port->bounces.last_s = 1;
	assert_false(cluster_resolves(LUZ, FINDING_SPF_LACKS_EXIT));
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_ALERT_CLEARED], 0);
	exit_world.do_jobs_fail = exit_world.is_unlisted = false;
	port->deferrals = 0;
	port->sent_s = cluster.now.wall_ms / 1000;
	assert_true(cluster_resolves(LUZ, FINDING_SPF_LACKS_EXIT));
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_ALERT_CLEARED], 3);
}

static void outbound_fails_if_any_component_fails(void **state)
{
	struct smarthost_status *port = set_up_outbound();

	(void)state;
	exit_world.is_unlisted = true;
	cluster_run(20);
	cluster_assert_finding(cluster_warning(LUZ, FINDING_SPF_LACKS_EXIT), "spf_lacks_exit");
	assert_int_equal(cluster_warning(LUZ, FINDING_SPF_LACKS_EXIT)->address.length, ADDRESS_V4_BYTES);
	expect(LUZ, "status", "[]", "{'outbound': {'state': 'broken', 'spf': [{'wanted': 'v=spf1'}]}}");
	exit_world.is_refused = true;
	expect_outbound(
	        "exit_fails/probe eva 450 No", "{'exits': [{'state': 'broken', 'problem': 'probe'}]}");
	exit_world.is_unlisted = false;
	expect_outbound("exit_fails/probe eva 450 No", "{'state': 'broken'}");
	exit_world.is_refused = false;
	port->listen_reason = text_reason("In use");
	expect_outbound("smarthost_down In use", "{'state': 'broken', 'is_listening': false}");
	*port = (struct smarthost_status){.is_open = false};
	expect_outbound("outbound_incomplete/no_password", "{'state': 'broken', 'is_listening': false}");
	port->is_open = true;
	cluster.nodes[EVA].settings.outbound_limit = 0;
	cluster_configure(EVA);
	cluster_run(120);
	expect_outbound("exit_fails/no_offer eva", "{'state': 'broken', 'exits': [{'probe': '-'}]}");
	cluster.nodes[LUZ].settings.exit_count = 0;
	cluster_configure(LUZ);
	expect_outbound("outbound_incomplete/no_exit", "{'state': 'broken', 'exits': []}");
}

static void exit_report_can_override_probe_result(void **state)
{
	(void)state;
	set_up_outbound();
	exit_world.names = EXIT_NAMES_OK;
	expect_outbound("",
	        "{'exits': [{'state': 'verified', 'report': {'port': 'open', 'names': 'ok', 'limit': 5,"
	        " 'used': 0, 'helo': 'eva.test', 'ptr': 'ptr.test', 'stuck': {'count': 0},"
	        " 'carries_bounces': false}}]}");
	exit_world.names = EXIT_NAMES_PTR_ELSEWHERE;
	expect_outbound("exit_needs_attention/names eva", "{'exits': [{'state': 'untested'}]}");
	exit_world.port = EXIT_PORT_BLOCKED;
	cluster_run(120);
	expect_outbound("exit_fails/port_blocked eva", "{'state': 'broken', 'exits': [{'state': 'broken'}]}");
}

static void only_lasting_policy_deferrals_and_held_mail_raise_an_alert(void **state)
{
	struct queue_stats *stuck = &exit_world.stuck;
	const unsigned *alerts = &cluster.nodes[LUZ].events[EVENT_ALERT_RAISED];

	(void)state;
	set_up_outbound();
	*stuck = (struct queue_stats){.domain = "luz.test", .count = 3, .oldest_s = 1, .policy_count = 2};
	stuck->policy_oldest_s = (uint32_t)(cluster.now.wall_ms / 1000) - 3 * 3600;
	assert_warnings(LUZ, "exit_needs_attention/stuck eva 3");
	stuck->policy_oldest_s -= 3600;
	cluster_run(20);
	assert_int_equal(cluster_view(LUZ).warning_count, 1);
	assert_int_equal(cluster_warning(LUZ, FINDING_OUTBOUND_DELAYED)->count, 2);
	cluster_raise_alert(LUZ, FINDING_OUTBOUND_DELAYED);

	stuck->policy_count = 0; /* as during a retry */
	cluster_run(300);
	stuck->policy_count = 2;
	cluster_run(900);
	assert_int_equal(*alerts, 1);

	stuck->deferral = DEFERRAL_HELD;
	cluster_run(20);
	cluster_assert_finding(cluster_warning(LUZ, FINDING_OUTBOUND_DELAYED), "outbound_delayed/held");
}

/* A postmaster may forward the alert to the receiver that defers our mail, where it outlasts that mail. */
static void a_deferred_alert_about_delayed_mail_raises_no_other(void **state)
{
	struct queue_stats *stuck = &exit_world.stuck;

	(void)state;
	set_up_outbound();
	*stuck = (struct queue_stats){.domain = "luz.test", .count = 1, .oldest_s = 1, .policy_count = 1};
	stuck->policy_oldest_s = (uint32_t)(cluster.now.wall_ms / 1000) - 4 * 3600;
	cluster_raise_alert(LUZ, FINDING_OUTBOUND_DELAYED);

	stuck->oldest_s = stuck->policy_oldest_s = (uint32_t)(cluster.now.wall_ms / 1000);
	cluster_run(1800);
	assert_int_equal(cluster_view(LUZ).warning_count, 0);
	cluster_run(4 * 3600);
	cluster_assert_finding(cluster_warning(LUZ, FINDING_OUTBOUND_DELAYED), "outbound_delayed");

	*stuck = (struct queue_stats){};
	cluster_run(1800);
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_ALERT_RAISED], 1);
	assert_int_equal(cluster.nodes[LUZ].events[EVENT_ALERT_CLEARED], 0);
}

static void one_working_exit_is_enough(void **state)
{
	struct settings *luz = &cluster.nodes[LUZ].settings;

	(void)state;
	set_up_outbound();
	luz->exits[luz->exit_count++] = (struct exit_name){"paz"};
	cluster_configure(LUZ);
	expect_outbound("outbound_incomplete/no_friend paz",
	        "{'state': 'untested', 'exits': [{'state': 'verified'}, {'state': 'broken'}]}");

	/* An exit that the SPF lookup did not cover is not assumed to be listed. */
	luz->exits[1] = (struct exit_name){"ana"};
	cluster_configure(LUZ);
	expect_outbound("exit_fails/no_offer ana", "{'spf': [{'state': 'untested'}]}");
}

static void probes_exit_rarely_but_immediately_after_a_change(void **state)
{
	(void)state;
	set_up_outbound();
	exit_world.probes = 0;
	cluster_wait(60);
	assert_int_equal(exit_world.probes, 0);
	cluster.nodes[EVA].settings.ingress.pins[0][0] ^= 1;
	cluster_configure(EVA);
	cluster_wait(60);
	assert_true(exit_world.probes > 0);
}

static void an_absent_relay_and_exit_is_one_problem_and_one_alert(void **state)
{
	const unsigned *events = cluster.nodes[LUZ].events;

	(void)state;
	set_up_outbound();
	exit_world.is_refused = cluster.nodes[EVA].is_offline = true;
	cluster_raise_alert(LUZ, FINDING_RELAY_NOT_CONNECTED);
	expect_outbound("relay_not_connected/no-route eva removable", "{'state': 'broken'}");
	cluster.nodes[EVA].is_offline = false;
	cluster_wait(90);
	exit_world.is_refused = false;
	assert_true(cluster_resolves(LUZ, FINDING_RELAY_NOT_CONNECTED));
	assert_int_equal(events[EVENT_ALERT_RAISED], 1);
	assert_int_equal(events[EVENT_ALERT_CLEARED], 1);
}

UNIT_MAIN(CLUSTER_TEST(exit_report_can_override_probe_result),
        CLUSTER_TEST(outbound_is_verified_only_after_sending_a_message),
        CLUSTER_TEST(status_shows_a_skipped_exit),
        CLUSTER_TEST(outbound_alerts_are_resolved_only_by_new_evidence),
        CLUSTER_TEST(outbound_fails_if_any_component_fails), CLUSTER_TEST(one_working_exit_is_enough),
        CLUSTER_TEST(only_lasting_policy_deferrals_and_held_mail_raise_an_alert),
        CLUSTER_TEST(a_deferred_alert_about_delayed_mail_raises_no_other),
        CLUSTER_TEST(probes_exit_rarely_but_immediately_after_a_change), CLUSTER_TEST(status_of_healthy_home),
        CLUSTER_TEST(status_includes_details_of_each_problem),
        CLUSTER_TEST(relay_that_is_down_is_broken_although_its_last_canary_arrived),
        CLUSTER_TEST(disconnected_relay_is_untested_and_then_broken),
        CLUSTER_TEST(relay_that_has_never_run_is_untested),
        CLUSTER_TEST(relay_and_publisher_lists_served_members),
        CLUSTER_TEST(member_shows_that_no_pool_is_shared),
        CLUSTER_TEST(member_includes_card_and_relationship_fields),
        CLUSTER_TEST(queue_is_reported_on_relay_and_home), CLUSTER_TEST(answers_requests_from_relay_helpers),
        CLUSTER_TEST(log_entry_includes_all_set_fields), CLUSTER_TEST(findings_omit_unset_fields),
        CLUSTER_TEST(ages_never_exceed_uptime), CLUSTER_TEST(reports_member_with_managed_vpn_and_no_pool),
        CLUSTER_TEST(signed_pool_reports_records_and_days_left),
        CLUSTER_TEST(an_absent_relay_and_exit_is_one_problem_and_one_alert))
