/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/adversary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/wire/signed_doc.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/network.h"
#include "tests/simulation/operators.h"
#include "tests/simulation/sabotage.h"

struct node *random_honest_node(struct world *world)
{
	return &world->nodes[random_index(world, world->node_count - BYZANTINE_MEMBERS)];
}

/* --- Sessions --- */

static struct link *link_add(struct adversary *adversary, uint32_t id, struct persona *persona)
{
	struct link *link = allocate(1, sizeof *link);

	link->id = id;
	link->persona = persona;
	adversary->links[adversary->link_count++] = link;
	return link;
}

static struct link *link_find(const struct adversary *adversary, uint32_t id)
{
	for (unsigned i = 0; i < adversary->link_count; i++) {
		if (adversary->links[i]->id == id)
			return adversary->links[i];
	}
	return NULL;
}

void link_close(struct world *world, struct link *link)
{
	struct adversary *adversary = world->adversary;
	unsigned slot = 0;

	network_close(world, link->persona->host, link->id);
	while (adversary->links[slot] != link)
		slot++;
	adversary->links[slot] = adversary->links[--adversary->link_count];
	if (link->is_connected)
		session_fini(&link->session);
	free(link);
}

void link_dial(struct world *world, struct persona *persona, struct node *to)
{
	struct adversary *adversary = world->adversary;
	struct link *link;

	if (adversary->link_count == LINKS_MAX)
		return;
	link = link_add(adversary, ++adversary->last_link_id, persona);
	link->dialed = to;
	network_dial(
	        world, persona->host, link->id, &(struct endpoint){.address = to->vpn, .port = MESH_PORT});
}

static bool link_is_up(const struct link *link)
{
	return link->is_connected && link->session.state == SESSION_AUTHENTICATED;
}

static void link_flush(struct world *world, struct link *link)
{
	uint8_t *data;
	size_t length;

	if (link->session.output.length == 0 ||
	        buffer_take(&link->session.output, &data, &length) != RESULT_OK)
		return;
	network_send(world, link->persona->host, link->id, bytes_of(data, length));
	free(data);
}

void link_send_encoded(struct world *world, struct link *link, struct bytes encoded)
{
	if (link_is_up(link) && session_send(&link->session, encoded) == RESULT_OK)
		link_flush(world, link);
}

void link_send(struct world *world, struct link *link, const struct message *message)
{
	struct buffer encoded = {.max = MESSAGE_SIZE_MAX};

	message_write(&encoded, message);
	if (encoded.error == RESULT_OK)
		link_send_encoded(world, link, buffer_bytes(&encoded));
	buffer_fini(&encoded);
}

static struct bytes document_bytes(const struct document *document)
{
	return bytes_of(document->data, document->length);
}

void link_send_document(struct world *world, struct link *link, enum document_kind kind, struct bytes bytes)
{
	struct message message = {.type = kind == CARD ? MESSAGE_CARD : MESSAGE_BEACON, .document = bytes};

	if (bytes.length == 0)
		return;
	message.key = signed_doc_author(bytes);
	if (random_chance(world, 10))
		message.age_ms = (uint32_t)random_magnitude(world, UINT32_MAX);
	link_send(world, link, &message);
}

/* Sends a document to all peers but a few, so that they hold different versions for a while. */
static void broadcast(struct world *world, enum document_kind kind, const struct document *document)
{
	struct adversary *adversary = world->adversary;

	for (unsigned i = 0; i < adversary->link_count; i++) {
		if (random_chance(world, 90))
			link_send_document(world, adversary->links[i], kind, document_bytes(document));
	}
}

/* --- Documents --- */

static const struct schema *schema_of(enum document_kind kind)
{
	return kind == CARD ? &card_schema : &beacon_schema;
}

bool document_decode(enum document_kind kind, struct bytes bytes, union fields *out)
{
	if (kind == CARD)
		return card_decode(bytes, false, &out->card) == RESULT_OK;
	return beacon_decode(bytes, false, &out->beacon) == RESULT_OK;
}

static uint64_t *seq_of(enum document_kind kind, union fields *fields)
{
	return kind == CARD ? &fields->card.seq : &fields->beacon.seq;
}

/* Signs `fields` into `out`, whose data the caller frees. Returns false if the result is not well-formed. */
static bool sign(
        const struct persona *persona, enum document_kind kind, union fields *fields, struct document *out)
{
	union fields decoded;
	enum result result =
	        kind == CARD ? card_sign(&fields->card, persona->secret, &out->data, &out->length)
	                     : beacon_sign(&fields->beacon, persona->secret, &out->data, &out->length);

	out->seq = *seq_of(kind, fields);
	return result == RESULT_OK && document_decode(kind, document_bytes(out), &decoded);
}

