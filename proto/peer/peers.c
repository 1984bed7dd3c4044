/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/peers.h"

#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/say.h"
#include "proto/util/sorted.h"

#define INCOMING_BIT 0x80000000u

enum {
	SESSIONS_MAX = 512,
	HANDSHAKES_MAX = 64, /* of who hasn't said who he is: a flood pushes out its own, the oldest first */
	ALL_MAX = 12,        /* members among whom everybody is a neighbour of everybody */
	FRIENDS_NEAR = 16,
	BY_CHANCE = 2,
	PING_MS = 10000,     /* all are told at the same moment, so that this node wakes up once. Nobody waits longer than twice that */
	SILENCE_MS = 40000,
	HANDSHAKE_MS = 10000,
	DIAL_FIRST_MS = 500,
	DIAL_LAST_MS = 30000,
	DRAW_MS = 3600000, /* then others come by chance */
	UNNEEDED_MS = 60000, /* a session that nobody here wants any more is kept so long */
	CROWD_MAX = 32, /* sessions with those whom one friend has brought, or his part of */
	CROWDS_MAX = 256,
};

/* --- the list -------------------------------------------------------------------------------------------- */

static void sweep(struct peers *peers)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];

		if (!peer->is_gone) {
			peers->list[kept++] = peer;
			continue;
		}
		session_fini(&peer->session);
		free(peer->wanted);
		free(peer);
	}
	peers->count = kept;
}

void peers_fini(struct peers *peers)
{
	for (unsigned i = 0; i < peers->count; i++)
		peers->list[i]->is_gone = true;
	sweep(peers);
	free(peers->list);
	free(peers->links);
	sodium_memzero(peers, sizeof *peers);
}

static struct peer *find(const struct peers *peers, uint32_t id)
{
	for (unsigned i = 0; i < peers->count; i++) {
		if (peers->list[i]->id == id && !peers->list[i]->is_gone)
			return peers->list[i];
	}
	return NULL;
}

struct peer *peers_up(const struct peers *peers, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; i < peers->count; i++) {
		if (peers->list[i]->is_up && memcmp(peers->list[i]->key, key, KEY_SIZE) == 0)
			return peers->list[i];
	}
	return NULL;
}

static struct peer *add(struct peers *peers, const struct node *node, uint32_t id, const struct place *place)
{
	struct peer *peer = allocate(1, sizeof *peer), **added = array_add(&peers->list, &peers->count, sizeof *added);

	*peer = (struct peer){.id = id, .outgoing = (id & INCOMING_BIT) == 0, .place = *place};
	peer->opened_ms = peer->heard_ms = peer->sent_ms = node->now.mono_ms;
	return *added = peer;
}

static struct link *find_link(const struct peers *peers, const uint8_t *key)
{
	return sorted_find(peers->links, peers->link_count, sizeof *peers->links, key, by_key);
}

/* --- saying ---------------------------------------------------------------------------------------------- */

static void flush(struct peer *peer, struct node *node)
{
	struct writer *output = &peer->session.output;
	struct effect *effect;

	if (output->length == 0 || peer->is_gone)
		return;
	effect = node_put(node, EFFECT_SEND, NULL);
	effect->session = peer->id;
	if (writer_take(output, &effect->data, &effect->length) == RESULT_OK)
		peer->sent_ms = node->now.mono_ms;
}

void peer_tell(struct peer *peer, struct node *node, const struct message *message)
{
	struct writer w = {.max = MESSAGE_SIZE_MAX};

	message_put(&w, message);
	if (w.error == RESULT_OK && !peer->is_gone && peer->session.state == SESSION_AUTHENTICATED &&
	        session_send(&peer->session, writer_bytes(&w)) == RESULT_OK)
		flush(peer, node);
	writer_fini(&w);
}

void peer_close(struct peer *peer, struct node *node)
{
	if (peer->is_gone)
		return;
	peer->is_gone = true;
	peer->is_up = false;
	node_put(node, EFFECT_CLOSE, NULL)->session = peer->id;
}

