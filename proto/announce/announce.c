/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/announce/announce.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/membership/relay_selection.h"
#include "proto/util/alloc.h"
#include "proto/util/say.h"

enum {
	BEACON_MS = 120000,
	BEACON_EACH_MS = 7000, /* for each member: in large communities they come more rarely */
	BEACON_REST_MS = 2000,
	COPY_MS = 150000, /* two copies answer each other within 100 seconds (SPEC.md 7.7) */
	LOOK_MS = 60000,
};

/* --- card ------------------------------------------------------------------------------------------------ */

struct draft {
	struct card card;
	struct writer friends, domains;
	uint8_t chosen[CARD_CHOSEN_MAX][KEY16_SIZE];
};

static void put_home(const struct node *node, const struct server *server, struct home *home)
{
	*home = node->settings->home;
	if (home->port != 0 || server->port == 0)
		return;
	snprintf(home->host, sizeof home->host, "%s", address_text(&node->settings->vpn.address).text);
	home->port = server->port;
	home->key_count = server->key_count;
	memcpy(home->keys, server->keys, sizeof home->keys);
}

static void draft_init(struct draft *draft, const struct node *node, const struct members *members,
        const struct server *server, const struct own_words *words)
{
	const struct settings *settings = node->settings;
	struct card *card = &draft->card;
	unsigned chosen = relays_choose(members, node, words->has_front, draft->chosen);

	draft->friends = draft->domains = (struct writer){.max = CARD_SIZE_MAX / 2};
	for (unsigned i = 0; i < settings->friend_count && i < CARD_FRIENDS_MAX; i++) {
		if (settings_denied(settings, settings->friends[i].key) == NULL)
			writer_raw(&draft->friends, settings->friends[i].key, KEY_SIZE);
	}
	for (unsigned i = 0; i < settings->domain_count && draft->domains.length < CARD_SIZE_MAX / 2 - 1024; i++)
		writer_format(&draft->domains, "%s\n", settings->domains[i].text);
	*card = (struct card){.key = node->key,
	        .vpn = settings->vpn,
	        .public4 = settings->public4,
	        .public6 = settings->public6,
	        .relays = settings->relay && !settings->observe,
	        .lets_out = settings->let_out > 0 && !settings->observe,
	        .friends = writer_bytes(&draft->friends),
	        .chosen = bytes_of(draft->chosen, chosen * KEY16_SIZE),
	        .serves = words->serves,
	        .domains = writer_bytes(&draft->domains)};
	snprintf(card->name, sizeof card->name, "%s", settings->name);
	snprintf(card->greets, sizeof card->greets, "%s", server->greets);
	put_home(node, server, &card->home);
}

static void draft_fini(struct draft *draft)
{
	writer_fini(&draft->friends);
	writer_fini(&draft->domains);
}

/* Signatures of one text are equal: so a card that says the same as the last one is the last one. */
static bool says_the_same(const struct node *node, const struct member *self, struct card *card)
{
	uint8_t *document = NULL;
	size_t length;
	bool same;

	if (self->card.key == NULL)
		return false;
	card->seq = self->card.seq;
	same = card_seal(card, node->secret, &document, &length) == RESULT_OK &&
	       length == self->card_held.length && memcmp(document, self->card_held.data, length) == 0;
	free(document);
	return same;
}

static uint64_t next_seq(const struct node *node, uint64_t last)
{
	uint64_t now = node->now.wall_ms > 0 ? (uint64_t)node->now.wall_ms : 0;

	return now > last ? now : last + 1;
}

/* To compare costs a signature, so it is done only when something may say otherwise. */
static bool is_card_due(struct own *own, struct node *node, const struct members *members, const struct server *server,
        const struct own_words *words)
{
	const struct card *card = &members->self->card;
	uint64_t seen = members->generation + server->generation + node->settings_generation;
	bool is_due = own->seen != seen || card->key == NULL || !bytes_equal(card->serves, words->serves) ||
	              list_has(card->chosen, KEY16_SIZE, node->key, KEY16_SIZE) != words->has_front;

	own->seen = seen;
	if (!is_due && !node_is_time(node, own->look_ms))
		return false;
	own->look_ms = node->now.mono_ms + LOOK_MS;
	return true;
}

