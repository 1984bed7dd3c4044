/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/peers.h"

#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

#define INCOMING_BIT 0x80000000u

enum {
	SESSIONS_MAX = 512,
	HANDSHAKES_MAX = 64, /* of who hasn't said who he is: a flood pushes out its own, the oldest first */
	ALL_MAX = 12,        /* members among whom everybody is a neighbour of everybody */
	FRIENDS_NEAR = 16,
	BY_CHANCE = 2,
	PING_MS = 10000, /* all are told at the same moment, so that this node wakes up once. Nobody waits
	                    longer than twice that */
	SILENCE_MS = 40000,
	HANDSHAKE_MS = 10000,
	DIAL_FIRST_MS = 500,
	DIAL_LAST_MS = 30000,
	DRAW_MS = 3600000,   /* then others come by chance */
	UNNEEDED_MS = 60000, /* a session that nobody here wants any more is kept so long */
	CROWD_MAX = 32,      /* sessions with those whom one friend has brought, or his part of */
	CROWDS_MAX = 256,
};

/* --- the list --------------------------------------------------------------------------------------------
 */

static void sweep(struct peers *peers)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];

		if (!peer->is_closed) {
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
		peers->list[i]->is_closed = true;
	sweep(peers);
	free(peers->list);
	free(peers->links);
	sodium_memzero(peers, sizeof *peers);
}

