/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/server_check.h"

#include <stdio.h>

#include <sodium.h>

#include "agent/ingress/upstream/address_finder.h"
#include "agent/ingress/upstream/open_relay_check.h"
#include "agent/ingress/upstream/upstream.h"
#include "proto/upstream/open_relay.h"
#include "store/codec/json_file.h"
#include "store/config/vpn_config.h"

/* Root's record of proxies that denied relaying. Allows two probes: one for setup and one for doctor. */
#define REFUSALS_FILE "meshd-proxy-refusals.json"
enum { REFUSALS_MAX = 2 };

static const char *result_word(bool has_run, bool has_passed)
{
	if (!has_run)
		return "not_run";
	return has_passed ? "passed" : "failed";
}

static json_t *test_upstream_addr(struct ingress *ingress, enum upstream_family family)
{
	const struct upstream_addr *upstream_addr = &ingress->upstream_addrs[family];
	const struct address *address;
	bool has_run;

	address_finder_run(ingress, family);
	address =
	        upstream_addr->state == UPSTREAM_ADDR_PROXY ? &upstream_addr->proxy : &upstream_addr->address;
	/* The IPv6 routing rule cannot be added if IPv6 is disabled. */
	has_run = upstream_addr->state != UPSTREAM_ADDR_UNTESTED &&
	          !(family == UPSTREAM_IPV6 && upstream_addr->state == UPSTREAM_ADDR_NO_RULE);
	return json_pack("{s:s, s:s, s:s, s:s}", "result",
	        result_word(has_run,
	                upstream_addr_is_usable(upstream_addr, ingress->settings->home_server.is_hidden)),
	        "address", upstream_addr->state >= UPSTREAM_ADDR_PROXY ? address_text(address).text : "",
	        "cause",
	        has_run && upstream_addr->state != UPSTREAM_ADDR_DIRECT
	                ? upstream_addr_state_names[upstream_addr->state]
	                : "",
	        "reason", reason_as_text(upstream_addr->reason).text);
}

static void on_recipient(void *context, const struct exchange_result *result)
{
	*(json_t **)context = json_pack("{s:s, s:i, s:s}", "result",
	        result_word(result->code != 0, exchange_probe_has_passed(result)), "code", (int)result->code,
	        "reason", reason_as_text(exchange_reason(result)).text);
}

/* Probes from one kind of client. */
struct prober {
	struct ingress *ingress;
	bool is_external;
	struct upstream *upstream; /* NULL unless its last probe passed */
	struct address client;
};

static void close_connection(struct prober *prober)
{
	upstream_close(prober->upstream);
	prober->upstream = NULL;
	uv_run(&prober->ingress->loop, UV_RUN_DEFAULT);
}

/*
 * The server may well deny relaying for a domain that has not been added, and fail2ban bans a client after
 * five denials. We therefore ask about such a domain only from a throwaway address that the server can see.
 */
static bool may_probe(const struct prober *prober, const char *domain)
{
	const struct ingress *ingress = prober->ingress;

	return settings_claims(ingress->settings, domain) ||
	       (prober->is_external && ingress->upstream_addrs[UPSTREAM_IPV4].state == UPSTREAM_ADDR_DIRECT);
}

static json_t *probe_postmaster(struct prober *prober, const char *domain)
{
	struct ingress *ingress = prober->ingress;
	struct upstream_request request = upstream_probe_of(domain);
	json_t *result = NULL;

	if (!may_probe(prober, domain))
		return json_pack("{s:s, s:i, s:s}", "result", "not_run", "code", 0, "reason", "");
	if (prober->upstream == NULL) {
		prober->upstream = upstream_open(ingress);
		prober->client = upstream_probe_source(UPSTREAM_IPV4, randombytes_random());
	}
	if (prober->is_external) {
		request.client = prober->client;
		request.server = upstream_addr_for_message(
		        &ingress->upstream_addrs[UPSTREAM_IPV4], UPSTREAM_IPV4, true);
	}
	upstream_send(prober->upstream, &request, on_recipient, &result);
	while (upstream_is_busy(prober->upstream))
		uv_run(&ingress->loop, UV_RUN_ONCE);
	if (strcmp(json_string_value(json_object_get(result, "result")), "passed") != 0)
		close_connection(prober);
	return result;
}

/*
 * Sets `key` in each entry of `results`. Probes share a transaction while they pass, because Postfix delays
 * each new one by a second (in_flow_delay). A failure counts only if it occurs on a new connection.
 */
