/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/peer/gossip.h"

#include <stdlib.h>

#include "proto/membership/trust_graph.h"
#include "proto/util/sorted.h"

enum {
	CLOCK_SLACK_MS = 1000, /* allowed drift between wall and monotonic clock since our start */
	FULL_HAVE_INTERVAL_MS = 10 * 60 * 1000,
	PUSHED_CARD_MAX_BYTES = 4096,              /* a larger card is only announced by HAVE, not pushed */
	OFFERS_MAX = MEMBERS_MAX + CANDIDATES_MAX, /* per peer: the most cards a peer can hold */
};

/* A card that a peer has announced. */
struct offer {
	uint8_t key[KEY_SIZE];
	struct version version;
};

struct gossip_peer {
	uint8_t key[KEY_SIZE];
	struct offer *offers; /* not requested yet; sorted by key */
	unsigned offer_count;
	uint8_t requested[WANT_ENTRIES_MAX][KEY_SIZE]; /* our outstanding WANT entries */
	unsigned requested_count;
	uint64_t announced_counter; /* cards up to this card_counter have been announced */
	int64_t full_have_ms;       /* when the next full HAVE is due (monotonic) */
	uint64_t last_want_read;    /* value of peer.reads when the peer last sent WANT */
	unsigned served_count;      /* number of cards that the peer requested in that read */
};

void gossip_fini(struct gossip *gossip)
{
	for (unsigned i = 0; i < gossip->peer_count; i++)
		free(gossip->peers[i].offers);
	free(gossip->peers);
	*gossip = (struct gossip){.peer_count = 0};
}

static struct gossip_peer *state_of(struct gossip *gossip, const struct peer *peer)
{
	return sorted_get_or_insert(&gossip->peers, &gossip->peer_count, sizeof *gossip->peers, peer->key);
}

void gossip_set_last_card(struct gossip *gossip, const struct card *card)
{
	gossip->has_last_card = true;
	gossip->last_listed_length = 0;
	for (size_t offset = 0; offset < card->selected.length; offset += KEY16_SIZE) {
		const uint8_t *relay = card->selected.data + offset;

		if (sorted_set_contains(card->left_out, KEY16_SIZE, relay, KEY16_SIZE))
			continue;
		memcpy(gossip->last_listed + gossip->last_listed_length, relay, KEY16_SIZE);
		gossip->last_listed_length += KEY16_SIZE;
	}
}

/*
 * Returns true if we are still looking for our last card from before startup, and `seq` (a signing time)
 * predates startup.
 */
static bool is_last_card(const struct gossip *gossip, const struct context *ctx, uint64_t seq)
{
	int64_t started_wall_ms = ctx->now.wall_ms - (ctx->now.mono_ms - ctx->started_ms);

	return !gossip->has_last_card && (int64_t)seq < started_wall_ms - CLOCK_SLACK_MS;
}

/*
 * Returns the version that an offered card must exceed for us to request it. This is zero for our own card
 * from before startup, which we want even though we have since signed a newer one.
 */
static struct version held_version(const struct gossip *gossip, const struct context *ctx,
        const struct member *author, const struct version *offered)
{
	if (member_is_self(author) && is_last_card(gossip, ctx, offered->seq))
		return (struct version){.seq = 0};
	return documents_card_version(author);
}

static bool is_wanted(const struct gossip *gossip, const struct context *ctx, const struct member *author,
        const struct version *offered)
{
	struct version held = held_version(gossip, ctx, author, offered);

	return version_compare(offered, &held) > 0;
}

/* --- Sending --- */

static void send_beacon(struct peer *peer, struct context *ctx, const struct member *author)
{
	if (!member_has_beacon(author))
		return;
	peer_send(peer, ctx,
	        &(struct message){.type = MESSAGE_BEACON,
	                .document = raw_document_bytes(&author->beacon_raw),
	                .age_ms = documents_beacon_age_ms(author, ctx->now.mono_ms)});
}

