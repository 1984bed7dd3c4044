/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/path_check.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"

enum { LOOK_EVERY_MS = 5000 };

void path_checks_fini(struct path_checks *path_checks)
{
	free(path_checks->list);
	*path_checks = (struct path_checks){.count = 0};
}

enum stage path_check_failed_stage(const struct path_check *path_check)
{
	unsigned link = 0;

	while (link < STAGES && path_check->links[link].diagnosis == DIAGNOSIS_OK)
		link++;
	return (enum stage)link;
}

struct finding {
	enum diagnosis diagnosis;
	const struct member *at;
	const char *reason;
};

static struct finding found(enum diagnosis diagnosis, const struct member *at, const char *reason)
{
	return (struct finding){diagnosis, at, reason};
}

static const struct finding fine = {DIAGNOSIS_OK, NULL, ""};

/* --- this node's own server ------------------------------------------------------------------------------
 */

static struct finding judge_server(
        const struct context *ctx, const struct path_view *view, const char *domain)
{
	const struct mta_monitor *server = view->zone.mta;
	const struct relay_report *report = relay_status_open_relay(view->relay_status, view->zone.members);

	if (view->is_cloned) /* much else is wrong then, now here and now there */
		return found(SERVER_IS_COPIED, NULL, "");
	if (report != NULL)
		return found(SERVER_IS_OPEN, members_find(view->zone.members, report->relay), report->open);
	/* A home that meshd.conf names is judged by the relays. */
	if (ctx->settings->home_server.port != 0)
		return fine;
	if (!server->is_known)
		return found(server->reason[0] != '\0' ? SERVER_DOWN : SERVER_UNKNOWN, NULL, server->reason);
	if (!server->is_up)
		return found(SERVER_DOWN, NULL, server->reason);
	if (!mta_has_domain(server, domain))
		return found(server->asked != 0 ? SERVER_UNKNOWN : SERVER_LACKS_DOMAIN, NULL, "");
	return server->key_count == 0 ? found(SERVER_LACKS_KEY, NULL, "") : fine;
}

/* --- relays ----------------------------------------------------------------------------------------------
 */

/* The next of this node's relays that strangers may be sent to, itself included. */
static const struct member *next_relay(const struct path_view *view, unsigned *at)
{
	const struct member *self = view->zone.members->self;

	while (self->card.key != NULL && *at * KEY16_SIZE < self->card.selected.length) {
		const struct member *relay = members_find16(
		        view->zone.members, self->card.selected.data + (*at)++ * (size_t)KEY16_SIZE);

		if (relay != NULL && relay->card.key != NULL)
			return relay;
	}
	return NULL;
}

static bool is_served_by(const struct path_view *view, const struct member *relay)
{
	const struct member *self = view->zone.members->self;

	return relay == self || sorted_set_contains(relay->card.serves, KEY16_SIZE, self->key, KEY16_SIZE);
}

static bool is_connected(const struct peers *peers)
{
	for (unsigned i = 0; i < peers->count; i++) {
		if (peers->list[i]->is_up)
			return true;
	}
	return false;
}

/* What that relay has told of this domain. */
static enum accept_status takes_of(
        const struct path_view *view, const struct member *relay, const char *domain)
{
	const struct relay_report *report = relay_status_get(view->relay_status, relay->key);
	struct lines lines = lines_of(
	        text_bytes(report != NULL && report->accept_status != NULL ? report->accept_status : ""));
	struct line line;
	uint64_t accept_status;

	while (lines_next(&lines, &line)) {
		if (bytes_equal(line.fields[0], text_bytes(domain)) && line.count > 1 &&
		        field_number(line.fields[1], ACCEPT_STATUSES, &accept_status))
			return (enum accept_status)accept_status;
	}
	return ACCEPT_OK;
}

static struct finding judge_relays(
        const struct context *ctx, const struct path_view *view, const char *domain)
{
	const struct peers *peers = view->zone.peers;
	const struct member *relay, *absent = NULL, *local = NULL;
	bool has_willing = false;
	unsigned at = 0;

	if (ctx->settings->friend_count == 0)
		return found(RELAYS_NO_FRIEND, NULL, "");
	for (unsigned i = 0; i < peers->dialer.count && !is_connected(peers); i++) {
		const struct dial_target *link = &peers->dialer.targets[i];

		if (link->error != DISCONNECT_NONE)
			return found(link->error == DISCONNECT_UNKNOWN_TO_PEER ? RELAYS_KEY_UNKNOWN
			                                                       : RELAYS_NOT_CONNECTED,
			        members_find(view->zone.members, link->key), disconnect_name(link->error));
	}
	while ((relay = next_relay(view, &at)) != NULL) {
		if (relay == view->zone.members->self)
			continue;
		if (is_served_by(view, relay))
			return fine;
		if (peers_up(peers, relay->key) == NULL)
			absent = relay;
		else if (takes_of(view, relay, domain) == ACCEPT_LOCAL_DOMAIN)
			local = relay;
		else
			has_willing = true;
	}
	if (local != NULL)
		return found(RELAYS_LOCAL, local, "");
	if (absent != NULL && !has_willing && is_connected(peers))
		return found(RELAYS_NOT_CONNECTED, absent, "");
	return found(is_connected(peers) && absent == NULL && !has_willing ? RELAYS_NONE_OFFERS
	                                                                   : RELAYS_NOT_CALLED,
	        NULL, "");
}

