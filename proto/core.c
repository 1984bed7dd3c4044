/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Hands each thing that comes in to the room that it is for, then asks all rooms once what follows.
 */
#include "proto/core_state.h"

#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"

enum { SOON_MS = 50, LOOK_REST_MS = 2000, FRONT_MS = 120000 };

struct core *core_create(const uint8_t *secret, const uint8_t seed[32])
{
	struct core *core = allocate(1, sizeof *core);
	uint8_t drawn[KEY_SIZE];

	core->node.secret = secret;
	memcpy(core->node.key, secret + 32, KEY_SIZE);
	entropy_init(&core->node.entropy, seed);
	entropy_draw(&core->node.entropy, drawn, sizeof drawn);
	identity_init(&core->peers.identity, secret, drawn);
	sodium_memzero(drawn, sizeof drawn);
	members_init(&core->members, core->node.key);
	core->node.wake_ms = NEVER_MS;
	return core;
}

void core_destroy(struct core *core)
{
	if (core == NULL)
		return;
	peers_fini(&core->peers);
	members_fini(&core->members);
	server_fini(&core->server);
	looks_fini(&core->looks);
	rows_fini(&core->rows);
	queue_fini(&core->queue);
	homes_fini(&core->homes);
	clients_fini(&core->clients);
	strangers_fini(&core->strangers);
	name_servers_fini(&core->servers);
	chains_fini(&core->chains);
	node_fini(&core->node);
	sodium_memzero(core, sizeof *core);
	free(core);
}

void core_restore(struct core *core, const char *name, struct bytes value)
{
	struct member *whose;

	if (strncmp(name, "card ", 5) == 0) {
		members_take_card(&core->members, &core->node, value, true, &whose);
		if (whose == core->members.self)
			server_restore(&core->server, &whose->card);
	} else if (strncmp(name, "row ", 4) == 0)
		rows_restore(&core->rows, name + 4, value);
	else if (strncmp(name, "list ", 5) == 0)
		clients_restore(&core->clients, name + 5, value);
}

/* --- what follows ---------------------------------------------------------------------------------------- */

/* A publisher that begins anew has met nobody yet. That takes no member's own server out of its card. */
static bool has_front(struct core *core)
{
	const struct member *self = core->members.self;
	struct node *node = &core->node;
	const struct settings *settings = node->settings;

	/* Its mailboxes are elsewhere, and nobody has told this mail server the way. */
	if (settings->home.port != 0 && core->server.is_known && settings->domain_count > 0 && !server_has(&core->server, settings->domains->text))
		return false;
	if (strangers_reach(node, &core->members, &core->servers, self, 0)) {
		core->own.front_ms = node->now.mono_ms;
		return true;
	}
	return self->card.key != NULL && list_has(self->card.chosen, KEY16_SIZE, self->key, KEY16_SIZE) &&
	       !node_is_time(node, later(core->own.front_ms, node->started_ms) + FRONT_MS);
}

static void say_own(struct core *core)
{
	struct own_words words = {
	        .serves = bytes_of(core->rows.serves, core->rows.serves_count * (size_t)KEY16_SIZE),
	        .unreached = bytes_of(core->homes.unreached, core->homes.unreached_count * (size_t)KEY16_SIZE),
	        .met = bytes_of(core->strangers.met, core->strangers.met_count * (size_t)MET_SIZE),
	        .has_front = has_front(core),
	};

	own_step(&core->own, &core->node, &core->members, &core->peers, &core->gossip, &core->server, &words);
}

struct zone_view core_zone_view(const struct core *core)
{
	return (struct zone_view){&core->members, &core->peers, &core->server, &core->homes, &core->rows, &core->servers,
	        &core->strangers};
}

static void ask_queue(struct core *core)
{
	struct writer names = {.max = DOMAINS_MAX * (DOMAIN_LENGTH_MAX + 1) * 4};

	if (core->rows.count == 0 || !queue_is_due(&core->queue, &core->node))
		return;
	for (unsigned i = 0; i < core->rows.count; i++)
		writer_texts(&names, core->rows.list[i].domain, "\n");
	queue_ask(&core->queue, &core->node, &names);
}

