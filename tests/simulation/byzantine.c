/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/byzantine.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "proto/peer/session.h"
#include "proto/util/alloc.h"
#include "proto/wire/signed_doc.h"
#include "tests/simulation/canaries.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/generator.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/network.h"
#include "tests/simulation/node.h"
#include "tests/simulation/operators.h"

enum {
	KEEPALIVE_MS = 20 * SECOND, /* SPEC 5.8 */
	BEACON_MS = 2 * MINUTE,
	PERSONAS_MAX = 1500, /* more than a core has space for */
	LINKS_MAX = 48,
	KEY_GRINDING_BYTES = 5, /* a key that begins like another costs 2^40 attempts: feasible */
	ATTEMPTS_MAX = 32,      /* to generate something that the decoder accepts */
	BURST_MAX = 2048,       /* messages in one step */
	BULK_MESSAGES_MAX = 100000,
	BULK_KIB_MAX = 10240, /* Postfix's message_size_limit */
};

enum document_kind { CARD, BEACON, DOCUMENT_KINDS };

/* A signed card or beacon. */
struct document {
	uint8_t *data; /* owned; NULL: none */
	size_t length;
	uint64_t seq;
};

/* A decoded one. */
union fields {
	struct card card;
	struct beacon beacon;
};

/* A member whose key the adversary owns: one of the two real ones, or an invented one. */
struct persona {
	uint8_t secret[SECRET_KEY_BYTES];
	uint8_t key[KEY_SIZE];
	char name[MEMBER_NAME_BYTES];
	struct node *host;
	struct persona *sponsor; /* whose card introduced it; NULL: it is a real member */
	struct address public;
	struct identity identity;
	struct document documents[DOCUMENT_KINDS];
};

/* A session with an honest member. */
struct link {
	uint32_t id;
	struct persona *persona;
	struct node *dialled; /* NULL: incoming */
	bool is_connected;
	struct session session; /* if `is_connected` */
};

enum mta_policy { MTA_SWALLOWS, MTA_REJECTS, MTA_DEFERS, MTA_POLICIES };

struct adversary {
	struct generator generator;
	struct persona *personas[PERSONAS_MAX]; /* the real members first */
	unsigned persona_count;
	unsigned persona_limit; /* of this seed */
	struct link *links[LINKS_MAX];
	unsigned link_count;
	uint32_t last_link_id;

	struct document overheard[WORLD_NODES_MAX][DOCUMENT_KINDS]; /* the latest of each honest member */
	bool forges_canaries;
	bool withholds[WORLD_NODES_MAX][DOCUMENT_KINDS];

	struct machine {
		enum mta_policy policy;       /* for other members' mail */
		bool passes_canaries;         /* whatever `policy` says */
		enum home_status home_status; /* what relays' probes find; real mail is never accepted */
	} machines[WORLD_NODES_MAX];

	uint32_t enabled_steps; /* a bit for each, as in the swarm of faults */
	int64_t mean_gap_ms;
};

/* --- Choosing --- */

static struct persona *random_real_persona(struct world *world)
{
	return world->adversary->personas[random_index(world, BYZANTINE_MEMBERS)];
}

static struct persona *random_persona(struct world *world)
{
	struct adversary *adversary = world->adversary;

	if (random_chance(world, 70))
		return random_real_persona(world);
	return adversary->personas[random_index(world, adversary->persona_count)];
}

static struct node *random_honest_node(struct world *world)
{
	return &world->nodes[random_index(world, world->node_count - BYZANTINE_MEMBERS)];
}

static struct domain *random_own_domain(struct world *world)
{
	return &world->domains[world->domain_count - 1 - random_index(world, BYZANTINE_MEMBERS)];
}

static struct link *random_link(struct world *world)
{
	struct adversary *adversary = world->adversary;

