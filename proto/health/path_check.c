/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/path_check.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"

enum { LOOK_EVERY_MS = 5000 };

void chains_fini(struct chains *chains)
{
	free(chains->list);
	*chains = (struct chains){.count = 0};
}

enum link_name chain_broken(const struct chain *chain)
{
	unsigned link = 0;

	while (link < CHAIN_LINKS && chain->links[link].trouble == TROUBLE_NONE)
		link++;
	return (enum link_name)link;
}

struct finding {
	enum trouble trouble;
	const struct member *at;
	const char *words;
};

static struct finding found(enum trouble trouble, const struct member *at, const char *words)
{
	return (struct finding){trouble, at, words};
}

static const struct finding fine = {TROUBLE_NONE, NULL, ""};

/* --- this node's own server ------------------------------------------------------------------------------ */

static struct finding judge_server(const struct node *node, const struct chain_view *view, const char *domain)
{
	const struct server *server = view->zone.server;
	const struct report *report = clients_open(view->clients, view->zone.members);

	if (view->is_copied) /* much else is wrong then, now here and now there */
		return found(SERVER_IS_COPIED, NULL, "");
	if (report != NULL)
		return found(SERVER_IS_OPEN, members_find(view->zone.members, report->relay), report->open);
	/* A home that meshd.conf names is judged by the relays. */
	if (node->settings->home.port != 0)
		return fine;
	if (!server->is_known)
		return found(server->words[0] != '\0' ? SERVER_DOWN : SERVER_UNKNOWN, NULL, server->words);
	if (!server->is_up)
		return found(SERVER_DOWN, NULL, server->words);
	if (!server_has(server, domain))
		return found(server->asked != 0 ? SERVER_UNKNOWN : SERVER_LACKS_DOMAIN, NULL, "");
	return server->key_count == 0 ? found(SERVER_LACKS_KEY, NULL, "") : fine;
}

/* --- relays ---------------------------------------------------------------------------------------------- */

/* The next of this node's relays that strangers may be sent to, itself included. */
static const struct member *next_relay(const struct chain_view *view, unsigned *at)
{
	const struct member *self = view->zone.members->self;

	while (self->card.key != NULL && *at * KEY16_SIZE < self->card.chosen.length) {
		const struct member *relay =
		        members_find16(view->zone.members, self->card.chosen.data + (*at)++ * (size_t)KEY16_SIZE);

		if (relay != NULL && relay->card.key != NULL)
			return relay;
	}
	return NULL;
}

