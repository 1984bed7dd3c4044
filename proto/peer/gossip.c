/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/gossip.h"

#include "proto/util/alloc.h"

enum {
	ASKED_MAX = 32,
	AGAIN_MS = 5000,
	AGAIN_LAST_MS = 300000,
	LIST_AGAIN_MS = 600000,
	SMALL = 4096,
	SOME = 6,  /* neighbours get a beacon that says nothing new: a few of them may be hostile */
	MANY = 16, /* get a small card. Most members have fewer, so hardly anybody has to ask for it */
};

/* --- telling ---------------------------------------------------------------------------------------------
 */

/* Which cards are held here: all of them now and then, else those that it hasn't heard of. */
static void tell_list(struct peer *peer, struct context *ctx, const struct members *members)
{
	bool is_all = context_is_time(ctx, peer->list_ms);
	struct have_entry entries[LIST_ENTRIES_MAX];
	unsigned count = 0;

	if (!is_all && peer->told == members->cards)
		return;
	for (unsigned i = 0; i <= members->count; i++) {
		const struct member *member = i < members->count ? members->list[i] : NULL;

		if (count == LIST_ENTRIES_MAX || (member == NULL && count > 0)) {
			peer_send(peer, ctx,
			        &(struct message){.type = MESSAGE_HAVE, .entries = entries, .count = count});
			count = 0;
		}
		if (member != NULL && member->card.key != NULL &&
		        (is_all ? member->is_member : member->card_counter > peer->told))
			entries[count++] = (struct have_entry){.key = member->key, .seq = member->card.seq};
	}
	peer->told = members->cards;
	peer->list_ms = is_all ? ctx->now.mono_ms + LIST_AGAIN_MS : peer->list_ms;
}

static struct message beacon_of(const struct member *member)
{
	return (struct message){.type = MESSAGE_BEACON,
	        .document = bytes_of(member->beacon_raw.data, member->beacon_raw.length)};
}

void gossip_on_peer_up(struct peer *peer, struct context *ctx, const struct members *members)
{
	tell_list(peer, ctx, members);
	for (unsigned i = 0; i < members->count; i++) {
		struct message message = beacon_of(members->list[i]);

		if (members->list[i]->is_member && message.document.length > 0)
			peer_send(peer, ctx, &message);
	}
}

/* Tells so many neighbours, by chance. */
static void spread(struct context *ctx, const struct peers *peers, const struct peer *but, unsigned most,
        struct message message)
{
	unsigned first = rng_uniform(&ctx->rng, peers->count + 1);

	for (unsigned i = 0; i < peers->count && most > 0; i++) {
		struct peer *peer = peers->list[(first + i) % peers->count];

		if (!peer->is_up || peer == but)
			continue;
		peer_send(peer, ctx, &message);
		most--;
	}
}

void gossip_push_card(
        struct context *ctx, const struct peers *peers, const struct member *member, const struct peer *but)
{
	struct bytes card = bytes_of(member->card_raw.data, member->card_raw.length);

	spread(ctx, peers, but, card.length <= SMALL ? MANY : 0,
	        (struct message){.type = MESSAGE_CARD, .key = member->key, .document = card});
}

/* One that says nothing new only shows that its member is alive. */
void gossip_push_beacon(
        struct context *ctx, const struct peers *peers, const struct member *member, const struct peer *but)
{
	spread(ctx, peers, but, member->is_news || but == NULL ? peers->count : SOME, beacon_of(member));
}

/* --- asking ----------------------------------------------------------------------------------------------
 */

static void want(struct peer *peer, const uint8_t key[KEY_SIZE])
{
	uint8_t(*added)[KEY_SIZE];

	for (unsigned i = peer->asked; i < peer->wanted_count; i++) {
		if (memcmp(peer->wanted[i], key, KEY_SIZE) == 0)
			return;
	}
	added = array_add(&peer->wanted, &peer->wanted_count, sizeof *added);
	memcpy(*added, key, KEY_SIZE);
}

/* A few at a time, so that a peer with much to give isn't drowned in its own answers. Cards of who signs too
 * many wait. */
static void ask(struct peer *peer, struct context *ctx, const struct members *members)
{
	struct have_entry entries[ASKED_MAX];

	if (peer->asked > 0)
		return;
	for (unsigned i = 0; i < peer->wanted_count && peer->asked < ASKED_MAX; i++) {
		const struct member *member = members_find(members, peer->wanted[i]);

		if (member == NULL) {
			memmove(peer->wanted[i--], peer->wanted[--peer->wanted_count], KEY_SIZE);
		} else if (context_is_time(ctx, members_next_allowed_ms(members, member))) {
			memmove(peer->wanted[i], peer->wanted[peer->asked], KEY_SIZE);
			memcpy(peer->wanted[peer->asked], member->key, KEY_SIZE);
			entries[peer->asked++] = (struct have_entry){
			        .key = member->key, .seq = member->card.key != NULL ? member->card.seq : 0};
		}
	}
	if (peer->asked > 0)
		peer_send(peer, ctx,
		        &(struct message){.type = MESSAGE_WANT, .entries = entries, .count = peer->asked});
}