/* --- DNS -------------------------------------------------------------------------------------------------
 */

static struct finding judge_dns(
        const struct context *ctx, const struct path_view *view, const struct mx_status *mx_status)
{
	const struct delegation *delegation = view->zone.delegation;
	const struct member *publisher = NULL;
	const char *reason = delegation->reason;

	if (ctx->settings->pool_count == 0)
		return found(DNS_NO_POOL, NULL, "");
	if (delegation->is_none)
		return found(DNS_POOL_NOT_NAMED, NULL, "");
	for (unsigned i = 0; i < delegation->count; i++) {
		if (delegation->list[i].answers)
			reason = NULL;
		else if (reason != NULL)
			reason = delegation->list[i].reason;
		if (publisher == NULL)
			publisher = members_find(view->zone.members, delegation->list[i].key);
	}
	if (reason != NULL && delegation->seen_ms != 0)
		return found(publisher != NULL ? DNS_POOL_SILENT : DNS_POOL_LOST, publisher, reason);
	for (unsigned i = 0; i < delegation->count; i++) {
		if (delegation->list[i].lacks_us)
			return found(DNS_POOL_LACKS_US, NULL, delegation->list[i].name);
	}
	/* One name server is enough for senders, and relays stay with the MX that they know. */
	if (mx_status == NULL || mx_status->fault[0] == '\0' ||
	        (!mx_status->is_silent && mx_names_member(mx_status, ctx->key)))
		return fine;
	return found(mx_status->is_silent ? DNS_SILENT : DNS_NOT_AGREED, NULL, mx_status->fault);
}

/* The names of the MX: what somebody types wrongly most often. */
static enum diagnosis judge_host(const struct context *ctx, const char *domain, const char *host)
{
	struct key16_text own = key16_text(ctx->key);
	size_t length = strlen(host), domain_length = strlen(domain);

	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		const char *pool = ctx->settings->pools[i].text;
		const char *at = strstr(host, pool);

		/* "KEY16.POOL.DOMAIN": the name had no dot at its end. */
		if (at != NULL && at > host && length > domain_length &&
		        strcmp(host + length - domain_length, domain) == 0 &&
		        at + strlen(pool) + 1 == host + length - domain_length)
			return MX_NO_DOT;
		if (at != NULL || strncmp(host, own.text, KEY_POOL_LENGTH) == 0)
			return MX_MISSPELT;
	}
	return strncmp(host, own.text, KEY_POOL_LENGTH) == 0 ? MX_MISSPELT : MX_ELSEWHERE;
}

static struct finding judge_mx(
        const struct context *ctx, const struct path_view *view, const struct mx_status *mx_status)
{
	const struct member *other;
	enum diagnosis diagnosis;
	const char *host;

	if (mx_status == NULL || mx_status->at_ms == 0)
		return found(MX_NOT_LOOKED, NULL, "");
	if (mx_status->word == MX_VERDICT_ABSENT)
		return found(MX_NONE, NULL, "");
	if (mx_names_member(mx_status, ctx->key))
		return fine;
	if (mx_status->word == MX_VERDICT_MEMBER) {
		other = members_find16(view->zone.members, mx_status->member);
		return found(other == NULL                                        ? MX_MISSPELT
		             : strcmp(other->card.name, ctx->settings->name) == 0 ? MX_OLD_SERVER
		                                                                  : MX_OTHER_MEMBER,
		        other, mx_status->reason);
	}
	host = strchr(mx_status->reason, ' ');
	diagnosis = judge_host(ctx, mx_status->domain, host != NULL ? host + 1 : mx_status->reason);
	return found(diagnosis == MX_NO_DOT && mx_status->has_others ? MX_NO_DOT_YET : diagnosis, NULL,
	        mx_status->reason);
}

/* --- strangers, and back ---------------------------------------------------------------------------------
 */

/* One relay that strangers reach, and that takes the mail, is enough. */
static struct finding judge_strangers(
        const struct context *ctx, const struct path_view *view, const char *domain)
{
	struct finding worst = found(STRANGERS_NOT_ASKED, NULL, "");
	const struct member *relay;
	unsigned at = 0;

	while ((relay = next_relay(view, &at)) != NULL) {
		const struct probe_result *test = &relay->found[0];

		if (!is_served_by(view, relay))
			continue;
		if (!relay_is_reachable(ctx, view->zone.members, view->zone.delegation, relay, 0)) {
			if (test->asked_ms != 0)
				worst = found(test->wrong_host_ms != 0 ? STRANGERS_OTHER_SERVER
				                                       : STRANGERS_SHUT_OUT,
				        relay, test->reason);
		} else if (relay != view->zone.members->self && takes_of(view, relay, domain) != ACCEPT_OK) {
			worst = found(STRANGERS_NOT_TAKEN, relay, "");
		} else {
			return fine;
		}
	}
	return worst;
}