static bool is_well_formed(const struct persona *persona, enum document_kind kind, union fields *fields)
{
	struct document document = {.data = NULL};
	bool is_valid = sign(persona, kind, fields, &document);

	free(document.data);
	return is_valid;
}

union fields persona_next_draft(struct world *world, const struct persona *persona, enum document_kind kind)
{
	const struct document *current = &persona->documents[kind];
	uint64_t now_ms = (uint64_t)node_wall_ms(persona->host, world->now_ms);
	uint64_t successor = current->seq < INT64_MAX ? current->seq + 1 : current->seq;
	union fields draft;

	document_decode(kind, document_bytes(current), &draft);
	*seq_of(kind, &draft) = successor > now_ms ? successor : now_ms;
	return draft;
}

void persona_publish(
        struct world *world, struct persona *persona, enum document_kind kind, union fields *draft)
{
	struct document document = {.data = NULL};

	if (!sign(persona, kind, draft, &document)) {
		free(document.data);
		return;
	}
	if (kind == CARD) {
		struct internet_host *host = internet_host(world, &draft->card.public4);

		if (host != NULL)
			host->is_in_byzantine_card = true;
	}
	free(persona->documents[kind].data);
	persona->documents[kind] = document;
	broadcast(world, kind, &document);
}

void card_list_add(struct world *world, struct bytes *list, const uint8_t *key, size_t entry_size)
{
	*list = generator_merge(&world->adversary->generator, *list, bytes_of(key, entry_size), entry_size);
}

/* Fills in the friends, relays and domains that an honest member in the persona's place would have. */
static void add_plausible_lists(struct world *world, const struct persona *persona, struct card *card)
{
	struct adversary *adversary = world->adversary;

	if (persona->sponsor != NULL)
		card_list_add(world, &card->friends, persona->sponsor->key, KEY_SIZE);
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		card_list_add(world, &card->serves, node->key, KEY16_SIZE);
		if (persona->sponsor != NULL || !persona->host->friends[i])
			continue;
		card_list_add(world, &card->friends, node->key, KEY_SIZE);
		if (card->selected.length < (size_t)CARD_SELECTED_MAX * KEY16_SIZE)
			card_list_add(world, &card->selected, node->key, KEY16_SIZE);
	}
	for (unsigned i = 0; i < world->domain_count; i++) {
		char line[DOMAIN_LENGTH_MAX + 2];

		snprintf(line, sizeof line, "%s\n", world->domains[i].name);
		if (world->domains[i].home == persona->host)
			card->domains =
			        generator_merge_lines(&adversary->generator, card->domains, text_bytes(line));
	}
}

/* Returns the document that an honest member in the persona's place would sign, without its seq. */
static union fields plausible_draft(
        struct world *world, const struct persona *persona, enum document_kind kind)
{
	const struct node *host = persona->host;
	union fields draft;

	if (kind == BEACON)
		return (union fields){.beacon = {.key = persona->key, .mail_up = true}};
	draft.card = (struct card){.key = persona->key,
	        .vpn = {.address = host->vpn, .port = MESH_PORT},
	        .public4 = persona->public,
	        .relays = true,
	        .home = {.port = SMTP_PORT, .pin_count = 1}};
	memcpy(draft.card.name, persona->name, sizeof persona->name);
	memcpy(draft.card.home.pins[0], host->mta.pin, PIN_SIZE);
	add_plausible_lists(world, persona, &draft.card);
	draft.card.left_out = bytes_of(NULL, 0);
	return draft;
}

void persona_publish_plausible(struct world *world, struct persona *persona, enum document_kind kind)
{
	union fields next = persona_next_draft(world, persona, kind);
	union fields draft = plausible_draft(world, persona, kind);

	*seq_of(kind, &draft) = *seq_of(kind, &next);
	persona_publish(world, persona, kind, &draft);
}

/* Changes one field of `draft`: to a generated value, or to the value in an honest member's document. */
static void mutate_field(
        struct world *world, const struct persona *persona, enum document_kind kind, union fields *draft)
{
	struct adversary *adversary = world->adversary;
	const struct schema *schema = schema_of(kind);
	unsigned index = random_index(world, schema->count);

	for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const struct document *overheard =
		        &adversary->channels[random_honest_node(world)->index][kind].latest;
		union fields changed = *draft, donor;

