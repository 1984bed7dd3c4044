/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/announce/announce.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/membership/relay_selection.h"
#include "proto/util/alloc.h"

enum {
	BEACON_MS = 120000,
	BEACON_EACH_MS = 7000, /* for each member: in large communities they come more rarely */
	BEACON_REST_MS = 2000,
	COPY_MS = 150000, /* two copies answer each other within 100 seconds (SPEC.md 7.7) */
	LOOK_MS = 60000,
};

/* --- card ------------------------------------------------------------------------------------------------
 */

struct draft {
	struct card card;
	struct writer friends, domains;
	uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE];
};

static void put_home(const struct mta_monitor *server, struct home *home)
{
	if (server->port == 0)
		return;
	home->port = server->port;
	home->pin_count = server->key_count;
	memcpy(home->pins, server->keys, sizeof home->pins);
}

static void draft_init(struct draft *draft, const struct context *ctx, const struct members *members,
        const struct mta_monitor *server, const struct announce_inputs *reason)
{
	const struct settings *settings = ctx->settings;
	struct card *card = &draft->card;
	unsigned selected = relays_select(members, ctx, reason->is_directly_reachable, draft->selected);

	draft->friends = draft->domains = (struct writer){.max = CARD_SIZE_MAX / 2};
	for (unsigned i = 0; i < settings->friend_count && i < CARD_FRIENDS_MAX; i++) {
		if (settings_denied(settings, settings->friends[i].key) == NULL)
			writer_raw(&draft->friends, settings->friends[i].key, KEY_SIZE);
	}
	for (unsigned i = 0; i < settings->domain_count && draft->domains.length < CARD_SIZE_MAX / 2 - 1024;
	        i++)
		writer_format(&draft->domains, "%s\n", settings->domains[i].text);
	*card = (struct card){.key = ctx->key,
	        .vpn = settings->vpn,
	        .public4 = settings->public4,
	        .public6 = settings->public6,
	        .relays = settings->relay && !settings->observe,
	        .offers_outbound = settings->outbound_limit > 0 && !settings->observe,
	        .friends = writer_bytes(&draft->friends),
	        .selected = bytes_of(draft->selected, selected * KEY16_SIZE),
	        .serves = reason->serves,
	        .domains = writer_bytes(&draft->domains)};
	snprintf(card->name, sizeof card->name, "%s", settings->name);
	snprintf(card->banner, sizeof card->banner, "%s", server->banner);
	put_home(server, &card->home);
}

static void draft_fini(struct draft *draft)
{
	writer_fini(&draft->friends);
	writer_fini(&draft->domains);
}

/* Signatures of one text are equal: so a card that says the same as the last one is the last one. */
static bool says_the_same(const struct context *ctx, const struct member *self, struct card *card)
{
	uint8_t *document = NULL;
	size_t length;
	bool same;

	if (self->card.key == NULL)
		return false;
	card->seq = self->card.seq;
	same = card_sign(card, ctx->secret, &document, &length) == RESULT_OK &&
	       length == self->card_raw.length && memcmp(document, self->card_raw.data, length) == 0;
	free(document);
	return same;
}

static uint64_t next_seq(const struct context *ctx, uint64_t last)
{
	uint64_t now = ctx->now.wall_ms > 0 ? (uint64_t)ctx->now.wall_ms : 0;

	return now > last ? now : last + 1;
}

/* To compare costs a signature, so it is done only when something may say otherwise. */
static bool is_card_due(struct announce *own, struct context *ctx, const struct members *members,
        const struct mta_monitor *server, const struct announce_inputs *reason)
{
	const struct card *card = &members->self->card;
	uint64_t seen = members->generation + server->generation + ctx->settings_generation;
	bool is_due = own->seen != seen || card->key == NULL || !bytes_equal(card->serves, reason->serves) ||
	              sorted_set_contains(card->selected, KEY16_SIZE, ctx->key, KEY16_SIZE) !=
	                      reason->is_directly_reachable;

	own->seen = seen;
	if (!is_due && !context_is_time(ctx, own->look_ms))
		return false;
	own->look_ms = ctx->now.mono_ms + LOOK_MS;
	return true;
}