static struct finding judge_home(const struct path_view *view)
{
	const struct member *self = view->zone.members->self, *relay;
	unsigned at = 0;

	while ((relay = next_relay(view, &at)) != NULL) {
		const struct relay_report *report = relay_status_get(view->relay_status, relay->key);
		struct lines lines = lines_of(
		        text_bytes(report != NULL && report->waiting != NULL ? report->waiting : ""));
		struct line line;

		if (relay == self || relay->beacon.key == NULL ||
		        !sorted_set_contains(relay->beacon.unreachable, KEY16_SIZE, self->key, KEY16_SIZE))
			continue;
		/* Its queue has this server's words. */
		while (lines_next(&lines, &line)) {
			if (line.count > 4)
				return found(HOME_REFUSES, relay, (const char *)line.fields[4].data);
		}
		return found(HOME_IS_SILENT, relay, "");
	}
	return fine;
}

/* --- all -------------------------------------------------------------------------------------------------
 */

static void set(struct stage_result *link, const struct finding *finding, int64_t now_ms)
{
	if (link->diagnosis != finding->diagnosis || link->since_ms == 0)
		link->since_ms = max_ms(now_ms, 1);
	link->diagnosis = finding->diagnosis;
	memset(link->at, 0, KEY_SIZE);
	if (finding->at != NULL)
		memcpy(link->at, finding->at->key, KEY_SIZE);
	snprintf(link->reason, sizeof link->reason, "%.*s", (int)strcspn(finding->reason, "\n"),
	        finding->reason);
}

/* Relays look again when the owner has changed the MX. */
static void tell_relays(struct path_check *path_check, struct context *ctx, const struct path_view *view,
        const struct mx_status *mx_status)
{
	uint8_t hash[HASH_SIZE];
	const struct member *relay;
	unsigned at = 0;

	if (mx_status == NULL || mx_status->at_ms == 0)
		return;
	document_hash(text_bytes(mx_status->reason), hash);
	if (memcmp(hash, path_check->mx_seen, HASH_SIZE) == 0)
		return;
	memcpy(path_check->mx_seen, hash, HASH_SIZE);
	while ((relay = next_relay(view, &at)) != NULL) {
		struct peer *peer = peers_up(view->zone.peers, relay->key);

		if (peer != NULL)
			peer_send(peer, ctx, &(struct message){.type = MESSAGE_REFRESH});
	}
}

static void settle(struct path_checks *path_checks, const struct settings *settings)
{
	struct path_check *list = allocate(settings->domain_count + 1, sizeof *list);

	for (unsigned i = 0; i < settings->domain_count; i++) {
		memcpy(list[i].domain, settings->domains[i].text, sizeof list[i].domain);
		for (unsigned k = 0; k < path_checks->count; k++) {
			if (strcmp(path_checks->list[k].domain, list[i].domain) == 0)
				list[i] = path_checks->list[k];
		}
	}
	free(path_checks->list);
	path_checks->list = list;
	path_checks->count = settings->domain_count;
}

void path_checks_run(struct path_checks *path_checks, struct context *ctx, const struct path_view *view)
{
	if (!context_is_turn(ctx, &path_checks->look_ms, LOOK_EVERY_MS))
		return;
	settle(path_checks, ctx->settings);
	for (unsigned i = 0; i < path_checks->count; i++) {
		struct path_check *path_check = &path_checks->list[i];
		const struct mx_status *mx_status = mx_monitor_get(view->mx_monitor, path_check->domain);
		struct finding findings[STAGES] = {
		        [STAGE_MTA] = judge_server(ctx, view, path_check->domain),
		        [STAGE_RELAYS] = judge_relays(ctx, view, path_check->domain),
		        [STAGE_DNS] = judge_dns(ctx, view, mx_status),
		        [STAGE_MX] = judge_mx(ctx, view, mx_status),
		        [STAGE_REACHABILITY] = judge_strangers(ctx, view, path_check->domain),
		        [STAGE_HOME] = judge_home(view),
		};
		bool is_whole = true;

		for (unsigned link = 0; link < STAGES; link++)
			is_whole &= findings[link].diagnosis == DIAGNOSIS_OK;
		/* Mail arrives, but only while this machine runs. What stops it now is said before that. */
		if (is_whole && mx_status->is_here)
			findings[STAGE_DNS] = found(DNS_ONLY_HERE, NULL, "");
		for (unsigned link = 0; link < STAGES; link++)
			set(&path_check->links[link], &findings[link], ctx->now.mono_ms);
		tell_relays(path_check, ctx, view, mx_status);
	}
}