	return adversary->link_count > 0 ? adversary->links[random_index(world, adversary->link_count)]
	                                 : NULL;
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

static void link_close(struct world *world, struct link *link)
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

static void link_dial(struct world *world, struct persona *persona, struct node *to)
{
	struct adversary *adversary = world->adversary;
	struct link *link;

	if (adversary->link_count == LINKS_MAX)
		return;
	link = link_add(adversary, ++adversary->last_link_id, persona);
	link->dialled = to;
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

static void link_send_encoded(struct world *world, struct link *link, struct bytes encoded)
{
	if (link_is_up(link) && session_send(&link->session, encoded) == RESULT_OK)
		link_flush(world, link);
}

static void link_send(struct world *world, struct link *link, const struct message *message)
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

static void link_send_document(
        struct world *world, struct link *link, enum document_kind kind, struct bytes bytes)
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

static bool decode(enum document_kind kind, struct bytes bytes, union fields *out)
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
	return result == RESULT_OK && decode(kind, document_bytes(out), &decoded);
}

static bool is_well_formed(const struct persona *persona, enum document_kind kind, union fields *fields)
{
	struct document document = {.data = NULL};
	bool is_valid = sign(persona, kind, fields, &document);

	free(document.data);
	return is_valid;
}

/* Returns the persona's current document, as a draft of the next one. It has views into the current one. */
static union fields next_draft(struct world *world, const struct persona *persona, enum document_kind kind)
{
	const struct document *current = &persona->documents[kind];
	uint64_t now_ms = (uint64_t)node_wall_ms(persona->host, world->now_ms);
	uint64_t successor = current->seq < INT64_MAX ? current->seq + 1 : current->seq;
	union fields draft;

	decode(kind, document_bytes(current), &draft);
	*seq_of(kind, &draft) = successor > now_ms ? successor : now_ms;
	return draft;
}

/* Makes `draft` the persona's current document, if it is well-formed, and sends it out. */
static void publish(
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
			host->is_byzantine_choice = true;
	}
	free(persona->documents[kind].data);
	persona->documents[kind] = document;
	broadcast(world, kind, &document);
}

static void add_to_list(struct world *world, struct bytes *list, const uint8_t *key, size_t entry_size)
{
	*list = generator_merge(&world->adversary->generator, *list, bytes_of(key, entry_size), entry_size);
}

/* Fills in the friends, relays and domains that an honest member in the persona's place would have. */
static void add_plausible_lists(struct world *world, const struct persona *persona, struct card *card)
{
	struct adversary *adversary = world->adversary;

	if (persona->sponsor != NULL)
		add_to_list(world, &card->friends, persona->sponsor->key, KEY_SIZE);
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		add_to_list(world, &card->serves, node->key, KEY16_SIZE);
		if (persona->sponsor != NULL || !persona->host->friends[i])
			continue;
		add_to_list(world, &card->friends, node->key, KEY_SIZE);
		if (card->selected.length < (size_t)CARD_SELECTED_MAX * KEY16_SIZE)
			add_to_list(world, &card->selected, node->key, KEY16_SIZE);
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
	snprintf(draft.card.banner, sizeof draft.card.banner, "%s", mta_banner(host).text);
	memcpy(draft.card.home.pins[0], host->mta.pin, PIN_SIZE);
	add_plausible_lists(world, persona, &draft.card);
	draft.card.published = draft.card.selected;
	return draft;
}

static void publish_plausible(struct world *world, struct persona *persona, enum document_kind kind)
{
	union fields next = next_draft(world, persona, kind);
	union fields draft = plausible_draft(world, persona, kind);

	*seq_of(kind, &draft) = *seq_of(kind, &next);
	publish(world, persona, kind, &draft);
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
		        &adversary->overheard[random_honest_node(world)->index][kind];
		union fields changed = *draft, donor;

		if (random_chance(world, 10) && decode(kind, document_bytes(overheard), &donor))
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

static void publish_mutated(struct world *world, struct persona *persona, enum document_kind kind)
{
	union fields draft = next_draft(world, persona, kind);

	for (uint64_t fields = random_magnitude(world, 4); fields > 0; fields--)
		mutate_field(world, persona, kind, &draft);
	publish(world, persona, kind, &draft);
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
		if (memcmp(world->nodes[i].key, key, KEY_SIZE) == 0 && !adversary->withholds[i][CARD])
			return &adversary->overheard[i][CARD];
	}
	return NULL;
}