static void send_card(struct peer *peer, struct context *ctx, const struct member *author)
{
	peer_send(peer, ctx,
	        &(struct message){.type = MESSAGE_CARD,
	                .key = author->key,
	                .document = raw_document_bytes(&author->card_raw)});
	send_beacon(peer, ctx, author);
}

static void send_list(struct peer *peer, struct context *ctx, enum message_type type,
        const struct have_entry *entries, unsigned count)
{
	if (count > 0)
		peer_send(peer, ctx, &(struct message){.type = type, .entries = entries, .count = count});
}

/* Sends HAVE for the cards that are new to this peer, or for all cards if the periodic full list is due. */
static void announce_cards(
        struct gossip_peer *state, struct peer *peer, struct context *ctx, const struct members *members)
{
	bool is_full = state->full_have_ms <= ctx->now.mono_ms;
	struct have_entry entries[LIST_ENTRIES_MAX];
	unsigned count = 0;

	if (!is_full && state->announced_counter == members->card_counter)
		return;
	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];
		bool is_new = member->card_counter > state->announced_counter;

		if (!member_has_card(member) || !member_is_admitted(member) || !(is_new || is_full))
			continue;
		entries[count++] =
		        (struct have_entry){.key = member->key, .version = member->card_raw.version};
		if (count == LIST_ENTRIES_MAX) {
			send_list(peer, ctx, MESSAGE_HAVE, entries, count);
			count = 0;
		}
	}
	send_list(peer, ctx, MESSAGE_HAVE, entries, count);
	state->announced_counter = members->card_counter;
	if (is_full)
		state->full_have_ms = ctx->now.mono_ms + FULL_HAVE_INTERVAL_MS;
}

/* Requests offered cards that are newer than ours, unless the previous WANT is still unanswered. */
static void request_cards(const struct gossip *gossip, struct gossip_peer *state, struct peer *peer,
        struct context *ctx, const struct members *members)
{
	struct have_entry entries[WANT_ENTRIES_MAX];
	unsigned remaining = 0;

	if (state->requested_count > 0)
		return;
	for (unsigned i = 0; i < state->offer_count; i++) {
		const struct offer *offer = &state->offers[i];
		bool has_space = state->requested_count < WANT_ENTRIES_MAX;
		const struct member *author = has_space ? members_find(members, offer->key) : NULL;

		if (author == NULL) {
			state->offers[remaining++] = *offer;
		} else if (is_wanted(gossip, ctx, author, &offer->version)) {
			entries[state->requested_count] = (struct have_entry){.key = author->key,
			        .version = held_version(gossip, ctx, author, &offer->version)};
			memcpy(state->requested[state->requested_count++], author->key, KEY_SIZE);
		}
	}
	state->offer_count = remaining;
	send_list(peer, ctx, MESSAGE_WANT, entries, state->requested_count);
}

void gossip_on_peer_up(
        struct gossip *gossip, struct context *ctx, const struct members *members, struct peer *peer)
{
	struct gossip_peer *state = state_of(gossip, peer);

	/* Discard any state left over from the previous session. */
	free(state->offers);
	*state = (struct gossip_peer){.offers = NULL};
	memcpy(state->key, peer->key, KEY_SIZE);

	announce_cards(state, peer, ctx, members);
	for (unsigned i = 0; i < members->ranked_count; i++)
		send_beacon(peer, ctx, members->ranked[i]);
}

void gossip_push(struct context *ctx, const struct peers *peers, const struct document_update *update,
        const struct peer *source)
{
	if (!member_is_admitted(update->author))
		return;
	if (update->is_card && update->author->card_raw.length > PUSHED_CARD_MAX_BYTES)
		return;
	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];

		if (!peer->is_up || peer == source)
			continue;
		if (update->is_card)
			send_card(peer, ctx, update->author);
		else
			send_beacon(peer, ctx, update->author);
	}
}

/* --- Receiving --- */