static void refuse(struct peer *peer, struct node *node, enum refusal refusal)
{
	peer_tell(peer, node, &(struct message){.type = MESSAGE_REFUSE, .refusal = refusal});
	peer_close(peer, node);
}

/* --- links ----------------------------------------------------------------------------------------------- */

static void link_failed(struct link *link, struct node *node, const char *trouble)
{
	if (link == NULL)
		return;
	if (link->tries == 0)
		link->since_ms = node->now.mono_ms;
	link->tries++;
	link->next_ms = node->now.mono_ms + node_jitter(node, link->wait_ms);
	link->wait_ms = earlier(link->wait_ms * 2, DIAL_LAST_MS);
	snprintf(link->trouble, sizeof link->trouble, "%s", trouble);
	link->is_unknown = false;
}

static void link_came_up(struct link *link, const struct node *node)
{
	if (link == NULL)
		return;
	link->since_ms = node->now.mono_ms;
	link->wait_ms = DIAL_FIRST_MS;
	link->tries = 0;
	link->trouble[0] = '\0';
}

/* Where its card says; while that fails, in turn where the friend's line says. */
static struct place place_of(const struct node *node, const struct members *members, const struct link *link)
{
	const struct friend *friend = settings_friend(node->settings, link->key);
	const struct member *member = members_find(members, link->key);
	bool has_card = member != NULL && member->card.key != NULL;

	if (friend != NULL && (!has_card || link->tries % 2 == 1))
		return friend->place;
	return has_card ? member->card.vpn : (struct place){.port = 0};
}

/* A crowd leaves room for others. */
static bool has_room(const struct peers *peers, const struct node *node, const struct members *members, const uint8_t key[KEY_SIZE])
{
	unsigned count = 0;

	for (unsigned i = 0; i < peers->count; i++)
		count += peers->list[i]->is_up && members_are_of_one(members, peers->list[i]->key, key);
	return settings_friend(node->settings, key) != NULL || (peers->count < SESSIONS_MAX - 2 * HANDSHAKES_MAX &&
	               (count < CROWD_MAX || count < CROWDS_MAX / (node->settings->friend_count + 1)));
}

static void dial(struct peers *peers, struct node *node, const struct members *members, struct link *link)
{
	struct place place = place_of(node, members, link);
	struct effect *effect;

	link->next_ms = node->now.mono_ms + HANDSHAKE_MS;
	if (place.port == 0 || peers->count >= SESSIONS_MAX || !has_room(peers, node, members, link->key))
		return;
	peers->last_id = (peers->last_id + 1) & ~INCOMING_BIT;
	memcpy(add(peers, node, peers->last_id, &place)->key, link->key, KEY_SIZE);
	effect = node_put(node, EFFECT_DIAL, NULL);
	effect->session = peers->last_id;
	effect->place = place;
}

static bool is_dialled(const struct peers *peers, const uint8_t *key)
{
	for (unsigned i = 0; i < peers->count; i++) {
		const struct peer *peer = peers->list[i];

		if (!peer->is_gone && (peer->is_up || peer->outgoing) && memcmp(peer->key, key, KEY_SIZE) == 0)
			return true;
	}
	return false;
}

void peers_hint(struct peers *peers, struct node *node, const struct members *members, const struct address *address)
{
	for (unsigned i = 0; i < peers->link_count; i++) {
		struct link *link = &peers->links[i];
		struct place place = place_of(node, members, link);

		if (address->length != 0 && address_compare(&place.address, address) != 0)
			continue;
		link->next_ms = node->now.mono_ms;
		link->wait_ms = DIAL_FIRST_MS;
	}
}

/* --- neighbours ------------------------------------------------------------------------------------------ */

/* Others come in an order that nobody can foresee, and that is another one each hour. */
static uint32_t lot_of(const struct peers *peers, const struct member *member)
{
	uint32_t hash[4];

	crypto_generichash((uint8_t *)hash, sizeof hash, member->key, KEY_SIZE, peers->drawn, sizeof peers->drawn);
	return hash[0];
}