static void on_want(struct world *world, struct link *link, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	while (have_next(&cursor, &entry)) {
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

	while (have_next(&cursor, &entry)) {
		for (unsigned i = 0; i < world->node_count - BYZANTINE_MEMBERS; i++) {
			uint64_t seq = world->adversary->overheard[i][CARD].seq;

			if (memcmp(world->nodes[i].key, entry.key, KEY_SIZE) == 0 && entry.version.seq > seq)
				wanted[want.count++] =
				        (struct have_entry){.key = entry.key, .version.seq = seq};
		}
	}
	if (want.count > 0)
		link_send(world, link, &want);
}

/* Remembers an honest member's new document, and passes it on unless it is withheld. */
static void on_document(struct world *world, enum document_kind kind, struct bytes bytes)
{
	struct adversary *adversary = world->adversary;
	const uint8_t *author = signed_doc_author(bytes);

	for (unsigned i = 0; author != NULL && i < world->node_count - BYZANTINE_MEMBERS; i++) {
		struct document *latest = &adversary->overheard[i][kind];
		union fields fields;

		if (memcmp(world->nodes[i].key, author, KEY_SIZE) != 0 ||
		        bytes_equal(bytes, document_bytes(latest)) || !decode(kind, bytes, &fields) ||
		        *seq_of(kind, &fields) <= latest->seq)
			continue;
		free(latest->data);
		*latest = (struct document){
		        array_copy(bytes.data, bytes.length, 1), bytes.length, *seq_of(kind, &fields)};
		if (kind == CARD || random_chance(world, 5))
			generator_learn_document(&adversary->generator, bytes);
		if (!adversary->withholds[i][kind])
			broadcast(world, kind, latest);
	}
}

/* Never sends a canary. The token goes to the ingress from our machines, which forges it for these. */
static void on_canary_request(struct world *world, struct link *link, const struct message *request)
{
	struct message report = {.type = MESSAGE_CANARY_REPORT,
	        .key = request->key,
	        .token = request->token,
	        .outcome = (enum canary_outcome)(1 + random_index(world, CANARY_OUTCOMES - 1)),
	        .text = text_bytes("554 5.7.1 Made up")};

	for (unsigned i = 0; i < world->node_count; i++) {
		if (memcmp(world->nodes[i].key, link->session.peer_key, KEY_SIZE) != 0)
			continue;
		for (unsigned k = 0; k < BYZANTINE_MEMBERS && world->adversary->forges_canaries; k++)
			canary_deliver(
			        world, world->adversary->personas[k]->host, &world->nodes[i], request->token);
	}
	if (random_chance(world, 50))
		link_send(world, link, &report);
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
	else if (message->type == MESSAGE_CANARY_REQUEST)
		on_canary_request(world, link, message);
}

/* Tells a peer which cards the personas have now. */
static void send_have(struct world *world, struct link *link)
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
	if (link->dialled == NULL)
		link_send(world, link, &(struct message){.type = MESSAGE_PING}); /* SPEC 5.5 */
	send_have(world, link);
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
	session_init(&link->session, link->dialled != NULL, &link->persona->identity, ephemeral);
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
		struct message message;

		result = session_next(&link->session, &link->persona->identity, &encoded);
		link_flush(world, link);
		if (!was_up && link_is_up(link))
			on_authenticated(world, link);
		else if (encoded.length == 0)
			break;
		else if (message_read(encoded, &message) == RESULT_OK)
			on_message(world, link, &message);
		else
			violation(world, "an honest member has sent a malformed message");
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

/* --- Mail --- */

bool byzantine_is_relay_for(const struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		for (unsigned k = 0; k < world->node_count && domain->was_named[i]; k++) {
			if (world->nodes[i].friends[k] && world->nodes[k].is_byzantine)
				return true;
		}
	}
	return false;
}

enum smtp_reply byzantine_receive(struct world *world, struct node *node, struct mail *mail)
{
	enum mta_policy policy = world->adversary->machines[node->index].policy;

	if (!byzantine_is_relay_for(world, mail->domain))
		violation(world, "mail is taken: message %u to %s has reached %s, who is not its relay",
		        mail->number, mail->domain->name, node->name);
	if (policy == MTA_DEFERS) {
		mail->met_byzantine_relay = true;
		mail_record(world, mail, node, "4xx from a Byzantine relay");
		return SMTP_DEFERRED;
	}
	mail_finish(world, mail, node, policy == MTA_SWALLOWS ? OUTCOME_SWALLOWED : OUTCOME_BYZANTINE_BOUNCE);
	return policy == MTA_SWALLOWS ? SMTP_ACCEPTED : SMTP_REJECTED;
}

enum canary_outcome byzantine_canary_reply(const struct world *world, const struct node *node)
{
	static const enum canary_outcome replies[MTA_POLICIES] = {[MTA_SWALLOWS] = CANARY_ACCEPTED,
	        [MTA_REJECTS] = CANARY_REFUSED,
	        [MTA_DEFERS] = CANARY_DEFERRED};
	const struct machine *machine = &world->adversary->machines[node->index];