/* Cards come unasked, too. These are no answers: false. */
static bool note_answer(struct peer *peer, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; i < peer->asked; i++) {
		if (memcmp(peer->wanted[i], key, KEY_SIZE) != 0)
			continue;
		memmove(peer->wanted[i], peer->wanted[--peer->asked], KEY_SIZE);
		memmove(peer->wanted[peer->asked], peer->wanted[--peer->wanted_count], KEY_SIZE);
		return true;
	}
	return false;
}

/* Cards of whom friends name. At first whoever gave the last card is asked, then others in turn. */
static void seek_missing(
        struct gossip *gossip, struct context *ctx, const struct peers *peers, const struct members *members)
{
	bool is_new = gossip->generation != members->generation;
	unsigned missing = 0;

	if (!is_new && !context_is_time(ctx, gossip->again_ms))
		return;
	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];

		if (member->card.key != NULL || member->distance == 0)
			continue;
		missing++;
		for (unsigned k = 0; k < peers->count; k++) {
			struct peer *peer = peers->list[(k + i + gossip->round) % peers->count];

			if (!peer->is_up || (is_new && gossip->source != 0 && peer->id != gossip->source))
				continue;
			want(peer, member->key);
			break;
		}
	}
	gossip->round += !is_new;
	gossip->generation = members->generation;
	/* Some friends never come. */
	gossip->wait_ms = is_new ? AGAIN_MS : backoff_next(gossip->wait_ms, AGAIN_MS, AGAIN_LAST_MS);
	gossip->again_ms = missing > 0 ? ctx->now.mono_ms + gossip->wait_ms : NEVER_MS;
}

void gossip_run(
        struct gossip *gossip, struct context *ctx, const struct peers *peers, const struct members *members)
{
	seek_missing(gossip, ctx, peers, members);
	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];

		if (!peer->is_up)
			continue;
		tell_list(peer, ctx, members);
		ask(peer, ctx, members);
	}
}

/* --- hearing ---------------------------------------------------------------------------------------------
 */

static void hear_list(const struct members *members, struct peer *peer, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	while (have_next(&cursor, &entry)) {
		const struct member *member = members_find(members, entry.key);

		if (member != NULL && (member->card.key == NULL || member->card.seq < entry.seq))
			want(peer, entry.key);
	}
}

/* Only this node's own signature shows that there is a newer card of its own. */
static void hear_own(struct gossip *gossip, const struct context *ctx, struct bytes document)
{
	struct card card;

	if (card_decode(document, false, &card) == RESULT_OK && memcmp(card.key, ctx->key, KEY_SIZE) == 0 &&
	        card.seq > gossip->own_seq)
		gossip->own_seq = card.seq;
}

/* Who asks for more before he has got all this could fill the memory of this machine. */
static void give(struct context *ctx, const struct members *members, struct peer *peer, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	while (have_next(&cursor, &entry)) {
		const struct member *member = members_find(members, entry.key);
		struct message message = {.type = MESSAGE_CARD, .key = entry.key};

		if (peer->given++ == ASKED_MAX) {
			peer_close(peer, ctx);
			return;
		}
		if (member != NULL && member->card.key != NULL && member->card.seq > entry.seq)
			message.document = bytes_of(member->card_raw.data, member->card_raw.length);
		peer_send(peer, ctx, &message);
	}
}

bool gossip_on_message(struct gossip *gossip, struct context *ctx, struct peers *peers,
        struct members *members, struct peer *peer, const struct message *message)
{
	enum result result = RESULT_OK;
	struct member *whose;

	if (message->type == MESSAGE_HAVE) {
		hear_list(members, peer, message->list);
	} else if (message->type == MESSAGE_WANT) {
		give(ctx, members, peer, message->list);
	} else if (message->type == MESSAGE_CARD) {
		bool was_asked = note_answer(peer, message->key); /* then most others have it already */

		whose = members_find(members, message->key);
		if (whose != NULL && bytes_equal(message->document,
		                             bytes_of(whose->card_raw.data, whose->card_raw.length)))
			result = RESULT_STALE; /* some neighbours send the same one */
		else if (whose == members->self)
			hear_own(gossip, ctx, message->document);
		else if ((result = members_accept_card(members, ctx, message->document, false, &whose)) ==
		         RESULT_OK) {
			gossip->source = peer->id;
			if (!was_asked)
				gossip_push_card(ctx, peers, whose, peer);
		} else if (result == RESULT_FULL && message->document.length <= SMALL) {
			want(peer, message->key); /* it came too early */
		}
	} else if (message->type == MESSAGE_BEACON) {
		result = members_accept_beacon(members, ctx, message->document, &whose);
		if (result == RESULT_OK)
			gossip_push_beacon(ctx, peers, whose, peer);
	}
	/* Who is honest has looked before passing it on. */
	if (result == RESULT_BAD_SIGNATURE)
		peer_close(peer, ctx);
	if (message->type == MESSAGE_BEACON)
		return result == RESULT_OK && (whose->is_news || whose == members->self);
	ask(peer, ctx, members);
	return (message->type == MESSAGE_CARD && result == RESULT_OK) ||
	       (peer->asked == 0 && peer->wanted_count > 0);
}
