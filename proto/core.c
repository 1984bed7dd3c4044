/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Dispatches each input to the module that handles it, then runs the modules (core_modules.c).
 */
#include "proto/core_state.h"

#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "proto/relay/persist.h"
#include "proto/util/alloc.h"

enum { BATCH_MS = 50 }; /* received messages are collected this long before the modules run */

struct core *core_create(const uint8_t *secret, const uint8_t seed[32])
{
	struct core *core = allocate(1, sizeof *core);
	uint8_t session_secret[KEY_SIZE];

	core->ctx.secret = secret;
	memcpy(core->ctx.key, secret + 32, KEY_SIZE);
	rng_init(&core->ctx.rng, seed);
	rng_bytes(&core->ctx.rng, session_secret, sizeof session_secret);
	identity_init(&core->peers.identity, secret, session_secret);
	sodium_memzero(session_secret, sizeof session_secret);
	members_init(&core->members, core->ctx.key);
	core->deadline_ms = NEVER_MS;
	return core;
}

void core_destroy(struct core *core)
{
	if (core == NULL)
		return;
	gossip_fini(&core->gossip);
	peers_fini(&core->peers);
	members_fini(&core->members);
	former_friends_fini(&core->former_friends);
	mx_monitor_fini(&core->mx_monitor);
	routes_fini(&core->routes);
	name_routes_fini(&core->route_maps.names);
	queue_monitor_fini(&core->queue);
	queue_monitor_fini(&core->own_queue);
	queue_flush_fini(&core->queue_flush);
	recipient_maps_fini(&core->recipient_maps);
	local_recipients_fini(&core->local_recipients);
	feeds_fini(&core->report_feeds);
	absence_notices_fini(&core->absences);
	queue_listings_fini(&core->listings);
	queue_queries_fini(&core->queries);
	outbound_policy_fini(&core->outbound_policy);
	home_monitor_fini(&core->home_monitor);
	relay_status_fini(&core->relay_status);
	relay_roster_fini(&core->roster);
	ingress_monitor_fini(&core->ingress);
	reachability_fini(&core->reachability);
	canary_sender_fini(&core->canary_sender);
	canary_feedback_fini(&core->canary_feedback);
	delegation_fini(&core->delegation);
	dnssec_monitor_fini(&core->dnssec);
	dane_monitor_fini(&core->dane);
	domain_auditor_fini(&core->auditor);
	zone_publisher_fini(&core->zone);
	path_checks_fini(&core->path_checks);
	warnings_fini(&core->warnings);
	alerts_fini(&core->alerts);
	context_fini(&core->ctx);
	sodium_memzero(core, sizeof *core);
	free(core);
}

static bool has_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

void core_restore(struct core *core, const char *name, struct bytes value)
{
	if (has_prefix(name, "card ")) {
		const struct member *author = documents_restore_card(&core->members, &core->ctx, value);

		if (author == core->members.self) {
			mta_monitor_restore(&core->mta, &author->card);
			gossip_set_last_card(&core->gossip, &author->card);
		}
	} else if (has_prefix(name, PERSIST_FORMER_FRIEND)) {
		former_friends_restore(&core->former_friends, value);
	} else if (has_prefix(name, PERSIST_ALERT)) {
		alerts_restore(&core->alerts, value);
	} else if (has_prefix(name, PERSIST_ABSENCE)) {
		absence_notices_restore(&core->absences, value);
	} else if (strcmp(name, PERSIST_QUARANTINE_NOTICE) == 0) {
		quarantine_notice_restore(&core->notice, value);
	} else if (has_prefix(name, PERSIST_POOL_KEYS)) {
		dnssec_monitor_restore(&core->dnssec, value);
	} else if (has_prefix(name, PERSIST_ROUTE)) {
		routes_restore_route(&core->routes, value);
	} else if (has_prefix(name, PERSIST_NEXT_HOP)) {
		routes_restore_next_hop(&core->routes, value);
	} else if (has_prefix(name, PERSIST_RECIPIENTS)) {
		recipient_maps_restore(&core->recipient_maps, value);
	}
}

void core_restore_relay(struct core *core, const struct admitted_relay *relay)
{
	relay_roster_restore(&core->roster, relay);
}

void core_settings(struct core *core, struct timestamp now, const struct settings *settings)
{
	struct settings *copy = settings_copy(settings);

	core->ctx.now = now;
	if (core->ctx.settings == NULL)
		core->ctx.started_ms = now.mono_ms;
	settings_destroy(core->ctx.settings);
	core->ctx.settings = copy;
	core->ctx.settings_generation++;
	members_invalidate(&core->members);
	mta_monitor_refresh(&core->mta);
	ingress_monitor_refresh(&core->ingress);
	queue_monitor_watch_own_domains(&core->own_queue, copy);
	delegation_refresh(&core->delegation);
	dnssec_monitor_refresh(&core->dnssec);
	dane_monitor_refresh(&core->dane);
	public_address_refresh(&core->public_address);
	core_run_all(core);
}