	return machine->passes_canaries ? CANARY_ARRIVED : replies[machine->policy];
}

enum home_status byzantine_home_status(const struct world *world, const struct node *node)
{
	return world->adversary->machines[node->index].home_status;
}

/* --- Steps --- */

static struct persona *add_persona(
        struct world *world, struct node *host, const uint8_t *secret, const char *name)
{
	struct adversary *adversary = world->adversary;
	struct persona *persona = allocate(1, sizeof *persona);
	uint8_t session_secret[KEY_SIZE];

	adversary->personas[adversary->persona_count++] = persona;
	memcpy(persona->secret, secret, SECRET_KEY_BYTES);
	memcpy(persona->key, secret + SECRET_KEY_BYTES - KEY_SIZE, KEY_SIZE);
	snprintf(persona->name, sizeof persona->name, "%s", name);
	persona->host = host;
	persona->public = host->public;
	random_bytes(world, session_secret, sizeof session_secret);
	identity_init(&persona->identity, persona->secret, session_secret);
	return persona;
}

/* Makes up a key pair. With the stand-ins of crypto.c any 64 bytes are one, so no search is needed. */
static struct persona *invent_persona(struct world *world, struct persona *sponsor)
{
	const struct node *model = random_node(world);
	bool imitates = random_chance(world, 20);
	uint8_t secret[SECRET_KEY_BYTES];
	char name[MEMBER_NAME_BYTES];
	struct persona *persona;

	random_bytes(world, secret, sizeof secret);
	if (imitates)
		memcpy(secret + SECRET_KEY_BYTES - KEY_SIZE, model->key, KEY_GRINDING_BYTES);
	snprintf(name, sizeof name, "sybil%u", world->adversary->persona_count);
	persona = add_persona(world, sponsor->host, secret, imitates ? model->name : name);
	persona->sponsor = sponsor;
	persona->public = internet_address(
	        INTERNET_SPARE_FIRST + random_index(world, INTERNET_SIZE - INTERNET_SPARE_FIRST));
	generator_learn_key(&world->adversary->generator, persona->key);
	return persona;
}

static void step_invent_members(struct world *world)
{
	struct adversary *adversary = world->adversary;
	struct persona *sponsor = random_persona(world);
	union fields draft = next_draft(world, sponsor, CARD);
	unsigned first = adversary->persona_count;
	uint64_t count = random_magnitude(world, CARD_FRIENDS_MAX);

	for (; count > 0 && adversary->persona_count < adversary->persona_limit &&
	        draft.card.friends.length < (size_t)CARD_FRIENDS_MAX * KEY_SIZE;
	        count--)
		add_to_list(world, &draft.card.friends, invent_persona(world, sponsor)->key, KEY_SIZE);
	trace(world, sponsor->host, "%s introduces %u members", sponsor->name,
	        adversary->persona_count - first);
	publish(world, sponsor, CARD, &draft);
	for (unsigned i = first; i < adversary->persona_count; i++) {
		publish_plausible(world, adversary->personas[i], CARD);
		publish_plausible(world, adversary->personas[i], BEACON);
	}
}

static void step_mutate_card(struct world *world)
{
	publish_mutated(world, random_persona(world), CARD);
}

static void step_mutate_beacon(struct world *world)
{
	publish_mutated(world, random_persona(world), BEACON);
}

/* Takes back all changes, so that the documents do not decay into noise that everybody ignores. */
static void step_look_honest(struct world *world)
{
	struct persona *persona = random_persona(world);

	trace(world, persona->host, "%s signs plausible documents", persona->name);
	publish_plausible(world, persona, CARD);
	publish_plausible(world, persona, BEACON);
}

/* Sends one generated message, or a burst of the same, or a burst of different ones. */
static void step_send_messages(struct world *world)
{
	struct generator *generator = &world->adversary->generator;
	struct link *link = random_link(world);
	uint64_t count = random_chance(world, 70) ? 1 : random_magnitude(world, BURST_MAX);
	bool repeats = random_chance(world, 50);

	for (unsigned attempt = 0; link != NULL && count > 0 && attempt < ATTEMPTS_MAX; attempt++) {
		struct buffer encoded = {.max = MESSAGE_SIZE_MAX};
		struct message message;

		generator_write_message(generator, &encoded);
		if (encoded.error == RESULT_OK &&
		        message_read(buffer_bytes(&encoded), &message) == RESULT_OK) {
			uint64_t copies = repeats ? count : 1;

			trace(world, link->persona->host, "sends %" PRIu64 " of message type %d", copies,
			        (int)message.type);
			for (count -= copies; copies > 0; copies--)
				link_send_encoded(world, link, buffer_bytes(&encoded));
		}
		buffer_fini(&encoded);
	}
}