static struct peer *find(const struct peers *peers, uint32_t id)
{
	for (unsigned i = 0; i < peers->count; i++) {
		if (peers->list[i]->id == id && !peers->list[i]->is_closed)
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

static struct peer *add(
        struct peers *peers, const struct context *ctx, uint32_t id, const struct endpoint *endpoint)
{
	struct peer *peer = allocate(1, sizeof *peer),
	            **added = array_add(&peers->list, &peers->count, sizeof *added);

	*peer = (struct peer){.id = id, .outgoing = (id & INCOMING_BIT) == 0, .endpoint = *endpoint};
	peer->opened_ms = peer->heard_ms = peer->sent_ms = ctx->now.mono_ms;
	return *added = peer;
}

static struct dial_target *find_link(const struct peers *peers, const uint8_t *key)
{
	return sorted_find(peers->links, peers->link_count, sizeof *peers->links, key, by_key);
}

/* --- saying ----------------------------------------------------------------------------------------------
 */

static void flush(struct peer *peer, struct context *ctx)
{
	struct writer *output = &peer->session.output;
	struct effect *effect;

	if (output->length == 0 || peer->is_closed)
		return;
	effect = context_emit(ctx, EFFECT_SEND, NULL);
	effect->session = peer->id;
	if (writer_take(output, &effect->data, &effect->length) == RESULT_OK)
		peer->sent_ms = ctx->now.mono_ms;
}

void peer_send(struct peer *peer, struct context *ctx, const struct message *message)
{
	struct writer w = {.max = MESSAGE_SIZE_MAX};

	message_write(&w, message);
	if (w.error == RESULT_OK && !peer->is_closed && peer->session.state == SESSION_AUTHENTICATED &&
	        session_send(&peer->session, writer_bytes(&w)) == RESULT_OK)
		flush(peer, ctx);
	writer_fini(&w);
}

void peer_close(struct peer *peer, struct context *ctx)
{
	if (peer->is_closed)
		return;
	peer->is_closed = true;
	peer->is_up = false;
	context_emit(ctx, EFFECT_CLOSE, NULL)->session = peer->id;
}

static void refuse(struct peer *peer, struct context *ctx, enum refusal refusal)
{
	peer_send(peer, ctx, &(struct message){.type = MESSAGE_REFUSE, .refusal = refusal});
	peer_close(peer, ctx);
}

/* --- links -----------------------------------------------------------------------------------------------
 */

static void link_failed(struct dial_target *link, struct context *ctx, const char *diagnosis)
{
	if (link == NULL)
		return;
	if (link->tries == 0)
		link->since_ms = ctx->now.mono_ms;
	link->tries++;
	link->next_ms = ctx->now.mono_ms + context_jitter(ctx, link->wait_ms);
	link->wait_ms = min_ms(link->wait_ms * 2, DIAL_LAST_MS);
	snprintf(link->diagnosis, sizeof link->diagnosis, "%s", diagnosis);
	link->is_unknown = false;
}

static void link_came_up(struct dial_target *link, const struct context *ctx)
{
	if (link == NULL)
		return;
	link->since_ms = ctx->now.mono_ms;
	link->wait_ms = DIAL_FIRST_MS;
	link->tries = 0;
	link->diagnosis[0] = '\0';
}

/* Where its card says; while that fails, in turn where the friend's line says. */
static struct endpoint place_of(
        const struct context *ctx, const struct members *members, const struct dial_target *link)
{
	const struct friend *friend = settings_friend(ctx->settings, link->key);
	const struct member *member = members_find(members, link->key);
	bool has_card = member != NULL && member->card.key != NULL;

	if (friend != NULL && (!has_card || link->tries % 2 == 1))
		return friend->endpoint;
	return has_card ? member->card.vpn : (struct endpoint){.port = 0};
}

/* A crowd leaves room for others. */
static bool has_room(const struct peers *peers, const struct context *ctx, const struct members *members,
        const uint8_t key[KEY_SIZE])
{
	unsigned count = 0;

	for (unsigned i = 0; i < peers->count; i++)
		count += peers->list[i]->is_up && members_share_sponsor(members, peers->list[i]->key, key);
	return settings_friend(ctx->settings, key) != NULL ||
	       (peers->count < SESSIONS_MAX - 2 * HANDSHAKES_MAX &&
	               (count < CROWD_MAX || count < CROWDS_MAX / (ctx->settings->friend_count + 1)));
}

static void dial(
        struct peers *peers, struct context *ctx, const struct members *members, struct dial_target *link)
{
	struct endpoint endpoint = place_of(ctx, members, link);
	struct effect *effect;

	link->next_ms = ctx->now.mono_ms + HANDSHAKE_MS;
	if (endpoint.port == 0 || peers->count >= SESSIONS_MAX || !has_room(peers, ctx, members, link->key))
		return;
	peers->last_id = (peers->last_id + 1) & ~INCOMING_BIT;
	memcpy(add(peers, ctx, peers->last_id, &endpoint)->key, link->key, KEY_SIZE);
	effect = context_emit(ctx, EFFECT_DIAL, NULL);
	effect->session = peers->last_id;
	effect->endpoint = endpoint;
}

static bool is_dialled(const struct peers *peers, const uint8_t *key)
{
	for (unsigned i = 0; i < peers->count; i++) {
		const struct peer *peer = peers->list[i];

		if (!peer->is_closed && (peer->is_up || peer->outgoing) &&
		        memcmp(peer->key, key, KEY_SIZE) == 0)
			return true;
	}
	return false;
}

void peers_hint(struct peers *peers, struct context *ctx, const struct members *members,
        const struct address *address)
{
	for (unsigned i = 0; i < peers->link_count; i++) {
		struct dial_target *link = &peers->links[i];
		struct endpoint endpoint = place_of(ctx, members, link);

		if (address->length != 0 && address_compare(&endpoint.address, address) != 0)
			continue;
		link->next_ms = ctx->now.mono_ms;
		link->wait_ms = DIAL_FIRST_MS;
	}
}

/* --- neighbours ------------------------------------------------------------------------------------------
 */

/* Others come in an order that nobody can foresee, and that is another one each hour. */
static uint32_t lot_of(const struct peers *peers, const struct member *member)
{
	uint32_t hash[4];

	crypto_generichash(
	        (uint8_t *)hash, sizeof hash, member->key, KEY_SIZE, peers->drawn, sizeof peers->drawn);
	return hash[0];
}

static bool is_near(const struct members *members, const struct member *member, struct bytes publishers,
        unsigned *friends)
{
	const struct card *own = &members->self->card;
	bool i_publish = sorted_set_contains(publishers, KEY_SIZE, members->self->key, KEY_SIZE);

	if (member->distance == 1 && (*friends)++ < FRIENDS_NEAR)
		return true;
	if (own->key != NULL && sorted_set_contains(own->selected, KEY16_SIZE, member->key, KEY16_SIZE))
		return true;
	/* A publisher is to hear at once of the relays that it names, and what others have met. */
	return i_publish &&
	       ((member->card.key != NULL && member->card.relays && member->card.serves.length > 0) ||
	               sorted_set_contains(publishers, KEY_SIZE, member->key, KEY_SIZE));
}

static void want(
        struct peers *peers, struct dial_target **links, unsigned *count, const struct member *member)
{
	const struct dial_target *before = find_link(peers, member->key);
	struct dial_target *link = array_add(links, count, sizeof *link);

	*link = before != NULL ? *before : (struct dial_target){.wait_ms = DIAL_FIRST_MS};
	memcpy(link->key, member->key, KEY_SIZE);
}

static void choose(struct peers *peers, const struct members *members, struct bytes publishers)
{
	struct dial_target *links = NULL;
	unsigned count = 0, friends = 0, all = 0;
	const struct member *drawn[BY_CHANCE] = {NULL};
	uint32_t lots[BY_CHANCE], lot;

	for (unsigned i = 0; i < members->count; i++)
		all += members->list[i]->is_member;
	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];

		if (!member->is_member || member->distance == 0)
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

/* --- opening and closing ---------------------------------------------------------------------------------
 */

static void make_room(struct peers *peers, struct context *ctx)
{
	struct peer *oldest = NULL;
	unsigned count = 0;

	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];

		if (peer->outgoing || peer->is_up || peer->is_closed)
			continue;
		count++;
		if (oldest == NULL || peer->opened_ms < oldest->opened_ms)
			oldest = peer;
	}
	if (oldest != NULL && (count >= HANDSHAKES_MAX || peers->count >= SESSIONS_MAX))
		peer_close(oldest, ctx);
	sweep(peers);
}

