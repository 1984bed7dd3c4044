/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/byzantine.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/wire/signed_doc.h"
#include "tests/simulation/adversary.h"
#include "tests/simulation/canaries.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/network.h"
#include "tests/simulation/operators.h"

/* --- Random choices --- */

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

static struct domain *random_byzantine_domain(struct world *world)
{
	return &world->domains[world->domain_count - 1 - random_index(world, BYZANTINE_MEMBERS)];
}

static struct link *random_link(struct world *world)
{
	struct adversary *adversary = world->adversary;

	return adversary->link_count > 0 ? adversary->links[random_index(world, adversary->link_count)]
	                                 : NULL;
}

/* --- Mail --- */

bool byzantine_is_relay_for(const struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		for (unsigned k = 0; k < world->node_count && domain->was_mx_target[i]; k++) {
			if (world->nodes[i].friends[k] && world->nodes[k].is_byzantine)
				return true;
		}
	}
	return false;
}

enum smtp_reply byzantine_receive(struct world *world, struct node *node, struct mail *mail)
{
	enum mta_policy policy = world->adversary->machines[node->index].policy;

	if (rule_fails(world, RULE_ONLY_RELAYS_GET_MAIL, byzantine_is_relay_for(world, mail->domain)))
		violation(world, RULE_ONLY_RELAYS_GET_MAIL,
		        "message %u to %s reached %s, which is not its relay", mail->number,
		        mail->domain->name, node->name);
	if (policy == MTA_DEFERS) {
		mail->was_maliciously_deferred = true;
		mail_record(world, mail, node, "4xx from a Byzantine relay");
		return SMTP_DEFERRED;
	}
	mail_finish(world, mail, node,
	        policy == MTA_DISCARDS ? OUTCOME_BYZANTINE_DISCARD : OUTCOME_BYZANTINE_BOUNCE);
	return policy == MTA_DISCARDS ? SMTP_ACCEPTED : SMTP_REJECTED;
}

bool byzantine_defers(const struct world *world, const struct node *node)
{
	return world->adversary->machines[node->index].policy == MTA_DEFERS;
}

enum canary_outcome byzantine_canary_reply(const struct world *world, const struct node *node)
{
	static const enum canary_outcome replies[MTA_POLICIES] = {[MTA_DISCARDS] = CANARY_ACCEPTED,
	        [MTA_REJECTS] = CANARY_REFUSED,
	        [MTA_DEFERS] = CANARY_DEFERRED};
	const struct machine *machine = &world->adversary->machines[node->index];

	return machine->passes_canaries ? CANARY_NONE : replies[machine->policy];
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

/* Invents a member. With stubbed crypto any 64 bytes are a valid key, so imitating a key prefix is free. */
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
	union fields draft = persona_next_draft(world, sponsor, CARD);
	unsigned first = adversary->persona_count;
	uint64_t count = random_magnitude(world, CARD_FRIENDS_MAX);

	for (; count > 0 && adversary->persona_count < adversary->persona_limit &&
	        draft.card.friends.length < (size_t)CARD_FRIENDS_MAX * KEY_SIZE;
	        count--)
		card_list_add(world, &draft.card.friends, invent_persona(world, sponsor)->key, KEY_SIZE);
	trace(world, sponsor->host, "%s introduces %u members", sponsor->name,
	        adversary->persona_count - first);
	persona_publish(world, sponsor, CARD, &draft);
	for (unsigned i = first; i < adversary->persona_count; i++) {
		persona_publish_plausible(world, adversary->personas[i], CARD);
		persona_publish_plausible(world, adversary->personas[i], BEACON);
	}
}

static void step_mutate_card(struct world *world)
{
	persona_publish_mutated(world, random_persona(world), CARD);
}

static void step_mutate_beacon(struct world *world)
{
	persona_publish_mutated(world, random_persona(world), BEACON);
}

/* Reverts all mutations, so that the documents do not decay into noise that peers ignore. */
static void step_look_honest(struct world *world)
{
	struct persona *persona = random_persona(world);

	trace(world, persona->host, "%s signs plausible documents", persona->name);
	persona_publish_plausible(world, persona, CARD);
	persona_publish_plausible(world, persona, BEACON);
}

/* Sends one generated message or a burst of identical or different ones. */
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

		link_send_document(world, link, document_decode(CARD, old, &fields) ? CARD : BEACON, old);
	}
}