static void step_replay(struct world *world)
{
	struct link *link = random_link(world);

	for (uint64_t count = random_magnitude(world, ATTEMPTS_MAX); link != NULL && count > 0; count--) {
		struct bytes old = generator_document(&world->adversary->generator);
		union fields fields;

		link_send_document(world, link, decode(CARD, old, &fields) ? CARD : BEACON, old);
	}
}

static void step_change_withholding(struct world *world)
{
	unsigned percent = 25 * random_index(world, 5);

	trace(world, NULL, "the adversary withholds %u %% of the gossip", percent);
	for (unsigned i = 0; i < world->node_count; i++) {
		for (unsigned kind = 0; kind < DOCUMENT_KINDS; kind++)
			world->adversary->withholds[i][kind] = random_chance(world, percent);
	}
}

static void step_open_session(struct world *world)
{
	struct persona *persona = random_persona(world);

	link_dial(world, persona, random_honest_node(world));
}

static void step_close_session(struct world *world)
{
	struct link *link = random_link(world);

	if (link != NULL)
		link_close(world, link);
}

static void step_change_mta(struct world *world)
{
	const struct node *host = random_real_persona(world)->host;
	struct machine *machine = &world->adversary->machines[host->index];

	machine->policy = (enum mta_policy)random_index(world, MTA_POLICIES);
	machine->passes_canaries = random_chance(world, 70);
	machine->home_status = (enum home_status)(HOME_GOOD + random_index(world, HOME_STATUSES - HOME_GOOD));
	trace(world, host, "MTA policy %d, home status %d", (int)machine->policy, (int)machine->home_status);
}

static void step_change_mx(struct world *world)
{
	struct domain *domain = random_own_domain(world);
	const uint8_t *key =
	        random_chance(world, 20) ? random_honest_node(world)->key : random_persona(world)->key;

	domain->mx_count = 0;
	domain_add_mx(world, domain, 10, member_host(world, 0, key).text);
	trace(world, domain->home, "sets the MX of %s to %s", domain->name, domain->mx[0].host);
}

/* Offers bulk mail for an own domain to every honest MTA. Where it is accepted, it stays queued. */
static void step_send_bulk_mail(struct world *world)
{
	const struct domain *domain = random_own_domain(world);
	uint64_t count = random_magnitude(world, BULK_MESSAGES_MAX);
	uint64_t kib = random_magnitude(world, BULK_KIB_MAX);

	for (unsigned i = 0; i < world->node_count - BYZANTINE_MEMBERS; i++) {
		if (mta_receive_bulk(world, &world->nodes[i], domain, count, kib))
			trace(world, &world->nodes[i],
			        "queues %" PRIu64 " messages of %" PRIu64 " KiB for %s", count, kib,
			        domain->name);
	}
}

static void step_collect_bulk_mail(struct world *world)
{
	const struct domain *domain = random_own_domain(world);

	random_honest_node(world)->mta.backlog[domain->index] = (struct backlog){.count = 0};
}

static const struct step {
	void (*run)(struct world *world);
	unsigned percent; /* how often it is taken when it is drawn */
} steps[] = {
        {step_mutate_card, 100},
        {step_mutate_card, 100}, /* a card has the most fields */
        {step_mutate_beacon, 100},
        {step_look_honest, 60},
        {step_invent_members, 30},
        {step_send_messages, 100},
        {step_replay, 50},
        {step_change_withholding, 20},
        {step_open_session, 50},
        {step_close_session, 30},
        {step_change_mta, 20},
        {step_change_mx, 10},
        {step_send_bulk_mail, 50},
        {step_collect_bulk_mail, 20},
};