static void card_step(struct announce *own, struct context *ctx, struct members *members,
        const struct peers *peers, const struct gossip *gossip, const struct mta_monitor *server,
        const struct announce_inputs *reason)
{
	struct member *self = members->self, *whose;
	bool is_older = self->card.key == NULL || self->card.seq < gossip->own_seq;
	struct draft draft;
	unsigned count = ctx->settings->domain_count;
	uint8_t *document;
	size_t length;

	if (!is_card_due(own, ctx, members, server, reason) && !is_older)
		return;
	draft_init(&draft, ctx, members, server, reason);
	own->offers_ms = !draft.card.relays    ? 0
	                 : own->offers_ms != 0 ? own->offers_ms
	                                       : max_ms(ctx->now.mono_ms, 1);
	if (is_older || !says_the_same(ctx, self, &draft.card)) {
		draft.card.seq =
		        next_seq(ctx, self->card.key != NULL && !is_older ? self->card.seq : gossip->own_seq);
		if (card_sign(&draft.card, ctx->secret, &document, &length) == RESULT_OK) {
			members_accept_card(members, ctx, bytes_of(document, length), false, &whose);
			gossip_push_card(ctx, peers, self, NULL);
			free(document);
		}
		if (count > 0 && !domains_contain(self->card.domains, ctx->settings->domains[count - 1].text))
			context_event(ctx, &(struct event){.code = EVENT_CARD_TRUNCATED});
	}
	draft_fini(&draft);
}

/* --- beacon ----------------------------------------------------------------------------------------------
 */

/* Once it can be a beacon from before the clock was set back. */
bool announce_is_cloned(const struct announce *own, const struct context *ctx)
{
	return own->contests > 1 && ctx->now.mono_ms < own->contest_ms + COPY_MS;
}

static void beacon_step(struct announce *own, struct context *ctx, struct members *members,
        const struct peers *peers, const struct mta_monitor *server, const struct announce_inputs *reason)
{
	struct member *self = members->self, *whose;
	struct beacon beacon = {.key = ctx->key,
	        .mail_up = server->is_up,
	        .draining = ctx->settings->drain,
	        .unreachable = reason->unreachable,
	        .attested = reason->attested};
	/* What publishers have met counts for five minutes. */
	int64_t rest_ms = reason->attested.length > 0
	                          ? BEACON_MS
	                          : max_ms(BEACON_MS, (int64_t)members->count * BEACON_EACH_MS);
	bool is_foreign = self->beacon.key != NULL && self->beacon.seq != own->beacon_seq;
	uint8_t *document;
	size_t length;

	if (is_foreign || beacon_differs(&self->beacon, &beacon))
		rest_ms = BEACON_REST_MS;
	if (self->beacon.key != NULL && !context_is_time(ctx, own->beacon_ms + rest_ms))
		return;
	if (is_foreign) {
		own->contests = ctx->now.mono_ms < own->contest_ms + COPY_MS ? own->contests + 1 : 1;
		own->contest_ms = ctx->now.mono_ms;
	}
	own->beacon_ms = ctx->now.mono_ms;
	own->beacon_seq = beacon.seq = next_seq(ctx, self->beacon.key != NULL ? self->beacon.seq : 0);
	if (beacon_sign(&beacon, ctx->secret, &document, &length) != RESULT_OK)
		return;
	members_accept_beacon(members, ctx, bytes_of(document, length), &whose);
	gossip_push_beacon(ctx, peers, self, NULL);
	free(document);
}

void announce_run(struct announce *own, struct context *ctx, struct members *members,
        const struct peers *peers, const struct gossip *gossip, const struct mta_monitor *server,
        const struct announce_inputs *reason)
{
	card_step(own, ctx, members, peers, gossip, server, reason);
	beacon_step(own, ctx, members, peers, server, reason);
}