/* Picks a new forwarding policy for a random subset of the channels. */
static void step_change_forwarding(struct world *world)
{
	enum { IMMEDIATE, DELAYED, WITHHELD, UNTIL_BAD_NEWS, TREATMENTS };
	static const char *const texts[TREATMENTS] = {"forwards", "delays", "withholds", "waits to freeze"};

	for (unsigned kind = 0; kind < DOCUMENT_KINDS; kind++) {
		unsigned treatment = random_index(world, TREATMENTS), percent = 25 * random_index(world, 5);

		trace(world, NULL, "the adversary %s the %s of %u %% of the members", texts[treatment],
		        kind == CARD ? "cards" : "beacons", percent);
		for (unsigned i = 0; i < world->node_count; i++) {
			struct channel *channel = &world->adversary->channels[i][kind];

			if (!random_chance(world, percent))
				continue;
			channel->freezes_on_bad_news = treatment == UNTIL_BAD_NEWS;
			channel->delay_ms = treatment == DELAYED ? random_up_to(world, DELAY_MAX_MS) : 0;
			if (treatment == WITHHELD)
				channel->frozen_until_ms = world->now_ms + random_up_to(world, FREEZE_MAX_MS);
			else if (treatment == IMMEDIATE)
				channel->frozen_until_ms = 0;
		}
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
	struct domain *domain = random_byzantine_domain(world);
	const uint8_t *key =
	        random_chance(world, 20) ? random_honest_node(world)->key : random_persona(world)->key;

	domain->mx_count = 0;
	domain_add_mx(world, domain, 10, member_host(world, 0, key).text);
	trace(world, domain->home, "sets the MX of %s to %s", domain->name, domain->mx[0].host);
}

/* Offers every honest MTA bulk mail for a Byzantine domain. Accepted mail stays queued. */
static void step_send_bulk_mail(struct world *world)
{
	const struct domain *domain = random_byzantine_domain(world);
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
	const struct domain *domain = random_byzantine_domain(world);

	random_honest_node(world)->mta.backlog[domain->index] = (struct backlog){.count = 0};
}

static const struct step {
	void (*run)(struct world *world);
	unsigned percent; /* chance of running once drawn */
} steps[] = {
        {step_mutate_card, 100},
        {step_mutate_card, 100}, /* listed twice, since cards have the most fields */
        {step_mutate_beacon, 100},
        {step_look_honest, 60},
        {step_invent_members, 30},
        {step_send_messages, 100},
        {step_replay, 50},
        {step_change_forwarding, 20},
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
		union fields draft = persona_next_draft(world, adversary->personas[index], BEACON);

		persona_publish(world, adversary->personas[index], BEACON, &draft);
	}
	for (unsigned i = 0; i < adversary->link_count && round % ROUNDS_PER_HAVE == 0; i++)
		link_send_have(world, adversary->links[i]);
	schedule_in(world, BEACON_MS, on_refresh, subject, round + 1);
}

/* Adds a Byzantine machine and makes it a friend of some honest members, which will connect to it. */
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
	bool freezes_on_bad_news = random_chance(world, 50);

	world->adversary = adversary;
	adversary->generator.world = world;
	adversary->mean_gap_ms = 20 * SECOND + random_up_to(world, 2 * MINUTE);
	/* Many personas slow the honest cores down, so few seeds allow them. */
	adversary->persona_limit =
	        (unsigned)random_magnitude(world, random_chance(world, 10) ? PERSONAS_MAX : 32);
	for (unsigned i = 0; i < COUNT_OF(steps); i++)
		adversary->enabled_steps |= (uint32_t)random_chance(world, 80) << i;
	for (unsigned i = 0; i < BYZANTINE_MEMBERS; i++)
		add_machine(world, names[i], honest_count);
	for (unsigned i = INTERNET_SPARE_FIRST; i < INTERNET_SIZE; i++)
		world->internet[i].owner = adversary->personas[i % BYZANTINE_MEMBERS]->host;
	random_switch(world, STREAM_REACTIONS); /* the steps depend on the cores' output */
	for (unsigned i = 0; i < BYZANTINE_MEMBERS; i++) {
		persona_publish_plausible(world, adversary->personas[i], CARD);
		persona_publish_plausible(world, adversary->personas[i], BEACON);
	}
	for (unsigned i = 0; i < honest_count; i++)
		adversary->channels[i][BEACON].freezes_on_bad_news = freezes_on_bad_news;
	schedule_in(world, KEEPALIVE_MS, on_keepalive, adversary, 0);
	schedule_in(world, BEACON_MS, on_refresh, adversary, 0);
	schedule_in(world, 30 * MINUTE, on_step, adversary, 0);
	random_switch(world, STREAM_SCENARIO);
}