/* A member has said LOOK. Each costs questions to DNS and to his home, so one that comes too early waits. */
static void look_again(struct core *core)
{
	for (unsigned i = 0; i < core->peers.count; i++) {
		struct peer *peer = core->peers.list[i];
		struct member *member = peer->wants_look ? members_find(&core->members, peer->key) : NULL;

		if (member == NULL || !node_is_time(&core->node, peer->look_ms))
			continue;
		peer->wants_look = false;
		peer->look_ms = core->node.now.mono_ms + LOOK_REST_MS;
		strangers_look(member);
		looks_hurry(&core->looks, &core->node, member->card.domains);
		homes_lost(&core->homes, &core->node, member->key);
		core->is_news = true;
	}
}

/* After news each room is asked, in this order. If only time has passed, those alone who have waited for it. */
#define ASK(call)                                                                    \
	do {                                                                         \
		if (core->is_news || core->waits[room] <= node->now.mono_ms) {       \
			node->wake_ms = NEVER_MS;                                    \
			call;                                                        \
			core->waits[room] = node->wake_ms;                           \
		}                                                                    \
		wake_ms = earlier(wake_ms, core->waits[room++]);                     \
	} while (0)

static void step(struct core *core)
{
	struct node *node = &core->node;
	bool is_publisher = node->settings->publish && !node->settings->observe;
	struct zone_view view = core_zone_view(core);
	int64_t wake_ms = NEVER_MS;
	unsigned room = 0;

	ASK(members_step(&core->members, node));
	ASK(peers_step(&core->peers, node, &core->members, name_servers_publishers(&core->servers)));
	ASK(gossip_step(&core->gossip, node, &core->peers, &core->members));
	ASK(look_again(core));
	ASK(server_step(&core->server, node, &core->members));
	ASK(name_servers_step(&core->servers, node));
	ASK(rows_step(&core->rows, node, &core->members, &core->server, &core->looks, &core->queue, &core->homes));
	ASK(looks_step(&core->looks, node));
	ASK(ask_queue(core));
	ASK(homes_step(&core->homes, node, &core->members, &core->rows, &core->queue));
	ASK(strangers_step(&core->strangers, node, &core->members, is_publisher));
	ASK(clients_step(&core->clients, node, &core->peers, &core->members, &core->server, &core->rows, &core->looks, &core->queue,
	        &core->homes));
	ASK(say_own(core));
	ASK(zone_step(&core->zone, node, &view));
	ASK(chains_step(&core->chains, node, &(struct chain_view){view, &core->looks, &core->clients, own_is_copied(&core->own, node)}));
	node->wake_ms = wake_ms;
}

/* What a step has done may be news for one before it. */
static void go_on(struct core *core)
{
	if (core->node.settings == NULL)
		return;
	for (unsigned rounds = 0; rounds < 4; rounds++) {
		uint64_t before = core->members.generation + core->looks.generation + core->rows.generation + core->homes.generation;

		step(core);
		core->is_news = before != core->members.generation + core->looks.generation + core->rows.generation + core->homes.generation ||
		                core->members.is_stale;
		if (!core->is_news)
			return;
	}
	core->node.wake_ms = core->node.now.mono_ms + 1;
}

static void settle(struct core *core)
{
	core->is_news = true;
	go_on(core);
}

/* --- what comes in --------------------------------------------------------------------------------------- */

void core_settings(struct core *core, struct moment now, const struct settings *settings)
{
	struct settings *copy = settings_copy(settings);

	core->node.now = now;
	if (core->node.settings == NULL)
		core->node.started_ms = now.mono_ms;
	settings_destroy(core->node.settings);
	core->node.settings = copy;
	core->node.settings_generation++;
	core->members.walk_ms = 0;
	core->rows.generation++; /* they have this node's own name */
	core->server.ask_ms = core->servers.ask_ms = 0;
	settle(core);
}

void core_opened(struct core *core, struct moment now, uint32_t session, const struct place *from)
{
	core->node.now = now;
	peers_opened(&core->peers, &core->node, session, from);
	settle(core);
}