void peers_opened(struct peers *peers, struct context *ctx, uint32_t id, const struct endpoint *from)
{
	struct peer *peer = find(peers, id);
	uint8_t ephemeral[KEY_SIZE];

	if (peer == NULL && (id & INCOMING_BIT) != 0) {
		make_room(peers, ctx);
		peer = peers->count < SESSIONS_MAX ? add(peers, ctx, id, from) : NULL;
	}
	if (peer == NULL) {
		context_emit(ctx, EFFECT_CLOSE, NULL)->session = id;
		return;
	}
	peer->opened_ms = ctx->now.mono_ms;
	rng_bytes(&ctx->rng, ephemeral, sizeof ephemeral);
	if (session_init(&peer->session, peer->outgoing, &peers->identity, ephemeral) != RESULT_OK)
		peer_close(peer, ctx);
	sodium_memzero(ephemeral, sizeof ephemeral);
	flush(peer, ctx);
}

const struct peer *peers_closed(struct peers *peers, struct context *ctx, uint32_t id, const char *text)
{
	struct peer *peer = find(peers, id);
	bool was_up;

	if (peer == NULL)
		return NULL;
	was_up = peer->is_up;
	peer->is_up = false;
	peer->is_closed = true;
	if ((was_up || peer->outgoing) && peers_up(peers, peer->key) == NULL)
		link_failed(find_link(peers, peer->key), ctx, text);
	return was_up ? peer : NULL;
}

struct peer *peers_recv(struct peers *peers, struct context *ctx, uint32_t id, struct bytes bytes)
{
	struct peer *peer = find(peers, id);

	if (peer == NULL)
		return NULL;
	peer->heard_ms = ctx->now.mono_ms;
	peer->given = 0;
	if (session_feed(&peer->session, bytes) != RESULT_OK)
		peer_close(peer, ctx);
	return peer;
}

/* --- who may have a session ------------------------------------------------------------------------------
 */