static void on_step(struct world *world, void *subject, uint64_t unused)
{
	struct adversary *adversary = subject;
	unsigned index = random_index(world, COUNT_OF(steps));

	if ((adversary->enabled_steps >> index & 1) != 0 && random_chance(world, steps[index].percent))
		steps[index].run(world);
	generator_release(&adversary->generator);
	schedule_in(world, random_up_to(world, 2 * adversary->mean_gap_ms), on_step, subject, unused);
}

/* --- Staying in the mesh --- */

static void on_keepalive(struct world *world, void *subject, uint64_t unused)
{
	struct adversary *adversary = subject;

	for (unsigned i = 0; i < adversary->link_count; i++)
		link_send(world, adversary->links[i], &(struct message){.type = MESSAGE_PING});
	schedule_in(world, KEEPALIVE_MS, on_keepalive, subject, unused);
}

/* Repeats the beacons of the real members and of a few invented ones, and offers all cards again. */
static void on_refresh(struct world *world, void *subject, uint64_t round)
{
	enum { INVENTED_PER_ROUND = 4, ROUNDS_PER_HAVE = 3 };
	struct adversary *adversary = subject;

	for (unsigned i = 0; i < adversary->persona_count && i < BYZANTINE_MEMBERS + INVENTED_PER_ROUND;
	        i++) {
		unsigned index = i < BYZANTINE_MEMBERS ? i : random_index(world, adversary->persona_count);
		union fields draft = next_draft(world, adversary->personas[index], BEACON);

		publish(world, adversary->personas[index], BEACON, &draft);
	}
	for (unsigned i = 0; i < adversary->link_count && round % ROUNDS_PER_HAVE == 0; i++)
		send_have(world, adversary->links[i]);
	schedule_in(world, BEACON_MS, on_refresh, subject, round + 1);
}

/* Adds a machine that some honest operators trust. They dial it, as they dial all their friends. */
static void add_machine(struct world *world, const char *name, unsigned honest_count)
{
	struct node *node = node_add(world, name);
	unsigned percent = 20 + 20 * random_index(world, 4);
	unsigned certain = random_index(world, honest_count);
	struct domain *domain;

	node->is_byzantine = true;
	node->relays = true;
	operator_assign_address(world, node);
	for (unsigned i = 0; i < honest_count; i++) {
		if (i != certain && !random_chance(world, percent))
			continue;
		node->friends[i] = true;
		world->nodes[i].friends[node->index] = true;
		trace(world, node, "is Byzantine, and a friend of %s", world->nodes[i].name);
	}
	domain = operator_add_domain(world, node, "");
	domain_add_mx(world, domain, 10, member_host(world, 0, node->key).text);
	world->adversary->machines[node->index] =
	        (struct machine){.policy = (enum mta_policy)random_index(world, MTA_POLICIES),
	                .passes_canaries = random_chance(world, 70),
	                .home_status = HOME_GOOD};
	add_persona(world, node, node->secret, name);
}

void byzantine_init(struct world *world)
{
	static const char *const names[BYZANTINE_MEMBERS] = {"mallory", "trudy"};
	struct adversary *adversary = allocate(1, sizeof *adversary);
	unsigned honest_count = world->node_count;

	world->adversary = adversary;
	adversary->generator.world = world;
	adversary->forges_canaries = random_chance(world, 70);
	adversary->mean_gap_ms = 20 * SECOND + random_up_to(world, 2 * MINUTE);
	/* Large crowds cost the honest cores much CPU time, so few seeds have one. */
	adversary->persona_limit =
	        (unsigned)random_magnitude(world, random_chance(world, 10) ? PERSONAS_MAX : 32);
	for (unsigned i = 0; i < COUNT_OF(steps); i++)
		adversary->enabled_steps |= (uint32_t)random_chance(world, 80) << i;
	for (unsigned i = 0; i < BYZANTINE_MEMBERS; i++)
		add_machine(world, names[i], honest_count);
	for (unsigned i = INTERNET_SPARE_FIRST; i < INTERNET_SIZE; i++)
		world->internet[i].owner = adversary->personas[i % BYZANTINE_MEMBERS]->host;
	for (unsigned i = 0; i < BYZANTINE_MEMBERS; i++) {
		publish_plausible(world, adversary->personas[i], CARD);
		publish_plausible(world, adversary->personas[i], BEACON);
	}
	schedule_in(world, KEEPALIVE_MS, on_keepalive, adversary, 0);
	schedule_in(world, BEACON_MS, on_refresh, adversary, 0);
	schedule_in(world, 30 * MINUTE, on_step, adversary, 0);
}