		if (random_chance(world, 10) && document_decode(kind, document_bytes(overheard), &donor))
			generator_splice(&schema->fields[index], &changed, &donor);
		else
			generator_mutate(&adversary->generator, &schema->fields[index], &changed);
		if (is_well_formed(persona, kind, &changed)) {
			trace(world, persona->host, "%s changes field %u of its %s", persona->name, index,
			        kind == CARD ? "card" : "beacon");
			*draft = changed;
			return;
		}
	}
}

void persona_publish_mutated(struct world *world, struct persona *persona, enum document_kind kind)
{
	union fields draft = persona_next_draft(world, persona, kind);

	for (uint64_t fields = random_magnitude(world, 4); fields > 0; fields--)
		mutate_field(world, persona, kind, &draft);
	persona_publish(world, persona, kind, &draft);
}

/* --- Gossip --- */

/* Returns the card that the adversary hands out for `key`, or NULL. */
static const struct document *find_card(const struct world *world, const uint8_t key[KEY_SIZE])
{
	const struct adversary *adversary = world->adversary;

	for (unsigned i = 0; i < adversary->persona_count; i++) {
		if (memcmp(adversary->personas[i]->key, key, KEY_SIZE) == 0)
			return &adversary->personas[i]->documents[CARD];
	}
	for (unsigned i = 0; i < world->node_count; i++) {
		if (memcmp(world->nodes[i].key, key, KEY_SIZE) == 0)
			return &adversary->channels[i][CARD].forwarded;
	}
	return NULL;
}

static void on_want(struct world *world, struct link *link, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	while (message_next_entry(MESSAGE_HAVE, &cursor, &entry)) {
		const struct document *card = find_card(world, entry.key);
		struct message answer = {.type = MESSAGE_CARD, .key = entry.key};

		if (card != NULL && card->seq > entry.version.seq)
			answer.document = document_bytes(card);
		link_send(world, link, &answer);
	}
}

/* Asks for the honest members' cards that are newer than those overheard. */
static void on_have(struct world *world, struct link *link, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry, wanted[WORLD_NODES_MAX];
	struct message want = {.type = MESSAGE_WANT, .entries = wanted};

	while (message_next_entry(MESSAGE_HAVE, &cursor, &entry)) {
		for (unsigned i = 0; i < world->node_count - BYZANTINE_MEMBERS; i++) {
			uint64_t seq = world->adversary->channels[i][CARD].latest.seq;

			if (memcmp(world->nodes[i].key, entry.key, KEY_SIZE) == 0 && entry.version.seq > seq)
				wanted[want.count++] =
				        (struct have_entry){.key = entry.key, .version.seq = seq};
		}
	}
	if (want.count > 0)
		link_send(world, link, &want);
}

static void document_assign(struct document *to, const struct document *from)
{
	free(to->data);
	*to = (struct document){array_copy(from->data, from->length, 1), from->length, from->seq};
}

/* An honest member's document whose forwarding is delayed. */
struct held_document {
	struct channel *channel;
	enum document_kind kind;
	struct document document;
};

/* Returns true if an attacker would gain by withholding every later version of this document. */
static bool is_bad_news(struct world *world, const struct held_document *held)
{
	union fields fields;

	/* A new card follows an event, such as a relay's failure. Most beacons only repeat the last one. */
	if (held->kind == CARD)
		return random_chance(world, 30);
	return document_decode(BEACON, document_bytes(&held->document), &fields) &&
	       (!fields.beacon.mail_up || fields.beacon.draining);
}

static void forward(struct world *world, const struct held_document *held)
{
	struct channel *channel = held->channel;

	if (channel->frozen_until_ms > world->now_ms || held->document.seq <= channel->forwarded.seq)
		return;
	document_assign(&channel->forwarded, &held->document);
	broadcast(world, held->kind, &channel->forwarded);
	if (channel->freezes_on_bad_news && is_bad_news(world, held)) {
		channel->frozen_until_ms = world->now_ms + random_up_to(world, FREEZE_MAX_MS);
		trace(world, NULL, "the adversary freezes the %s of %s",
		        held->kind == CARD ? "card" : "beacon",
		        key16_text(signed_doc_author(document_bytes(&held->document))).text);
	}
}

static void on_delay_over(struct world *world, void *subject, uint64_t unused)
{
	struct held_document *held = subject;

	(void)unused;
	forward(world, held);
	free(held->document.data);
	free(held);
}