void core_closed(struct core *core, struct moment now, uint32_t session, const char *text)
{
	const struct peer *peer;

	core->node.now = now;
	peer = peers_closed(&core->peers, &core->node, session, text);
	if (peer != NULL)
		homes_lost(&core->homes, &core->node, peer->key);
	settle(core);
}

/* False: nothing follows from it. Most beacons come once from each neighbour. */
static bool take(struct core *core, struct peer *peer, const struct message *message)
{
	struct member *member = members_find(&core->members, peer->key);

	if (member != NULL)
		member->heard_ms = later(core->node.now.mono_ms, 1);
	if (message->type == 0) {
		gossip_up(peer, &core->node, &core->members);
		homes_lost(&core->homes, &core->node, peer->key);
	} else if (message->type <= MESSAGE_BEACON) {
		return gossip_take(&core->gossip, &core->node, &core->peers, &core->members, peer, message);
	} else if (message->type == MESSAGE_LOOK) {
		if (peer->wants_look)
			return false;
		peer->wants_look = true;
	} else {
		clients_take(&core->clients, &core->node, &core->members, &core->rows, peer, message);
	}
	return true;
}

void core_recv(struct core *core, struct moment now, uint32_t session, struct bytes bytes)
{
	struct message message;
	struct peer *peer;
	bool is_news = false;

	core->node.now = now;
	peer = peers_recv(&core->peers, &core->node, session, bytes);
	while (peer != NULL && peers_next(&core->peers, &core->node, &core->members, peer, &message))
		is_news |= take(core, peer, &message);
	/* First others get what is new. What follows from it here can wait for a moment, also for more that comes. */
	if (!is_news && (peer == NULL || !peer->is_gone))
		return;
	core->is_news = true;
	core->node.wake_ms = earlier(core->node.wake_ms, now.mono_ms + SOON_MS);
}

void core_answer(struct core *core, struct moment now, uint64_t id, bool ok, struct bytes data)
{
	struct node *node = &core->node;

	node->now = now;
	if (!server_answered(&core->server, node, id, ok, data) && !looks_answered(&core->looks, node, id, ok, data) &&
	        !rows_written(&core->rows, node, id, ok, data) && !queue_answered(&core->queue, node, id, ok, data) &&
	        !homes_answered(&core->homes, node, &core->queue, id, ok, data) &&
	        !clients_answered(&core->clients, node, id, ok, data) &&
	        !strangers_answered(&core->strangers, node, &core->members, &core->peers, id, ok, data) &&
	        !name_servers_answered(&core->servers, node, id, ok, data))
		zone_answered(&core->zone, node, id, ok, data);
	settle(core);
}

void core_hint(struct core *core, struct moment now, const struct address *address)
{
	core->node.now = now;
	peers_hint(&core->peers, &core->node, &core->members, address);
	homes_hint(&core->homes, &core->node, address);
	settle(core);
}

void core_check(struct core *core, struct moment now)
{
	static const struct address everywhere;
	struct node *node = &core->node;

	node->now = now;
	core->server.ask_ms = core->servers.ask_ms = core->queue.ask_ms = core->looks.next_ms = 0;
	strangers_hurry(&core->members);
	homes_hint(&core->homes, node, &everywhere);
	for (unsigned i = 0; i < core->peers.count; i++) {
		if (core->peers.list[i]->is_up)
			peer_tell(core->peers.list[i], node, &(struct message){.type = MESSAGE_LOOK});
	}
	for (unsigned i = 0; i < core->looks.count; i++)
		core->looks.list[i].next_ms = 0;
	settle(core);
}

void core_judge(struct core *core, struct moment now)
{
	core->node.now = now;
	core->chains.look_ms = 0;
	settle(core);
}

void core_tick(struct core *core, struct moment now)
{
	core->node.now = now;
	go_on(core);
}

int64_t core_due(const struct core *core)
{
	return core->node.wake_ms;
}

bool core_effect_next(struct core *core, struct effect *out)
{
	return node_effect_next(&core->node, out);
}