static bool is_near(const struct members *members, const struct member *member, struct bytes publishers, unsigned *friends)
{
	const struct card *own = &members->self->card;
	bool i_publish = list_has(publishers, KEY_SIZE, members->self->key, KEY_SIZE);

	if (member->steps == 1 && (*friends)++ < FRIENDS_NEAR)
		return true;
	if (own->key != NULL && list_has(own->chosen, KEY16_SIZE, member->key, KEY16_SIZE))
		return true;
	/* A publisher is to hear at once of the relays that it names, and what others have met. */
	return i_publish && ((member->card.key != NULL && member->card.relays && member->card.serves.length > 0) ||
	                            list_has(publishers, KEY_SIZE, member->key, KEY_SIZE));
}

static void want(struct peers *peers, struct link **links, unsigned *count, const struct member *member)
{
	const struct link *before = find_link(peers, member->key);
	struct link *link = array_add(links, count, sizeof *link);

	*link = before != NULL ? *before : (struct link){.wait_ms = DIAL_FIRST_MS};
	memcpy(link->key, member->key, KEY_SIZE);
}

static void choose(struct peers *peers, const struct members *members, struct bytes publishers)
{
	struct link *links = NULL;
	unsigned count = 0, friends = 0, all = 0;
	const struct member *drawn[BY_CHANCE] = {NULL};
	uint32_t lots[BY_CHANCE], lot;

	for (unsigned i = 0; i < members->count; i++)
		all += members->list[i]->counts;
	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];

		if (!member->counts || member->steps == 0)
			continue;
		if (all <= ALL_MAX || is_near(members, member, publishers, &friends)) {
			want(peers, &links, &count, member);
			continue;
		}
		lot = lot_of(peers, member);
		for (unsigned k = 0; k < BY_CHANCE; k++) {
			if (drawn[k] != NULL && lots[k] <= lot)
				continue;
			drawn[k] = member;
			lots[k] = lot;
			break;
		}
	}
	for (unsigned k = 0; k < BY_CHANCE; k++) {
		if (drawn[k] != NULL)
			want(peers, &links, &count, drawn[k]);
	}
	sorted_sort(links, count, sizeof *links, by_key);
	free(peers->links);
	peers->links = links;
	peers->link_count = count;
}

/* --- opening and closing --------------------------------------------------------------------------------- */

static void make_room(struct peers *peers, struct node *node)
{
	struct peer *oldest = NULL;
	unsigned count = 0;

	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];

		if (peer->outgoing || peer->is_up || peer->is_gone)
			continue;
		count++;
		if (oldest == NULL || peer->opened_ms < oldest->opened_ms)
			oldest = peer;
	}
	if (oldest != NULL && (count >= HANDSHAKES_MAX || peers->count >= SESSIONS_MAX))
		peer_close(oldest, node);
	sweep(peers);
}

void peers_opened(struct peers *peers, struct node *node, uint32_t id, const struct place *from)
{
	struct peer *peer = find(peers, id);
	uint8_t ephemeral[KEY_SIZE];

	if (peer == NULL && (id & INCOMING_BIT) != 0) {
		make_room(peers, node);
		peer = peers->count < SESSIONS_MAX ? add(peers, node, id, from) : NULL;
	}
	if (peer == NULL) {
		node_put(node, EFFECT_CLOSE, NULL)->session = id;
		return;
	}
	peer->opened_ms = node->now.mono_ms;
	entropy_draw(&node->entropy, ephemeral, sizeof ephemeral);
	if (session_init(&peer->session, peer->outgoing, &peers->identity, ephemeral) != RESULT_OK)
		peer_close(peer, node);
	sodium_memzero(ephemeral, sizeof ephemeral);
	flush(peer, node);
}

const struct peer *peers_closed(struct peers *peers, struct node *node, uint32_t id, const char *text)
{
	struct peer *peer = find(peers, id);
	bool was_up;

	if (peer == NULL)
		return NULL;
	was_up = peer->is_up;
	peer->is_up = false;
	peer->is_gone = true;
	if ((was_up || peer->outgoing) && peers_up(peers, peer->key) == NULL)
		link_failed(find_link(peers, peer->key), node, text);
	return was_up ? peer : NULL;
}