void core_opened(struct core *core, struct timestamp now, uint32_t session, const struct endpoint *from)
{
	core->ctx.now = now;
	peers_on_opened(&core->peers, &core->ctx, session, from);
	core_run_all(core);
}

void core_closed(struct core *core, struct timestamp now, uint32_t session, enum disconnect cause)
{
	const struct peer *peer;

	core->ctx.now = now;
	peer = peers_on_closed(&core->peers, &core->ctx, session, cause);
	if (peer != NULL)
		home_monitor_recheck(&core->home_monitor, &core->ctx, peer->key);
	core_run_all(core);
}

/*
 * Dispatches a CANARY_REPORT: a friend tells us the outcome of a test message that it sent through a relay.
 * Either we are that relay, or we are the member that requested the test.
 */
static void dispatch_canary_report(struct core *core, const struct peer *peer, const struct message *message)
{
	struct canary canary = {.outcome = message->outcome};

	if (memcmp(message->key, core->ctx.key, KEY_SIZE) == 0) {
		canary_feedback_on_message(&core->canary_feedback, &core->ctx, peer->key, message);
		return;
	}
	memcpy(canary.relay, message->key, KEY_SIZE);
	memcpy(canary.token, message->token, CANARY_TOKEN_SIZE);
	sanitize_text(message->text, canary.reply);
	canary_monitor_on_report(&core->canaries, &core->ctx, peer->key, &canary);
}

/*
 * Passes a peer's message to the module that handles it. Returns false if the message has changed nothing.
 * That is common, because the same beacon arrives from every peer.
 */
static bool dispatch_message(struct core *core, struct peer *peer, const struct message *message)
{
	struct member *member = members_find(&core->members, peer->key);

	if (member != NULL)
		member->heard_ms = max_ms(core->ctx.now.mono_ms, 1);
	if (message->type <= MESSAGE_BEACON)
		return gossip_on_message(
		        &core->gossip, &core->ctx, &core->peers, &core->members, peer, message);
	if (message->type == MESSAGE_REFRESH) {
		if (peer->wants_refresh)
			return false;
		peer->wants_refresh = true;
	} else if (message->type == MESSAGE_SEEN_AT) {
		peer->sees_us_at = message->address;
	} else if (message->type == MESSAGE_CANARY_REQUEST) {
		canary_sender_on_request(&core->canary_sender, &core->ctx, &core->members, peer, message);
	} else if (message->type == MESSAGE_CANARY_REPORT) {
		dispatch_canary_report(core, peer, message);
	} else if (message->type == MESSAGE_CANARY_VERDICT) {
		canary_feedback_on_message(&core->canary_feedback, &core->ctx, peer->key, message);
	} else if (member != NULL && message->type == MESSAGE_ALERT_ADDRESS) {
		absence_notices_on_message(&core->absences, &core->ctx, member, message);
	} else if (member != NULL && message->type == MESSAGE_LIST_QUEUE) {
		queue_listings_on_message(&core->listings, member, message);
	} else if (message->type == MESSAGE_QUEUE_LIST) {
		queue_queries_on_message(&core->queries, peer->key, message);
	} else if (member != NULL && message->type == MESSAGE_RECIPIENTS) {
		recipient_maps_on_message(&core->recipient_maps, &core->ctx, &core->routes, member, message);
	} else if (member != NULL) {
		if (message->type == MESSAGE_ACCEPT_STATUS)
			local_recipients_on_accept_status(
			        &core->local_recipients, &core->relay_status, member->key);
		relay_status_on_message(&core->relay_status, &core->ctx, &core->members, member, message);
	}
	return true;
}

void core_recv(struct core *core, struct timestamp now, uint32_t session, struct bytes bytes)
{
	struct message message;
	struct peer *peer;
	enum peer_input input;
	bool has_changed = false;

	core->ctx.now = now;
	peer = peers_on_bytes(&core->peers, &core->ctx, session, bytes);
	while (peer != NULL &&
	        (input = peers_next(&core->peers, &core->ctx, peer, &message)) != PEER_INPUT_NONE) {
		if (input == PEER_INPUT_UP) {
			gossip_on_peer_up(&core->gossip, &core->ctx, &core->members, peer);
			home_monitor_recheck(&core->home_monitor, &core->ctx, peer->key);
			canary_monitor_refresh(&core->canaries, &core->ctx, peer->key);
		}
		has_changed |= input == PEER_INPUT_UP || dispatch_message(core, peer, &message);
	}
	/*
	 * New cards and beacons have already been forwarded. The other modules run up to BATCH_MS later, so
	 * that one run covers several messages.
	 */
	if (!has_changed && (peer == NULL || !peer->is_closed))
		return;
	core->is_dirty = true;
	core->deadline_ms = min_ms(core->deadline_ms, now.mono_ms + BATCH_MS);
}

