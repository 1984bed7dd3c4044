/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/open_relay_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <sodium.h>

#include "agent/ingress/upstream/upstream.h"
#include "agent/net/socket_table.h"
#include "proto/upstream/open_relay.h"
#include "proto/util/alloc.h"
#include "store/os/local_addresses.h"

struct open_relay_check {
	struct ingress *ingress;
	struct open_relay_check_plan plan;
	open_relay_check_done_fn *done;
	void *context;

	struct local_networks networks;
	unsigned next;              /* index in `networks` */
	unsigned first_new_refusal; /* first entry in `plan.refusals` added by this run */
	struct address address;     /* address being probed */
	struct proxy_refusal proxy; /* identifies the listener on `address` */
	uint32_t hung_listener;     /* inode of a listener that timed out; skipped from then on */
	bool is_without_dns;        /* retrying with OPEN_RELAY_RECIPIENT_WITHOUT_DNS */
	uint32_t denying_listeners[UPSTREAM_FAMILIES]; /* inode of the last listener that denied relaying */
	struct open_relay_check_result result;
};

static void on_result(void *context, const struct exchange_result *result);

static void probe_address(struct open_relay_check *test, bool is_without_dns)
{
	struct upstream_request request = {
	        .plan.wants_tls = true,
	        .client = upstream_probe_source(upstream_family_of(&test->address), randombytes_random()),
	        .server = test->address,
	};

	if (test->plan.vpn_client.length > 0)
		request.client = test->plan.vpn_client;
	test->is_without_dns = is_without_dns;
	snprintf(request.plan.envelope.recipient, sizeof request.plan.envelope.recipient, "%s",
	        is_without_dns ? OPEN_RELAY_RECIPIENT_WITHOUT_DNS : OPEN_RELAY_RECIPIENT);
	upstream_start(test->ingress, &request, on_result, test);
}

/* Returns true if the current proxy already denied relaying in this run, or often enough in earlier runs. */
static bool has_refused(const struct open_relay_check *test)
{
	return proxy_refusals_count(test->plan.refusals, test->first_new_refusal, &test->proxy) > 0 ||
	       proxy_refusals_count(test->plan.refusals, 0, &test->proxy) >= test->plan.refusals_max;
}

static bool is_planned(const struct open_relay_check *test, const struct address *address)
{
	if (test->plan.vpn_client.length > 0)
		return address_compare(address, &test->ingress->settings->vpn.address) == 0;
	return test->plan.families[upstream_family_of(address)] && open_relay_is_exposed(address);
}

static void probe_next(struct open_relay_check *test)
{
	while (test->next < test->networks.count) {
		struct endpoint server = {test->networks.prefixes[test->next++].address,
		        home_server_port(&test->ingress->settings->home_server)};
		enum upstream_family family = upstream_family_of(&server.address);

		if (!is_planned(test, &server.address))
			continue;
		test->address = server.address;
		test->proxy = (struct proxy_refusal){.listener = socket_table_listener(&server),
		        .is_ipv6 = family == UPSTREAM_IPV6,
		        .time_s = time(NULL)};
		if (has_refused(test)) {
			test->result.refused_count++;
		} else if (test->hung_listener == 0 || test->proxy.listener != test->hung_listener) {
			probe_address(test, false);
			return;
		}
	}
	test->done(test->context, &test->result);
	free(test->result.relaying);
	free(unconst(test->networks.prefixes));
	free(test);
}

/* Returns true if a probe without a conclusive reply leaves a server untested. */
static bool is_unanswered(const struct open_relay_check *test, const struct exchange_result *result)
{
	if (result->local_path != LOCAL_PATH_NONE)
		return true;
	/* A VPN's anti-spoofing rule can also hide a server behind DNAT, which has no listener here. */
	if (test->proxy.listener == 0)
		return test->plan.vpn_client.length > 0 && result->timed_out;
	/* wg-quick drops our probe of the tunnel's address, but the socket may have replied at another. */
	return test->proxy.listener != test->denying_listeners[upstream_family_of(&test->address)];
}

static void on_result(void *context, const struct exchange_result *result)
{
	struct open_relay_check *test = context;
	struct open_relay_check_result *total = &test->result;
	enum open_relay_result answer = open_relay_classify(result);

	if (answer == OPEN_RELAY_UNKNOWN_DOMAIN && !test->is_without_dns) {
		probe_address(test, true);
		return;
	}
	if (answer == OPEN_RELAY_CONFIRMED || total->relaying_count + total->unanswered_count == 0)
		total->reason = exchange_reason(result);
	if (answer == OPEN_RELAY_CONFIRMED) {
		*(struct address *)array_add(&total->relaying, &total->relaying_count, sizeof test->address) =
		        test->address;
	} else if (answer != OPEN_RELAY_INCONCLUSIVE) {
		total->refused_count++;
		test->denying_listeners[upstream_family_of(&test->address)] = test->proxy.listener;
		if (result->local_path == LOCAL_PATH_PROXY)
			proxy_refusals_add(test->plan.refusals, &test->proxy);
	} else if (is_unanswered(test, result)) {
		total->unanswered_count++;
		if (result->timed_out)
			test->hung_listener = test->proxy.listener;
	}
	probe_next(test);
}

void open_relay_check_start(struct ingress *ingress, const struct open_relay_check_plan *plan,
        open_relay_check_done_fn *done, void *context)
{
	struct open_relay_check *test = allocate(1, sizeof *test);

	proxy_refusals_prune(plan->refusals, time(NULL));
	*test = (struct open_relay_check){
	        .ingress = ingress,
	        .plan = *plan,
	        .done = done,
	        .context = context,
	        .networks = local_networks_read(),
	        .first_new_refusal = plan->refusals->count,
	};
	probe_next(test);
}