struct peer *peers_recv(struct peers *peers, struct node *node, uint32_t id, struct bytes bytes)
{
	struct peer *peer = find(peers, id);

	if (peer == NULL)
		return NULL;
	peer->heard_ms = node->now.mono_ms;
	peer->given = 0;
	if (session_feed(&peer->session, bytes) != RESULT_OK)
		peer_close(peer, node);
	return peer;
}

/* --- who may have a session ------------------------------------------------------------------------------ */

static void note_stranger(struct peers *peers, const struct node *node, const struct peer *peer)
{
	unsigned place = 0;

	while (place < peers->stranger_count && address_compare(&peers->strangers[place].place.address, &peer->place.address) != 0)
		place++;
	if (place == STRANGERS_MAX)
		place = peer->id % STRANGERS_MAX;
	else if (place == peers->stranger_count)
		peers->stranger_count++;
	peers->strangers[place] = (struct stranger){.place = peer->place, .seen_ms = node->now.mono_ms};
	memcpy(peers->strangers[place].key, peer->key, KEY_SIZE);
}

static bool is_welcome(struct peers *peers, struct node *node, const struct members *members, struct peer *peer)
{
	const struct member *member = members_find(members, peer->key);
	bool is_denied = settings_denied(node->settings, peer->key) != NULL;

	if (member != NULL && member->counts && member->steps > 0 && !is_denied)
		return true;
	if (!is_denied && (member == NULL || member->steps > 0))
		note_stranger(peers, node, peer);
	refuse(peer, node, is_denied ? REFUSAL_DENIED : REFUSAL_NO_FRIEND);
	return false;
}

/* Of two sessions the one stays that the smaller key has dialled; of two by the same side the later one, since nobody dials
 * twice unless the first is dead to him. The same is true if the peer has started anew. If it is a copy of the peer, both
 * have their turn, and hear of each other. */
static bool is_only(struct peers *peers, struct node *node, struct peer *peer)
{
	struct peer *old = peers_up(peers, peer->key);
	bool is_ours = memcmp(node->key, peer->key, KEY_SIZE) < 0, stays;

	if (old == NULL)
		return true;
	stays = old->outgoing == peer->outgoing || peer->outgoing == is_ours ||
	        memcmp(old->session.program, peer->session.program, KEY_SIZE) != 0;
	refuse(stays ? old : peer, node, REFUSAL_DOUBLE);
	return stays;
}

static bool come_up(struct peers *peers, struct node *node, const struct members *members, struct peer *peer)
{
	if (!is_welcome(peers, node, members, peer) || !is_only(peers, node, peer))
		return false;
	if (!has_room(peers, node, members, peer->key)) {
		refuse(peer, node, REFUSAL_FULL);
		return false;
	}
	peer->is_up = true;
	peer->up_ms = node->now.mono_ms;
	link_came_up(find_link(peers, peer->key), node);
	if (!peer->outgoing)
		peer_tell(peer, node, &(struct message){.type = MESSAGE_PING});
	return true;
}

static void be_refused(struct peers *peers, struct node *node, struct peer *peer, enum refusal refusal)
{
	struct link *link = find_link(peers, peer->key);

	peer_close(peer, node);
	if (refusal == REFUSAL_DOUBLE || refusal == REFUSAL_NOT_NEEDED || peers_up(peers, peer->key) != NULL)
		return;
	link_failed(link, node,
	        refusal == REFUSAL_NO_FRIEND ? SAY("it doesn't know this server's key", "no conoce la clave de este servidor")
	        : refusal == REFUSAL_DENIED  ? SAY("its operator denies this server", "su operador niega este servidor")
	                                     : SAY("it has too many connections", "tiene demasiadas conexiones"));
	if (link != NULL)
		link->is_unknown = refusal == REFUSAL_NO_FRIEND;
}

/* Somebody else answers where a member was dialled. */
static bool is_other(struct peers *peers, struct node *node, struct peer *peer)
{
	struct link *link = find_link(peers, peer->key);
	char trouble[WORDS_SIZE];

	if (!peer->outgoing || memcmp(peer->key, peer->session.peer, KEY_SIZE) == 0)
		return false;
	snprintf(trouble, sizeof trouble,
	        SAY("a server with another key answers there: %s", "ahí responde un servidor con otra clave: %s"),
	        key_text(peer->session.peer).text);
	link_failed(link, node, trouble);
	peer_close(peer, node);
	return true;
}

