/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/server_monitor.h"

#include <time.h>

#include "agent/ingress/domain_survey.h"
#include "agent/ingress/nat_check.h"
#include "agent/ingress/proxy_check.h"
#include "agent/ingress/transparent.h"
#include "agent/net/sockaddr.h"
#include "proto/util/clock.h"
#include "store/ingress_status.h"

/* A survey may leave a refusal in the server's log, so it is rare. After a fault it is repeated sooner. */
enum { SURVEY_RETRY_MS = 5000, SURVEY_INTERVAL_MS = 15 * 60000 };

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

	status->server_reason = state == SERVER_STATE_OK ? NO_REASON : exchange_reason(result);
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
	if (ingress->is_rewritten)
		return CLIENT_REWRITTEN;
	return ingress->is_proxied ? CLIENT_PROXIED : CLIENT_VISIBLE;
}

bool server_monitor_check_transparency(struct ingress *ingress)
{
	enum client_visibility visibility = visibility_of(ingress);

	if (visibility != ingress->status.visibility) {
		ingress->status.visibility = visibility;
		ingress->is_status_dirty = true;
		if (visibility == CLIENT_NO_RULE)
			ingress_log(ingress, &(struct event){.code = EVENT_ROUTING_RULE_MISSING});
	}
	return !visibility_stops_mail(visibility);
}

bool server_monitor_has_fault(const struct ingress *ingress)
{
	const struct ingress_status *status = &ingress->status;

	return status->server != SERVER_STATE_OK || status->visibility == CLIENT_REWRITTEN ||
	       status->lacking.domain.text[0] != '\0';
}

void server_monitor_probe(struct ingress *ingress, const char *domain, upstream_done_fn *done, void *context)
{
	struct upstream_request request = upstream_probe_of(domain);

	upstream_start(ingress, &request, done, context);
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
	return sockaddr_is_local(&address) &&
	       proxy_check_intercepts(&address, upstream_port(settings), server->is_container);
}

static void finish_round(struct ingress *ingress)
{
	server_monitor_check_transparency(ingress);
	ingress->is_status_dirty = true;
	ingress->status.probed_ms = ingress->round_started_ms;
	ingress->is_monitor_busy = false;
}

static void on_surveyed(struct ingress *ingress)
{
	bool is_lacking = ingress->status.lacking.domain.text[0] != '\0';

	ingress->survey_backoff_ms =
	        is_lacking ? backoff_next(ingress->survey_backoff_ms, SURVEY_RETRY_MS, SURVEY_INTERVAL_MS)
	                   : 0;
	ingress->surveyed_ms = ingress_now_ms(ingress);
	finish_round(ingress);
}

static bool is_survey_due(const struct ingress *ingress)
{
	int64_t interval_ms =
	        ingress->survey_backoff_ms != 0 ? ingress->survey_backoff_ms : SURVEY_INTERVAL_MS;

	return ingress->wants_survey || ingress_now_ms(ingress) >= ingress->surveyed_ms + interval_ms ||
	       ingress->status.visibility == CLIENT_REWRITTEN ||
	       (ingress->status.visibility == CLIENT_VISIBLE && nat_check_rewrites_datagram(&sample_client4));
}

static void survey_if_due(struct ingress *ingress, bool accepts_ipv6)
{
	ingress->status.accepts_ipv6 = accepts_ipv6;
	if (ingress->status.server != SERVER_STATE_OK || ingress->settings->domain_count == 0 ||
	        !is_survey_due(ingress)) {
		finish_round(ingress);
		return;
	}
	ingress->wants_survey = false;
	domain_survey_start(ingress, on_surveyed);
}

static void on_ipv6_probe(void *context, const struct exchange_result *result)
{
	survey_if_due(context, result->code != 0);
}

static void on_probe(void *context, const struct exchange_result *result)
{
	struct ingress *ingress = context;
	const struct settings *settings = ingress->settings;
	struct upstream_request request;

	server_monitor_record(ingress, result);
	ingress->is_proxied = is_proxied(settings, &transparent_target4);
	if (ingress->status.server == SERVER_STATE_DOWN || settings->domain_count == 0) {
		survey_if_due(ingress, ingress->status.accepts_ipv6);
	} else if (settings->home_server.uses_proxy || !upstream_is_local(settings)) {
		survey_if_due(ingress, true);
	} else if (!transparent_is_ready(&sample_client6, upstream_port(settings)) ||
	           is_proxied(settings, &transparent_target6)) {
		survey_if_due(ingress, false);
	} else {
		request = upstream_probe_of(settings->domains[0].text);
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
	server_monitor_probe(ingress, ingress->settings->domains[0].text, on_probe, ingress);
}