static void card_step(struct own *own, struct node *node, struct members *members, const struct peers *peers,
        const struct gossip *gossip, const struct server *server, const struct own_words *words)
{
	struct member *self = members->self, *whose;
	bool is_older = self->card.key == NULL || self->card.seq < gossip->own_seq;
	struct draft draft;
	unsigned count = node->settings->domain_count;
	uint8_t *document;
	size_t length;

	if (!is_card_due(own, node, members, server, words) && !is_older)
		return;
	draft_init(&draft, node, members, server, words);
	own->offers_ms = !draft.card.relays ? 0 : own->offers_ms != 0 ? own->offers_ms : later(node->now.mono_ms, 1);
	if (is_older || !says_the_same(node, self, &draft.card)) {
		draft.card.seq = next_seq(node, self->card.key != NULL && !is_older ? self->card.seq : gossip->own_seq);
		if (card_seal(&draft.card, node->secret, &document, &length) == RESULT_OK) {
			members_take_card(members, node, bytes_of(document, length), false, &whose);
			gossip_spread_card(node, peers, self, NULL);
			free(document);
		}
		if (count > 0 && !domains_have(self->card.domains, node->settings->domains[count - 1].text))
			node_say(node, "%s", SAY("This server has more domains than it can tell its friends. They take no mail for the last ones.",
			                             "Este servidor tiene más dominios de los que puede decir a sus amigos. Ellos no reciben correo para los últimos."));
	}
	draft_fini(&draft);
}

/* --- beacon ---------------------------------------------------------------------------------------------- */

/* Once it can be a beacon from before the clock was set back. */
bool own_is_copied(const struct own *own, const struct node *node)
{
	return own->contests > 1 && node->now.mono_ms < own->contest_ms + COPY_MS;
}

static void beacon_step(struct own *own, struct node *node, struct members *members, const struct peers *peers,
        const struct server *server, const struct own_words *words)
{
	struct member *self = members->self, *whose;
	struct beacon beacon = {.key = node->key,
	        .mail_up = server->is_up,
	        .draining = node->settings->drain,
	        .unreached = words->unreached,
	        .met = words->met};
	/* What publishers have met counts for five minutes. */
	int64_t rest_ms = words->met.length > 0 ? BEACON_MS : later(BEACON_MS, (int64_t)members->count * BEACON_EACH_MS);
	bool is_foreign = self->beacon.key != NULL && self->beacon.seq != own->beacon_seq;
	uint8_t *document;
	size_t length;

	if (is_foreign || beacon_is_news(&self->beacon, &beacon))
		rest_ms = BEACON_REST_MS;
	if (self->beacon.key != NULL && !node_is_time(node, own->beacon_ms + rest_ms))
		return;
	if (is_foreign) {
		own->contests = node->now.mono_ms < own->contest_ms + COPY_MS ? own->contests + 1 : 1;
		own->contest_ms = node->now.mono_ms;
	}
	own->beacon_ms = node->now.mono_ms;
	own->beacon_seq = beacon.seq = next_seq(node, self->beacon.key != NULL ? self->beacon.seq : 0);
	if (beacon_seal(&beacon, node->secret, &document, &length) != RESULT_OK)
		return;
	members_take_beacon(members, node, bytes_of(document, length), &whose);
	gossip_spread_beacon(node, peers, self, NULL);
	free(document);
}

void own_step(struct own *own, struct node *node, struct members *members, const struct peers *peers,
        const struct gossip *gossip, const struct server *server, const struct own_words *words)
{
	card_step(own, node, members, peers, gossip, server, words);
	beacon_step(own, node, members, peers, server, words);
}