static void on_have(const struct gossip *gossip, struct gossip_peer *state, const struct context *ctx,
        const struct members *members, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	while (message_next_entry(MESSAGE_HAVE, &cursor, &entry)) {
		const struct member *author = members_find(members, entry.key);
		struct offer *offer;

		if (author != NULL && !is_wanted(gossip, ctx, author, &entry.version))
			continue;
		/*
		 * If the list of offers is full, drop them all: most are stale. The peer's next full HAVE
		 * repeats the current ones.
		 */
		if (state->offer_count == OFFERS_MAX)
			state->offer_count = 0;
		offer = sorted_get_or_insert(&state->offers, &state->offer_count, sizeof *offer, entry.key);
		offer->version = entry.version;
	}
}

/*
 * Answers each entry of a WANT with a CARD. Returns RESULT_UNSOLICITED if the peer has requested more than
 * WANT_ENTRIES_MAX cards without waiting for the answers.
 */
static enum result on_want(struct gossip_peer *state, struct peer *peer, struct context *ctx,
        const struct members *members, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	/*
	 * Count the requests per read from the socket. Our answers are buffered until the whole read is
	 * processed, so only this count bounds their memory.
	 */
	if (state->last_want_read != peer->reads) {
		state->last_want_read = peer->reads;
		state->served_count = 0;
	}
	while (message_next_entry(MESSAGE_HAVE, &cursor, &entry)) {
		const struct member *author = members_find(members, entry.key);

		if (++state->served_count > WANT_ENTRIES_MAX)
			return RESULT_UNSOLICITED;
		if (author != NULL && member_has_card(author) &&
		        version_compare(&author->card_raw.version, &entry.version) > 0)
			send_card(peer, ctx, author);
		else
			peer_send(peer, ctx, &(struct message){.type = MESSAGE_CARD, .key = entry.key});
	}
	return RESULT_OK;
}

/* Removes `key` from the unanswered requests. Returns false if its card was pushed, not requested. */
static bool remove_request(struct gossip_peer *state, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; i < state->requested_count; i++) {
		if (by_key(state->requested[i], key) == 0) {
			memmove(state->requested[i], state->requested[--state->requested_count], KEY_SIZE);
			return true;
		}
	}
	return false;
}

/*
 * Handles a card with our own key, such as one that we signed before our state was lost. Records its seq, so
 * that announce.c signs a card with a higher one (SPEC 4.3).
 */
static enum result on_own_card(
        struct gossip *gossip, const struct context *ctx, const struct member *self, struct bytes document)
{
	struct card card;

	if (bytes_equal(document, raw_document_bytes(&self->card_raw)))
		return RESULT_STALE;
	TRY(documents_check_card(ctx, document, &card));
	if (is_last_card(gossip, ctx, card.seq) || (!gossip->has_last_card && card.seq > self->card.seq))
		gossip_set_last_card(gossip, &card);
	/* A different card with the same seq as our current one counts as newer: its hash may win the tie. */
	uint64_t seq = card.seq == self->card.seq ? card.seq + 1 : card.seq;

	if (seq <= gossip->own_card_seq)
		return RESULT_STALE;
	gossip->own_card_seq = seq;
	return RESULT_OK;
}

/* Logs and reports a document from `peer` that was rejected with `result`; may close the session. */
static void handle_rejection(struct context *ctx, struct peers *peers, struct peer *peer,
        const struct document_update *update, enum result result)
{
	/* These are not errors: peers differ in the members they know and the versions they hold. */
	if (result == RESULT_OK || result == RESULT_STALE || result == RESULT_UNKNOWN_SIGNER)
		return;
	/* Honest peers verify before forwarding, so a bad signature closes the session. */
	if (result == RESULT_BAD_SIGNATURE) {
		peers_reject(peers, ctx, peer, result);
		return;
	}
	context_event(ctx, &(struct event){.code = result == RESULT_FULL ? EVENT_DOCUMENT_DEFERRED
	                                                                 : EVENT_DOCUMENT_REJECTED,
	                           .member = update->author != NULL ? update->author->key : NULL,
	                           .address = &peer->endpoint.address,
	                           .cause = result == RESULT_FULL ? "rate-limit" : result_name(result)});
	if (result != RESULT_FULL)
		peer_report_error(peer, ctx, update->is_card ? "card" : "beacon", result);
}