static void note_stranger(struct peers *peers, const struct context *ctx, const struct peer *peer)
{
	unsigned endpoint = 0;

	while (endpoint < peers->unknown_peer_count &&
	        address_compare(&peers->unknown_peers[endpoint].endpoint.address, &peer->endpoint.address) !=
	                0)
		endpoint++;
	if (endpoint == UNKNOWN_PEERS_MAX)
		endpoint = peer->id % UNKNOWN_PEERS_MAX;
	else if (endpoint == peers->unknown_peer_count)
		peers->unknown_peer_count++;
	peers->unknown_peers[endpoint] =
	        (struct unknown_peer){.endpoint = peer->endpoint, .seen_ms = ctx->now.mono_ms};
	memcpy(peers->unknown_peers[endpoint].key, peer->key, KEY_SIZE);
}

static bool is_welcome(
        struct peers *peers, struct context *ctx, const struct members *members, struct peer *peer)
{
	const struct member *member = members_find(members, peer->key);
	bool is_denied = settings_denied(ctx->settings, peer->key) != NULL;

	if (member != NULL && member->is_member && member->distance > 0 && !is_denied)
		return true;
	if (!is_denied && (member == NULL || member->distance > 0))
		note_stranger(peers, ctx, peer);
	refuse(peer, ctx, is_denied ? REFUSAL_DENIED : REFUSAL_UNKNOWN_KEY);
	return false;
}

/* Of two sessions the one stays that the smaller key has dialled; of two by the same side the later one,
 * since nobody dials twice unless the first is dead to him. The same is true if the peer has started anew. If
 * it is a copy of the peer, both have their turn, and hear of each other. */
static bool is_only(struct peers *peers, struct context *ctx, struct peer *peer)
{
	struct peer *old = peers_up(peers, peer->key);
	bool is_ours = memcmp(ctx->key, peer->key, KEY_SIZE) < 0, stays;

	if (old == NULL)
		return true;
	stays = old->outgoing == peer->outgoing || peer->outgoing == is_ours ||
	        memcmp(old->session.program, peer->session.program, KEY_SIZE) != 0;
	refuse(stays ? old : peer, ctx, REFUSAL_DUPLICATE);
	return stays;
}

static bool come_up(
        struct peers *peers, struct context *ctx, const struct members *members, struct peer *peer)
{
	if (!is_welcome(peers, ctx, members, peer) || !is_only(peers, ctx, peer))
		return false;
	if (!has_room(peers, ctx, members, peer->key)) {
		refuse(peer, ctx, REFUSAL_FULL);
		return false;
	}
	peer->is_up = true;
	peer->up_ms = ctx->now.mono_ms;
	link_came_up(find_link(peers, peer->key), ctx);
	if (!peer->outgoing)
		peer_send(peer, ctx, &(struct message){.type = MESSAGE_PING});
	return true;
}

static void be_refused(struct peers *peers, struct context *ctx, struct peer *peer, enum refusal refusal)
{
	struct dial_target *link = find_link(peers, peer->key);

	peer_close(peer, ctx);
	if (refusal == REFUSAL_DUPLICATE || refusal == REFUSAL_NOT_NEEDED ||
	        peers_up(peers, peer->key) != NULL)
		return;
	link_failed(link, ctx,
	        refusal == REFUSAL_UNKNOWN_KEY ? "it doesn't know this server's key"
	        : refusal == REFUSAL_DENIED    ? "its operator denies this server"
	                                       : "it has too many connections");
	if (link != NULL)
		link->is_unknown = refusal == REFUSAL_UNKNOWN_KEY;
}

/* Somebody else answers where a member was dialled. */
static bool is_wrong_host(struct peers *peers, struct context *ctx, struct peer *peer)
{
	struct dial_target *link = find_link(peers, peer->key);
	char diagnosis[REASON_SIZE];

	if (!peer->outgoing || memcmp(peer->key, peer->session.peer, KEY_SIZE) == 0)
		return false;
	snprintf(diagnosis, sizeof diagnosis, "a server with another key answers there: %s",
	        key_text(peer->session.peer).text);
	link_failed(link, ctx, diagnosis);
	peer_close(peer, ctx);
	return true;
}