static void dispatch_canary_result(struct core *core, const struct job_result *result)
{
	struct canary own;

	if (canary_sender_on_result(
	            &core->canary_sender, &core->ctx, &core->peers, &core->reachability, result, &own))
		canary_monitor_on_report(&core->canaries, &core->ctx, core->ctx.key, &own);
}

static void dispatch_dns_result(struct core *core, const struct job_result *result)
{
	struct context *ctx = &core->ctx;

	if (result->type == JOB_MX_LOOKUP)
		mx_monitor_on_result(&core->mx_monitor, ctx, &core->members, result);
	else if (result->type == JOB_DELEGATION)
		delegation_on_result(&core->delegation, ctx, result);
	else if (result->type == JOB_POOL_DNSSEC)
		dnssec_monitor_on_result(&core->dnssec, ctx, &core->members, &core->delegation, result);
	else if (result->type == JOB_DOMAIN_AUDIT)
		domain_auditor_on_result(&core->auditor, ctx, result);
	else if (result->type == JOB_DANE_LOOKUP)
		dane_monitor_on_result(&core->dane, ctx, result);
	else if (result->type == JOB_MX_HERE)
		unclaimed_domains_on_result(&core->unclaimed, ctx, result);
	else
		public_address_on_result(&core->public_address, ctx, result);
}

static void dispatch_queue_result(struct core *core, const struct job_result *result)
{
	struct context *ctx = &core->ctx;

	if (result->type == JOB_QUEUE) {
		queue_monitor_on_result(&core->queue, ctx, result);
		queue_monitor_on_result(&core->route_maps.names.queue, ctx, result);
	} else if (result->type == JOB_HOME_QUEUE) {
		queue_monitor_on_result(&core->own_queue, ctx, result);
	} else {
		queue_listings_on_result(&core->listings, ctx, &core->peers, &core->routes, result);
		queue_queries_on_result(&core->queries, ctx, result);
	}
}

void core_job_done(struct core *core, struct timestamp now, const struct job_result *result)
{
	struct context *ctx = &core->ctx;

	ctx->now = now;
	switch (result->type) {
	case JOB_MX_LOOKUP:
	case JOB_DELEGATION:
	case JOB_POOL_DNSSEC:
	case JOB_DOMAIN_AUDIT:
	case JOB_DANE_LOOKUP:
	case JOB_HOST_LOOKUP:
	case JOB_MX_HERE:
		dispatch_dns_result(core, result);
		break;
	case JOB_RELAY_PROBE:
		reachability_on_result(&core->reachability, ctx, &core->members, result);
		break;
	case JOB_CANARY:
		dispatch_canary_result(core, result);
		break;
	case JOB_HOME_PROBE:
		home_monitor_on_result(&core->home_monitor, ctx, result);
		break;
	case JOB_MTA_PROBE:
		mta_monitor_on_result(&core->mta, ctx, result);
		break;
	case JOB_QUEUE:
	case JOB_HOME_QUEUE:
	case JOB_LIST_MESSAGES:
		dispatch_queue_result(core, result);
		break;
	case JOB_RECIPIENTS:
		local_recipients_on_result(&core->local_recipients, ctx, result);
		break;
	case JOB_RECIPIENT_MAPS:
		recipient_maps_on_result(&core->recipient_maps, ctx, result);
		break;
	case JOB_ROUTE_MAPS:
		route_maps_on_result(&core->route_maps, ctx, &core->routes, result);
		break;
	case JOB_RELAY_ROSTER:
		relay_roster_on_result(&core->roster, ctx, result);
		break;
	case JOB_INGRESS_STATUS:
		ingress_monitor_on_result(&core->ingress, ctx, result);
		break;
	case JOB_QUARANTINE_NOTICE:
		quarantine_notice_on_result(&core->notice, ctx, result);
		break;
	case JOB_ABSENCE_NOTICE:
		absence_notices_on_result(&core->absences, ctx, result);
		break;
	case JOB_ALERT:
		alerts_on_result(&core->alerts, ctx, result);
		break;
	case JOB_FLUSH:
	case JOB_SIGN_ZONE:
	case JOB_SOA_SERIAL:
	case JOBS:
		break; /* nothing depends on the outcome; the agent logs a failure */
	}
	core_run_all(core);
}

void core_zone_done(struct core *core, struct timestamp now, uint64_t id, bool ok, struct bytes reason)
{
	core->ctx.now = now;
	zone_publisher_on_result(&core->zone, &core->ctx, id, ok, reason);
	core_run_all(core);
}