static void test_postmasters(struct prober prober, json_t *results, const char *key)
{
	for (size_t i = 0; i < json_array_size(results); i++) {
		json_t *entry = json_array_get(results, i);
		const char *domain = json_string_value(json_object_get(entry, "domain"));
		bool is_shared = prober.upstream != NULL;

		json_object_set_new(entry, key, probe_postmaster(&prober, domain));
		if (is_shared && prober.upstream == NULL)
			json_object_set_new(entry, key, probe_postmaster(&prober, domain));
	}
	close_connection(&prober);
}

struct relaying {
	bool is_server_up;
	bool has_passed;
	json_t *report;
};

static void on_relay_result(void *context, const struct open_relay_check_result *result)
{
	struct relaying *relaying = context;
	bool is_open = result->relaying_count > 0;
	/* A server that listens only on loopback passes. */
	bool has_run = is_open || (result->unanswered_count == 0 &&
	                                  (result->refused_count > 0 || relaying->is_server_up));
	json_t *addresses = json_array();

	for (unsigned i = 0; i < result->relaying_count; i++)
		json_array_append_new(addresses, json_string(address_text(&result->relaying[i]).text));
	relaying->has_passed = has_run && !is_open;
	relaying->report = json_pack("{s:s, s:o, s:i, s:s}", "result", result_word(has_run, !is_open),
	        "addresses", addresses, "unanswered", (int)result->unanswered_count, "reason",
	        reason_as_text(result->reason).text);
}

static void on_vpn_result(void *context, const struct open_relay_check_result *result)
{
	bool is_trusted = result->relaying_count > 0;
	const char *word = result_word(is_trusted || result->unanswered_count == 0, !is_trusted);

	json_object_set_new(context, "from_vpn", json_string(word));
}

/*
 * Reports whether the server relays for clients on a VPN that has no firewall of ours. A port proxy that has
 * denied relaying is not asked again, since the server cannot tell its clients apart.
 */
static void test_from_vpn(struct ingress *ingress, struct proxy_refusals *refusals, json_t *report)
{
	const struct open_relay_check_plan plan = {.refusals = refusals,
	        .refusals_max = 1,
	        .vpn_client = open_relay_vpn_client(ingress->settings)};

	open_relay_check_start(ingress, &plan, on_vpn_result, report);
	uv_run(&ingress->loop, UV_RUN_DEFAULT);
}

static json_t *test_relaying(struct ingress *ingress)
{
	struct proxy_refusals refusals = {.count = 0};
	struct open_relay_check_plan plan = {
	        .families = {true, true}, .refusals = &refusals, .refusals_max = REFUSALS_MAX};
	struct relaying relaying = {
	        .is_server_up = upstream_addr_is_usable(&ingress->upstream_addrs[UPSTREAM_IPV4], true)};

	(void)json_file_read_record("/run", REFUSALS_FILE, &proxy_refusals_schema, &refusals);
	open_relay_check_start(ingress, &plan, on_relay_result, &relaying);
	uv_run(&ingress->loop, UV_RUN_DEFAULT);
	if (relaying.has_passed && vpn_config_kind(&ingress->paths) == VPN_UNMANAGED)
		test_from_vpn(ingress, &refusals, relaying.report);
	if (refusals.count > 0)
		(void)json_file_write_record("/run", REFUSALS_FILE, &proxy_refusals_schema, &refusals, 0600);
	return relaying.report;
}

bool server_check_run(struct ingress *ingress, uint16_t port, char *const *domains, unsigned domain_count)
{
	struct settings *settings = ingress->settings;
	json_t *report = json_object(), *results = json_array();
	bool is_printed;

	if (home_server_port(&settings->home_server) != port || !upstream_is_local(settings)) {
		settings->home_server = (struct home_server){.port = port};
		settings->relay = false; /* trust the caller that this port is not the relay's */
	}
	json_object_set_new(report, "ipv4", test_upstream_addr(ingress, UPSTREAM_IPV4));
	json_object_set_new(report, "ipv6", test_upstream_addr(ingress, UPSTREAM_IPV6));
	for (unsigned i = 0; i < domain_count; i++)
		json_array_append_new(results, json_pack("{s:s}", "domain", domains[i]));
	/* "stranger" is the external client. Saved baselines (port-25.json) use this key. */
	test_postmasters((struct prober){.ingress = ingress, .is_external = true}, results, "stranger");
	test_postmasters((struct prober){.ingress = ingress}, results, "postmaster");
	json_object_set_new(report, "domains", results);
	json_object_set_new(report, "open_relay", test_relaying(ingress));
	is_printed = json_dumpf(report, stdout, JSON_COMPACT) == 0 && puts("") >= 0 && fflush(stdout) == 0;
	json_decref(report);
	return is_printed;
}