/* --- input -----------------------------------------------------------------------------------------------
 */

/* Who was dialled is up at once. The dialler learns from the first word whether it is welcome. */
bool peers_next(struct peers *peers, struct context *ctx, const struct members *members, struct peer *peer,
        struct message *message)
{
	struct bytes bytes;

	while (!peer->is_closed && peer->session.state != SESSION_DEAD) {
		bool was_up = peer->session.state == SESSION_AUTHENTICATED;
		enum result result = session_next(&peer->session, &peers->identity, &bytes);

		*message = (struct message){.count = 0};
		if (result == RESULT_OK && bytes.length > 0)
			result = message_read(bytes, message);
		if (result == RESULT_UNKNOWN_FORMAT)
			continue;
		if (result != RESULT_OK) {
			if (peer->outgoing || peer->is_up)
				link_failed(find_link(peers, peer->key), ctx, result_text(result));
			peer_close(peer, ctx);
			return false;
		}
		if (!was_up && peer->session.state == SESSION_AUTHENTICATED) {
			if (is_wrong_host(peers, ctx, peer))
				return false;
			memcpy(peer->key, peer->session.peer, KEY_SIZE);
			flush(peer, ctx);
			if (!peer->outgoing)
				return come_up(peers, ctx, members, peer);
			continue;
		}
		flush(peer, ctx);
		if (bytes.length == 0)
			return false;
		if (message->type == MESSAGE_REFUSE) {
			be_refused(peers, ctx, peer, message->refusal);
			return false;
		}
		if (peer->is_up && message->type != MESSAGE_PING)
			return true;
		if (!peer->is_up) {
			*message = (struct message){.count = 0}; /* it was a ping */
			return come_up(peers, ctx, members, peer);
		}
	}
	return false;
}

/* --- time ------------------------------------------------------------------------------------------------
 */

static void look_after(
        struct peers *peers, struct context *ctx, const struct members *members, struct peer *peer)
{
	const struct member *member = members_find(members, peer->key);

	if (peer->is_closed)
		return;
	if (peer->is_up && (member == NULL || !member->is_member)) {
		refuse(peer, ctx,
		        settings_denied(ctx->settings, peer->key) != NULL ? REFUSAL_DENIED
		                                                          : REFUSAL_UNKNOWN_KEY);
	} else if (context_is_time(
	                   ctx, peer->is_up ? peer->heard_ms + SILENCE_MS : peer->opened_ms + HANDSHAKE_MS)) {
		if (peer->is_up || peer->outgoing)
			link_failed(find_link(peers, peer->key), ctx, "it is silent");
		peer_close(peer, ctx);
	} else if (peer->is_up && peer->outgoing && find_link(peers, peer->key) == NULL &&
	           context_is_time(ctx, peer->up_ms + UNNEEDED_MS)) {
		refuse(peer, ctx, REFUSAL_NOT_NEEDED);
	} else if (peer->is_up && context_is_time(ctx, (peer->sent_ms / PING_MS + 2) * PING_MS)) {
		peer_send(peer, ctx, &(struct message){.type = MESSAGE_PING});
	}
}

void peers_run(
        struct peers *peers, struct context *ctx, const struct members *members, struct bytes publishers)
{
	for (unsigned i = 0; i < peers->count; i++)
		look_after(peers, ctx, members, peers->list[i]);
	if (context_is_time(ctx, peers->draw_ms)) {
		rng_bytes(&ctx->rng, peers->drawn, sizeof peers->drawn);
		peers->draw_ms = ctx->now.mono_ms + DRAW_MS;
		peers->chosen_generation = 0;
	}
	if (peers->chosen_generation != members->generation + publishers.length) {
		peers->chosen_generation = members->generation + publishers.length;
		choose(peers, members, publishers);
	}
	sweep(peers);
	for (unsigned i = 0; i < peers->link_count; i++) {
		struct dial_target *link = &peers->links[i];

		if (!is_dialled(peers, link->key) && context_is_time(ctx, link->next_ms))
			dial(peers, ctx, members, link);
	}
}