static bool on_card(struct gossip *gossip, struct context *ctx, struct peers *peers, struct members *members,
        struct peer *peer, const struct message *message)
{
	bool was_requested = remove_request(state_of(gossip, peer), message->key);
	const uint8_t *author = signed_doc_author(message->document);
	struct document_update update = {.author = members->self, .is_card = true};
	enum result result;

	if (author != NULL && by_key(author, ctx->key) == 0) {
		result = on_own_card(gossip, ctx, members->self, message->document);
	} else {
		result = documents_accept_card(members, ctx, message->document, &update);
		/*
		 * Push only cards that were pushed to us. Our other peers probably hold a card that we had to
		 * request, so the next HAVE is enough.
		 */
		if (result == RESULT_OK && !was_requested)
			gossip_push(ctx, peers, &update, peer);
	}
	handle_rejection(ctx, peers, peer, &update, result);
	/* RESULT_FULL counts too: a card that the rate limit has deferred changes gossip_deadline(). */
	return result == RESULT_OK || result == RESULT_FULL || members->is_stale;
}

static bool on_beacon(struct context *ctx, struct peers *peers, struct members *members, struct peer *peer,
        const struct message *message)
{
	struct document_update update;
	enum result result =
	        documents_accept_beacon(members, ctx, message->document, message->age_ms, &update);

	handle_rejection(ctx, peers, peer, &update, result);
	if (result != RESULT_OK)
		return result == RESULT_FULL;
	gossip_push(ctx, peers, &update, peer);
	return update.is_significant || member_is_self(update.author);
}

bool gossip_on_message(struct gossip *gossip, const struct received *received)
{
	const struct message *message = received->message;
	struct context *ctx = received->ctx;
	struct peers *peers = received->peers;
	struct members *members = received->members;
	struct peer *peer = received->peer;
	struct gossip_peer *state = state_of(gossip, peer);
	bool has_changed = false;

	if (message->type == MESSAGE_BEACON)
		return on_beacon(ctx, peers, members, peer, message);
	if (message->type == MESSAGE_CARD)
		has_changed = on_card(gossip, ctx, peers, members, peer, message);
	else if (message->type == MESSAGE_HAVE)
		on_have(gossip, state, ctx, members, message->list);
	else if (on_want(state, peer, ctx, members, message->list) != RESULT_OK)
		peers_reject(peers, ctx, peer, RESULT_UNSOLICITED);
	request_cards(gossip, state, peer, ctx, members);
	return has_changed;
}

/* --- Timers --- */

bool gossip_run(
        struct gossip *gossip, struct context *ctx, const struct peers *peers, struct members *members)
{
	struct document_update update;
	bool has_changed = false;
	unsigned count = 0;

	while (documents_release(members, ctx, &update)) {
		gossip_push(ctx, peers, &update, NULL);
		has_changed |= update.is_significant;
	}
	for (unsigned i = 0; i < gossip->peer_count; i++) {
		struct gossip_peer *state = &gossip->peers[i];
		struct peer *peer = peers_up(peers, state->key);

		if (peer == NULL) {
			free(state->offers);
			continue;
		}
		announce_cards(state, peer, ctx, members);
		request_cards(gossip, state, peer, ctx, members);
		if (count != i)
			gossip->peers[count] = *state;
		count++;
	}
	gossip->peer_count = count;
	return has_changed;
}

int64_t gossip_deadline(const struct gossip *gossip, const struct members *members)
{
	int64_t deadline_ms = documents_deadline(members);

	for (unsigned i = 0; i < gossip->peer_count; i++)
		deadline_ms = min_ms(deadline_ms, gossip->peers[i].full_have_ms);
	return deadline_ms;
}
