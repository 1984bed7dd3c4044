/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/server_monitor.h"

#include <time.h>

#include "agent/ingress/proxy_check.h"
#include "agent/ingress/recipient_probe.h"
#include "agent/ingress/transparent.h"
#include "agent/net/sockaddr.h"
#include "store/ingress_status.h"

/* Documentation addresses (RFC 5737, RFC 3849) that stand for any client when we test the routing rule. */
static const struct address sample_client4 = {ADDRESS_V4_BYTES, {192, 0, 2, 1}};
static const struct address sample_client6 = {ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8, [15] = 1}};

static enum server_state state_of(const struct exchange_result *result)
{
	if (result->code / 100 == 2)
		return SERVER_STATE_OK;
	if (result->code == 0 || result->step < STEP_MAIL)
		return SERVER_STATE_DOWN;
	return result->code / 100 == 4 ? SERVER_STATE_DEFERS : SERVER_STATE_NO_POSTMASTER;
}

void server_monitor_record(struct ingress *ingress, const struct exchange_result *result)
{
	struct ingress_status *status = &ingress->status;
	enum server_state state = state_of(result);

	sanitize_text(text_bytes(state == SERVER_STATE_OK ? "" : result->text), status->server_reason);
	if (state == status->server)
		return;
	status->server = state;
	ingress->is_status_dirty = true;
	ingress_log(ingress, &(struct event){
	                             .code = state == SERVER_STATE_OK ? EVENT_SERVER_OK : EVENT_SERVER_FAILED,
	                             .cause = state == SERVER_STATE_OK ? NULL : server_state_names[state],
	                             .reason = status->server_reason,
	                     });
}

static enum client_visibility visibility_of(const struct ingress *ingress)
{
	const struct settings *settings = ingress->settings;

	if (settings->home_server.uses_proxy)
		return CLIENT_VISIBLE;
	if (!upstream_is_local(settings))
		return CLIENT_REMOTE;
	if (!transparent_is_ready(&sample_client4, upstream_port(settings)))
		return CLIENT_NO_RULE;
	return ingress->is_proxied ? CLIENT_PROXIED : CLIENT_VISIBLE;
}

bool server_monitor_check_rule(struct ingress *ingress)
{
	enum client_visibility visibility = visibility_of(ingress);

	if (visibility != ingress->status.visibility) {
		ingress->status.visibility = visibility;
		ingress->is_status_dirty = true;
		if (visibility == CLIENT_NO_RULE)
			ingress_log(ingress, &(struct event){.code = EVENT_ROUTING_RULE_MISSING});
	}
	return visibility != CLIENT_NO_RULE;
}

/*
 * Returns true if a container's port proxy takes the connections to the server. Tests the address in the
 * setting `home` if there is one, and else `target`.
 */
static bool is_proxied(const struct settings *settings, const struct address *target)
{
	const struct home_server *server = &settings->home_server;
	struct address address = *target;

	if (server->host[0] != '\0' &&
	        address_parse(server->host, strlen(server->host), &address) != RESULT_OK)
		return false;
	return sockaddr_is_local(&address) && proxy_check_intercepts(&address, upstream_port(settings));
}

static void finish_round(struct ingress *ingress, bool accepts_ipv6)
{
	ingress->is_status_dirty = true;
	ingress->status.probed_ms = ingress->round_started_ms;
	ingress->status.accepts_ipv6 = accepts_ipv6;
	ingress->is_monitor_busy = false;
}

static void on_ipv6_probe(void *context, const struct exchange_result *result)
{
	finish_round(context, result->code != 0);
}

static void on_probe(void *context, const struct exchange_result *result)
{
	struct ingress *ingress = context;
	const struct settings *settings = ingress->settings;
	struct upstream_request request;

	server_monitor_record(ingress, result);
	ingress->is_proxied = is_proxied(settings, &transparent_target4);
	if (ingress->status.server == SERVER_STATE_DOWN || settings->domain_count == 0) {
		finish_round(ingress, ingress->status.accepts_ipv6);
	} else if (settings->home_server.uses_proxy || !upstream_is_local(settings)) {
		finish_round(ingress, true);
	} else if (!transparent_is_ready(&sample_client6, upstream_port(settings)) ||
	           is_proxied(settings, &transparent_target6)) {
		finish_round(ingress, false);
	} else {
		request = upstream_probe_of("postmaster", settings->domains[0].text);
		request.is_ipv6_only = true;
		upstream_start(ingress, &request, on_ipv6_probe, ingress);
	}
}

void server_monitor_run(struct ingress *ingress)
{
	struct timespec now;

	if (ingress->settings->domain_count == 0)
		return;
	clock_gettime(CLOCK_REALTIME, &now);
	ingress->round_started_ms = (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
	ingress->is_monitor_busy = true;
	recipient_probe_postmaster(ingress, ingress->settings->domains[0].text, on_probe, ingress);
}