/* Records an honest member's new document and schedules it for forwarding. */
static void on_document(struct world *world, enum document_kind kind, struct bytes bytes)
{
	struct adversary *adversary = world->adversary;
	const uint8_t *author = signed_doc_author(bytes);

	for (unsigned i = 0; author != NULL && i < world->node_count - BYZANTINE_MEMBERS; i++) {
		struct channel *channel = &adversary->channels[i][kind];
		struct held_document *held;
		union fields fields;

		if (memcmp(world->nodes[i].key, author, KEY_SIZE) != 0 ||
		        bytes_equal(bytes, document_bytes(&channel->latest)) ||
		        !document_decode(kind, bytes, &fields) ||
		        *seq_of(kind, &fields) <= channel->latest.seq)
			continue;
		held = allocate(1, sizeof *held);
		*held = (struct held_document){channel, kind,
		        {array_copy(bytes.data, bytes.length, 1), bytes.length, *seq_of(kind, &fields)}};
		document_assign(&channel->latest, &held->document);
		if (kind == CARD || random_chance(world, 5))
			generator_learn_document(&adversary->generator, bytes);
		schedule_in(world, channel->delay_ms, on_delay_over, held, 0);
	}
}

static void on_message(struct world *world, struct link *link, const struct message *message)
{
	if (message->type == MESSAGE_HAVE)
		on_have(world, link, message->list);
	else if (message->type == MESSAGE_WANT)
		on_want(world, link, message->list);
	else if (message->type == MESSAGE_CARD)
		on_document(world, CARD, message->document);
	else if (message->type == MESSAGE_BEACON)
		on_document(world, BEACON, message->document);
}

static void on_encoded(struct world *world, struct link *link, struct bytes encoded)
{
	struct message message;

	if (rule_fails(world, RULE_WELL_FORMED, message_read(encoded, &message) == RESULT_OK))
		violation(world, RULE_WELL_FORMED, "an honest member sent a malformed message");
	else
		on_message(world, link, &message);
}

void link_send_have(struct world *world, struct link *link)
{
	const struct adversary *adversary = world->adversary;
	struct have_entry entries[LIST_ENTRIES_MAX];
	struct message have = {.type = MESSAGE_HAVE, .entries = entries};

	for (unsigned i = 0; i < adversary->persona_count; i++) {
		const struct persona *persona = adversary->personas[i];

		entries[have.count++] =
		        (struct have_entry){.key = persona->key, .version.seq = persona->documents[CARD].seq};
		if (have.count == LIST_ENTRIES_MAX || i + 1 == adversary->persona_count) {
			link_send(world, link, &have);
			have.count = 0;
		}
	}
}

static void on_authenticated(struct world *world, struct link *link)
{
	if (link->dialed == NULL)
		link_send(world, link, &(struct message){.type = MESSAGE_PING}); /* SPEC 5.5 */
	link_send_have(world, link);
	link_send_document(world, link, BEACON, document_bytes(&link->persona->documents[BEACON]));
}

void byzantine_on_opened(struct world *world, struct node *node, uint32_t session)
{
	struct adversary *adversary = world->adversary;
	struct link *link = link_find(adversary, session);
	unsigned first_byzantine = world->node_count - BYZANTINE_MEMBERS;
	uint8_t ephemeral[KEY_SIZE];

	if (link == NULL && adversary->link_count == LINKS_MAX) {
		network_close(world, node, session);
		return;
	}
	if (link == NULL)
		link = link_add(adversary, session, adversary->personas[node->index - first_byzantine]);
	link->is_connected = true;
	random_bytes(world, ephemeral, sizeof ephemeral);
	(void)session_init(
	        &link->session, link->dialed != NULL, &link->persona->identity, ephemeral); /* valid keys */
	link_flush(world, link);
}

void byzantine_on_received(struct world *world, uint32_t session, struct bytes bytes)
{
	struct link *link = link_find(world->adversary, session);
	enum result result;

	if (link == NULL || !link->is_connected)
		return;
	result = session_feed(&link->session, bytes);
	while (result == RESULT_OK) {
		bool was_up = link_is_up(link);
		struct bytes encoded;

		result = session_next(&link->session, &link->persona->identity, &encoded);
		link_flush(world, link);
		if (!was_up && link_is_up(link))
			on_authenticated(world, link);
		else if (encoded.length == 0)
			break;
		else
			on_encoded(world, link, sabotage_message(world, encoded));
	}
	if (result != RESULT_OK)
		link_close(world, link);
}

void byzantine_on_closed(struct world *world, uint32_t session)
{
	struct link *link = link_find(world->adversary, session);

	if (link != NULL)
		link_close(world, link);
}