static bool is_served_by(const struct chain_view *view, const struct member *relay)
{
	const struct member *self = view->zone.members->self;

	return relay == self || list_has(relay->card.serves, KEY16_SIZE, self->key, KEY16_SIZE);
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
static enum takes takes_of(const struct chain_view *view, const struct member *relay, const char *domain)
{
	const struct report *report = clients_report(view->clients, relay->key);
	struct lines lines = lines_of(text_bytes(report != NULL && report->takes != NULL ? report->takes : ""));
	struct line line;
	uint64_t takes;

	while (lines_next(&lines, &line)) {
		if (bytes_equal(line.fields[0], text_bytes(domain)) && line.count > 1 && field_number(line.fields[1], TAKES_ANSWERS, &takes))
			return (enum takes)takes;
	}
	return TAKES_MAIL;
}

static struct finding judge_relays(const struct node *node, const struct chain_view *view, const char *domain)
{
	const struct peers *peers = view->zone.peers;
	const struct member *relay, *absent = NULL, *local = NULL;
	bool has_willing = false;
	unsigned at = 0;

	if (node->settings->friend_count == 0)
		return found(RELAYS_NO_FRIEND, NULL, "");
	for (unsigned i = 0; i < peers->link_count && !is_connected(peers); i++) {
		const struct link *link = &peers->links[i];

		if (link->trouble[0] != '\0')
			return found(link->is_unknown ? RELAYS_KEY_UNKNOWN : RELAYS_NOT_CONNECTED, members_find(view->zone.members, link->key),
			        link->trouble);
	}
	while ((relay = next_relay(view, &at)) != NULL) {
		if (relay == view->zone.members->self)
			continue;
		if (is_served_by(view, relay))
			return fine;
		if (peers_up(peers, relay->key) == NULL)
			absent = relay;
		else if (takes_of(view, relay, domain) == TAKES_LOCAL)
			local = relay;
		else
			has_willing = true;
	}
	if (local != NULL)
		return found(RELAYS_LOCAL, local, "");
	if (absent != NULL && !has_willing && is_connected(peers))
		return found(RELAYS_NOT_CONNECTED, absent, "");
	return found(is_connected(peers) && absent == NULL && !has_willing ? RELAYS_NONE_OFFERS : RELAYS_NOT_CALLED, NULL, "");
}

/* --- DNS ------------------------------------------------------------------------------------------------- */

static struct finding judge_dns(const struct node *node, const struct chain_view *view, const struct look *look)
{
	const struct name_servers *servers = view->zone.servers;
	const struct member *publisher = NULL;
	const char *words = servers->words;

	if (node->settings->pool_count == 0)
		return found(DNS_NO_POOL, NULL, "");
	if (servers->is_none)
		return found(DNS_POOL_NOT_NAMED, NULL, "");
	for (unsigned i = 0; i < servers->count; i++) {
		if (servers->list[i].answers)
			words = NULL;
		else if (words != NULL)
			words = servers->list[i].words;
		if (publisher == NULL)
			publisher = members_find(view->zone.members, servers->list[i].key);
	}
	if (words != NULL && servers->seen_ms != 0)
		return found(publisher != NULL ? DNS_POOL_SILENT : DNS_POOL_LOST, publisher, words);
	for (unsigned i = 0; i < servers->count; i++) {
		if (servers->list[i].lacks_us)
			return found(DNS_POOL_LACKS_US, NULL, servers->list[i].name);
	}
	/* One name server is enough for senders, and relays stay with the MX that they know. */
	if (look == NULL || look->fault[0] == '\0' || (!look->is_silent && look_names(look, node->key)))
		return fine;
	return found(look->is_silent ? DNS_SILENT : DNS_NOT_AGREED, NULL, look->fault);
}

/* The names of the MX: what somebody types wrongly most often. */
static enum trouble judge_host(const struct node *node, const char *domain, const char *host)
{
	struct key16_text own = key16_text(node->key);
	size_t length = strlen(host), domain_length = strlen(domain);

	for (unsigned i = 0; i < node->settings->pool_count; i++) {
		const char *pool = node->settings->pools[i].text;
		const char *at = strstr(host, pool);

		/* "KEY16.POOL.DOMAIN": the name had no dot at its end. */
		if (at != NULL && at > host && length > domain_length && strcmp(host + length - domain_length, domain) == 0 &&
		        at + strlen(pool) + 1 == host + length - domain_length)
			return MX_NO_DOT;
		if (at != NULL || strncmp(host, own.text, KEY_POOL_LENGTH) == 0)
			return MX_MISSPELT;
	}
	return strncmp(host, own.text, KEY_POOL_LENGTH) == 0 ? MX_MISSPELT : MX_ELSEWHERE;
}

static struct finding judge_mx(const struct node *node, const struct chain_view *view, const struct look *look)
{
	const struct member *other;
	enum trouble trouble;
	const char *host;

	if (look == NULL || look->at_ms == 0)
		return found(MX_NOT_LOOKED, NULL, "");
	if (look->word == LOOK_NO_MX)
		return found(MX_NONE, NULL, "");
	if (look_names(look, node->key))
		return fine;
	if (look->word == LOOK_MEMBER) {
		other = members_find16(view->zone.members, look->member);
		return found(other == NULL ? MX_MISSPELT : strcmp(other->card.name, node->settings->name) == 0 ? MX_OLD_SERVER : MX_OTHER_MEMBER,
		        other, look->words);
	}
	host = strchr(look->words, ' ');
	trouble = judge_host(node, look->domain, host != NULL ? host + 1 : look->words);
	return found(trouble == MX_NO_DOT && look->has_others ? MX_NO_DOT_YET : trouble, NULL, look->words);
}

/* --- strangers, and back --------------------------------------------------------------------------------- */

/* One relay that strangers reach, and that takes the mail, is enough. */
static struct finding judge_strangers(const struct node *node, const struct chain_view *view, const char *domain)
{
	struct finding worst = found(STRANGERS_NOT_ASKED, NULL, "");
	const struct member *relay;
	unsigned at = 0;

	while ((relay = next_relay(view, &at)) != NULL) {
		const struct found *test = &relay->found[0];

		if (!is_served_by(view, relay))
			continue;
		if (!strangers_reach(node, view->zone.members, view->zone.servers, relay, 0)) {
			if (test->asked_ms != 0)
				worst = found(test->other_ms != 0 ? STRANGERS_OTHER_SERVER : STRANGERS_SHUT_OUT, relay, test->words);
		} else if (relay != view->zone.members->self && takes_of(view, relay, domain) != TAKES_MAIL) {
			worst = found(STRANGERS_NOT_TAKEN, relay, "");
		} else {
			return fine;
		}
	}
	return worst;
}

static struct finding judge_home(const struct chain_view *view)
{
	const struct member *self = view->zone.members->self, *relay;
	unsigned at = 0;

	while ((relay = next_relay(view, &at)) != NULL) {
		const struct report *report = clients_report(view->clients, relay->key);
		struct lines lines = lines_of(text_bytes(report != NULL && report->waiting != NULL ? report->waiting : ""));
		struct line line;

		if (relay == self || relay->beacon.key == NULL ||
		        !list_has(relay->beacon.unreached, KEY16_SIZE, self->key, KEY16_SIZE))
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

/* --- all ------------------------------------------------------------------------------------------------- */

static void set(struct chain_link *link, const struct finding *finding, int64_t now_ms)
{
	if (link->trouble != finding->trouble || link->since_ms == 0)
		link->since_ms = later(now_ms, 1);
	link->trouble = finding->trouble;
	memset(link->at, 0, KEY_SIZE);
	if (finding->at != NULL)
		memcpy(link->at, finding->at->key, KEY_SIZE);
	snprintf(link->words, sizeof link->words, "%.*s", (int)strcspn(finding->words, "\n"), finding->words);
}

/* Relays look again when the owner has changed the MX. */
static void tell_relays(struct chain *chain, struct node *node, const struct chain_view *view, const struct look *look)
{
	uint8_t hash[HASH_SIZE];
	const struct member *relay;
	unsigned at = 0;

	if (look == NULL || look->at_ms == 0)
		return;
	document_hash(text_bytes(look->words), hash);
	if (memcmp(hash, chain->mx_seen, HASH_SIZE) == 0)
		return;
	memcpy(chain->mx_seen, hash, HASH_SIZE);
	while ((relay = next_relay(view, &at)) != NULL) {
		struct peer *peer = peers_up(view->zone.peers, relay->key);

		if (peer != NULL)
			peer_tell(peer, node, &(struct message){.type = MESSAGE_LOOK});
	}
}

static void settle(struct chains *chains, const struct settings *settings)
{
	struct chain *list = allocate(settings->domain_count + 1, sizeof *list);

	for (unsigned i = 0; i < settings->domain_count; i++) {
		memcpy(list[i].domain, settings->domains[i].text, sizeof list[i].domain);
		for (unsigned k = 0; k < chains->count; k++) {
			if (strcmp(chains->list[k].domain, list[i].domain) == 0)
				list[i] = chains->list[k];
		}
	}
	free(chains->list);
	chains->list = list;
	chains->count = settings->domain_count;
}

void chains_step(struct chains *chains, struct node *node, const struct chain_view *view)
{
	if (!node_is_turn(node, &chains->look_ms, LOOK_EVERY_MS))
		return;
	settle(chains, node->settings);
	for (unsigned i = 0; i < chains->count; i++) {
		struct chain *chain = &chains->list[i];
		const struct look *look = looks_find(view->looks, chain->domain);
		struct finding findings[CHAIN_LINKS] = {
		        [CHAIN_SERVER] = judge_server(node, view, chain->domain),
		        [CHAIN_RELAYS] = judge_relays(node, view, chain->domain),
		        [CHAIN_DNS] = judge_dns(node, view, look),
		        [CHAIN_MX] = judge_mx(node, view, look),
		        [CHAIN_STRANGERS] = judge_strangers(node, view, chain->domain),
		        [CHAIN_HOME] = judge_home(view),
		};
		bool is_whole = true;

		for (unsigned link = 0; link < CHAIN_LINKS; link++)
			is_whole &= findings[link].trouble == TROUBLE_NONE;
		/* Mail arrives, but only while this machine runs. What stops it now is said before that. */
		if (is_whole && look->is_here)
			findings[CHAIN_DNS] = found(DNS_ONLY_HERE, NULL, "");
		for (unsigned link = 0; link < CHAIN_LINKS; link++)
			set(&chain->links[link], &findings[link], node->now.mono_ms);
		tell_relays(chain, node, view, look);
	}
}