/* --- input ----------------------------------------------------------------------------------------------- */

/* Who was dialled is up at once. The dialler learns from the first word whether it is welcome. */
bool peers_next(struct peers *peers, struct node *node, const struct members *members, struct peer *peer, struct message *message)
{
	struct bytes bytes;

	while (!peer->is_gone && peer->session.state != SESSION_DEAD) {
		bool was_up = peer->session.state == SESSION_AUTHENTICATED;
		enum result result = session_next(&peer->session, &peers->identity, &bytes);

		*message = (struct message){.count = 0};
		if (result == RESULT_OK && bytes.length > 0)
			result = message_read(bytes, message);
		if (result == RESULT_UNKNOWN_FORMAT)
			continue;
		if (result != RESULT_OK) {
			if (peer->outgoing || peer->is_up)
				link_failed(find_link(peers, peer->key), node, result_text(result));
			peer_close(peer, node);
			return false;
		}
		if (!was_up && peer->session.state == SESSION_AUTHENTICATED) {
			if (is_other(peers, node, peer))
				return false;
			memcpy(peer->key, peer->session.peer, KEY_SIZE);
			flush(peer, node);
			if (!peer->outgoing)
				return come_up(peers, node, members, peer);
			continue;
		}
		flush(peer, node);
		if (bytes.length == 0)
			return false;
		if (message->type == MESSAGE_REFUSE) {
			be_refused(peers, node, peer, message->refusal);
			return false;
		}
		if (peer->is_up && message->type != MESSAGE_PING)
			return true;
		if (!peer->is_up) {
			*message = (struct message){.count = 0}; /* it was a ping */
			return come_up(peers, node, members, peer);
		}
	}
	return false;
}

/* --- time ------------------------------------------------------------------------------------------------ */

static void look_after(struct peers *peers, struct node *node, const struct members *members, struct peer *peer)
{
	const struct member *member = members_find(members, peer->key);

	if (peer->is_gone)
		return;
	if (peer->is_up && (member == NULL || !member->counts)) {
		refuse(peer, node, settings_denied(node->settings, peer->key) != NULL ? REFUSAL_DENIED : REFUSAL_NO_FRIEND);
	} else if (node_is_time(node, peer->is_up ? peer->heard_ms + SILENCE_MS : peer->opened_ms + HANDSHAKE_MS)) {
		if (peer->is_up || peer->outgoing)
			link_failed(find_link(peers, peer->key), node, SAY("it is silent", "no dice nada"));
		peer_close(peer, node);
	} else if (peer->is_up && peer->outgoing && find_link(peers, peer->key) == NULL &&
	           node_is_time(node, peer->up_ms + UNNEEDED_MS)) {
		refuse(peer, node, REFUSAL_NOT_NEEDED);
	} else if (peer->is_up && node_is_time(node, (peer->sent_ms / PING_MS + 2) * PING_MS)) {
		peer_tell(peer, node, &(struct message){.type = MESSAGE_PING});
	}
}

void peers_step(struct peers *peers, struct node *node, const struct members *members, struct bytes publishers)
{
	for (unsigned i = 0; i < peers->count; i++)
		look_after(peers, node, members, peers->list[i]);
	if (node_is_time(node, peers->draw_ms)) {
		entropy_draw(&node->entropy, peers->drawn, sizeof peers->drawn);
		peers->draw_ms = node->now.mono_ms + DRAW_MS;
		peers->chosen_generation = 0;
	}
	if (peers->chosen_generation != members->generation + publishers.length) {
		peers->chosen_generation = members->generation + publishers.length;
		choose(peers, members, publishers);
	}
	sweep(peers);
	for (unsigned i = 0; i < peers->link_count; i++) {
		struct link *link = &peers->links[i];

		if (!is_dialled(peers, link->key) && node_is_time(node, link->next_ms))
			dial(peers, node, members, link);
	}
}