void core_route_hint(struct core *core, struct timestamp now, const struct address *address)
{
	core->ctx.now = now;
	dialer_expedite(&core->peers.dialer, &core->ctx, &core->members, address);
	home_monitor_hint(&core->home_monitor, &core->ctx, address);
	core_run_all(core);
}

void core_server_hint(struct core *core, struct timestamp now, bool has_begun)
{
	core->ctx.now = now;
	mta_monitor_refresh(&core->mta);
	ingress_monitor_refresh(&core->ingress);
	if (has_begun) {
		queue_monitor_refresh(&core->queue, now.mono_ms);
		home_monitor_recheck(&core->home_monitor, &core->ctx, core->ctx.key);
	}
	for (unsigned i = 0; i < core->peers.count && has_begun; i++) {
		struct peer *peer = core->peers.list[i];
		const struct member *friend = peer->is_up ? members_find(&core->members, peer->key) : NULL;

		if (friend != NULL && member_serves(friend, core->members.self))
			peer_send(peer, &core->ctx, &(struct message){.type = MESSAGE_REFRESH});
	}
	core_run_all(core);
}

void core_stop(struct core *core, struct timestamp now)
{
	core->ctx.now = now;
	peers_announce_stop(&core->peers, &core->ctx);
}

void core_check(struct core *core, struct timestamp now)
{
	static const struct address any_address;
	struct context *ctx = &core->ctx;

	ctx->now = now;
	check_round_start(&core->check_round, now.mono_ms);
	mta_monitor_refresh(&core->mta);
	if (ctx->settings->domain_count > 0)
		ingress_monitor_await_probe(&core->ingress, now);
	queue_monitor_refresh(&core->own_queue, now.mono_ms);
	relay_roster_refresh(&core->roster);
	queue_monitor_refresh(&core->queue, now.mono_ms);
	mx_monitor_refresh_all(&core->mx_monitor, ctx);
	domain_auditor_refresh(&core->auditor);
	delegation_refresh(&core->delegation);
	dnssec_monitor_refresh(&core->dnssec);
	dane_monitor_refresh(&core->dane);
	public_address_refresh(&core->public_address);
	reachability_refresh(&core->reachability);
	canary_monitor_refresh(&core->canaries, ctx, NULL);
	home_monitor_hint(&core->home_monitor, ctx, &any_address);
	for (unsigned i = 0; i < core->peers.count; i++) {
		if (core->peers.list[i]->is_up)
			peer_send(core->peers.list[i], ctx, &(struct message){.type = MESSAGE_REFRESH});
	}
	core_run_all(core);
}

uint32_t core_query_queues(struct core *core, struct timestamp now, const char *address)
{
	struct query_inputs inputs = {&core->peers, &core->routes, &core->roster};

	core->ctx.now = now;
	if (!listing_address_is_valid(text_bytes(address)))
		return 0;
	return queue_queries_start(&core->queries, &core->ctx, &inputs, address);
}

void core_check_dnssec(struct core *core, struct timestamp now)
{
	core->ctx.now = now;
	delegation_refresh(&core->delegation);
	dnssec_monitor_refresh(&core->dnssec);
	core_run_all(core);
}

void core_refresh_health(struct core *core, struct timestamp now)
{
	core->ctx.now = now;
	core->path_checks.timer = core->warnings.timer = (struct health_timer){0};
	core_run_all(core);
}

void core_set_host_status(struct core *core, const struct host_status *status)
{
	core->host = *status;
}

void core_set_network(struct core *core, struct timestamp now, const struct network_view *network)
{
	core->ctx.now = now;
	core->public_address.network = *network;
	core_run_all(core);
}

enum outbound_verdict core_outbound_check(
        struct core *core, struct timestamp now, const uint8_t *pin, const char *sender)
{
	enum outbound_verdict verdict;

	core->ctx.now = now;
	verdict = outbound_policy_check(
	        &core->outbound_policy, &core->ctx, &core->members, &core->routes, pin, sender);
	core->deadline_ms = min_ms(core->deadline_ms, event_limit_deadline(&core->ctx.event_limit));
	return verdict;
}

void core_report_deferred(struct core *core, struct timestamp now, const char *domain)
{
	core->ctx.now = now;
	unclaimed_domains_report(&core->unclaimed, &core->ctx, domain);
	core_run_all(core);
}

void core_tick(struct core *core, struct timestamp now)
{
	core->ctx.now = now;
	core_run_due(core);
}

void core_log(struct core *core, struct timestamp now, const struct event *event)
{
	core->ctx.now = now;
	context_event(&core->ctx, event);
	core->deadline_ms = min_ms(core->deadline_ms, event_limit_deadline(&core->ctx.event_limit));
}

int64_t core_deadline(const struct core *core)
{
	return core->deadline_ms;
}

bool core_effect_next(struct core *core, struct effect *out)
{
	return context_effect_next(&core->ctx, out);
}
